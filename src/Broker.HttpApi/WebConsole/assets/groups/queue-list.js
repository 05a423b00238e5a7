/** @import { Content } from "../core/dom.js" */
/** @import { LagStatus } from "./lag.js" */
import { path } from "../core/api.js";
import { h } from "../core/dom.js";
import { compact, count } from "../core/format.js";
import { session } from "../shell/session.js";
import { PagedList } from "../ui/paging.js";
import { empty } from "../ui/states.js";
import { numeric } from "../ui/table.js";
import { button, heading, link, muted, needs } from "../ui/widgets.js";
import { trendBadge } from "./lag.js";
import { nameOf } from "./names.js";
import { createQueue } from "./queue-forms.js";

/**
 * @typedef {{ id: string, declaredAs?: { name: string, virtualHost: string, owner?: number },
 *     queueUsage: { ready: ?number, inFlight: ?number, deadLetters: ?number, consumers: ?number,
 *         delayed: ?number, pendingDeadLetters: ?number, lagStatus: ?LagStatus,
 *         publishedPerSecond: ?number, deliveredPerSecond: ?number, acknowledgedPerSecond: ?number } }} Summary
 */

const SORTS = {
    Name: "name", "Virtual host": "virtual_host", Ready: "ready", "In flight": "in_flight",
    "Dead letters": "dead_letters", Consumers: "consumers", "Published/s": "published", "Delivered/s": "delivered",
    "Acknowledged/s": "acknowledged", Delayed: "delayed", "Pending dead letters": "pending_dead_letters",
};

/** @param {AbortSignal} lifetime @param {Content} whenEmpty @param {string} [name] */
export function queueList(lifetime, whenEmpty, name) {
    /** @type {PagedList<Summary>} */
    const list = new PagedList(lifetime, "/queues", { sort: "name", usage: true }, { name, sorts: SORTS });
    const view = () => list.view(queues => list.table(queues, queue => queue.id, [
        ["Name", queue => link(path`/queues/${queue.id}`, nameOf(queue)), "name"],
        ["Virtual host", ({ declaredAs }) => declaredAs
            ? [declaredAs.virtualHost, declaredAs.owner !== undefined && muted(" (transient)")]
            : muted("–")],
        numeric("Ready", ({ queueUsage }) => queueUsage.ready),
        numeric("In flight", ({ queueUsage }) => queueUsage.inFlight),
        ["Dead letters", ({ id, queueUsage: { deadLetters } }) =>
            deadLetters ? link(path`/queues/${id}/dead-letters`, count(deadLetters)) : count(deadLetters), "number"],
        numeric("Consumers", ({ queueUsage }) => queueUsage.consumers),
        numeric("Delayed", ({ queueUsage }) => queueUsage.delayed),
        numeric("Pending dead letters", ({ queueUsage }) => queueUsage.pendingDeadLetters),
        numeric("Published/s", ({ queueUsage }) => queueUsage.publishedPerSecond, compact),
        numeric("Delivered/s", ({ queueUsage }) => queueUsage.deliveredPerSecond, compact),
        numeric("Acknowledged/s", ({ queueUsage }) => queueUsage.acknowledgedPerSecond, compact),
        ["Trend", ({ queueUsage }) => trendBadge(queueUsage.lagStatus)],
    ]), whenEmpty);
    return { list, view };
}

/** @param {AbortSignal} lifetime */
export function queueListPage(lifetime) {
    const { list, view } =
        queueList(lifetime, empty("No queues yet", "Create a queue to distribute jobs among workers."));
    return () => [
        heading("Queues", button("Create queue", createQueue,
            { class: "primary", ...needs(session.data?.canCreateTopics ? ["Create"] : [], "Create") })),
        h("div.row", {}, list.search("Search queues")),
        view(),
    ];
}
