/** @import { Content } from "../core/dom.js" */
/** @import { Member } from "./members.js" */
import { get, path } from "../core/api.js";
import { h } from "../core/dom.js";
import { count, duration } from "../core/format.js";
import { remember } from "../core/history.js";
import { Poll } from "../core/poll.js";
import { purge } from "../messages/purge.js";
import { configEditor } from "../ui/configs.js";
import { LocalPages } from "../ui/paging.js";
import { empty, failure, loaded } from "../ui/states.js";
import { numeric, table } from "../ui/table.js";
import { button, figures, heading, link, muted, needs, tabs } from "../ui/widgets.js";
import { deadLetters, redrive } from "./dead-letters.js";
import { lagChart } from "./lag-chart.js";
import { memberList, stateBadge } from "./members.js";
import { deleteQueue } from "./queue-forms.js";
import { resetOffsets } from "./reset.js";

/**
 * @typedef {{ state: string, backlog: ?number, deadLetterTopic: ?string, operations: string[], members: Member[],
 *     ownsTopic: boolean, deadLetters: ?number,
 *     consumers: { protocol: string, clientId: string, host: string, broker: number, receivers: number }[],
 *     partitions: { topic: string, partition: number, startOffset: ?number, backlog: ?number, inFlight: ?number,
 *         delayed: ?number, oldestAgeMs: ?number, pendingDeadLetters: number, error: ?string }[] }} Queue
 */

const TABS = { backlog: "Backlog", "dead-letters": "Dead letters", configuration: "Configuration" };

/** @param {AbortSignal} lifetime @param {string} route */
function backlog(lifetime, route) {
    const history = lagChart(lifetime, route, "Backlog over time");
    const members = memberList();
    const consumers = new LocalPages();
    const pages = new LocalPages();
    return (/** @type {Queue} */ queue) => [
        history(),
        h("h2", {}, "Consumers"),
        (queue.members.length > 0 || queue.consumers.length === 0) && members(queue.members),
        queue.consumers.length > 0 && consumers.view(queue.consumers, page =>
            table(page, each => `${each.protocol} ${each.broker} ${each.host} ${each.clientId}`, [
                ["Protocol", each => each.protocol.toUpperCase()],
                ["Client id", each => each.clientId, "mono"],
                ["Host", each => each.host, "mono nowrap"],
                numeric("Broker", each => each.broker),
                numeric("Receivers", each => each.receivers),
            ])),
        h("h2", {}, "Partitions"),
        queue.partitions.length === 0 ? empty("Nothing consumed yet") : pages.view(queue.partitions, page =>
            table(page, each => `${each.topic} ${each.partition}`, [
                ["Topic", ({ topic }) => link(path`/topics/${topic}`, topic)],
                numeric("Partition", each => each.partition),
                numeric("Start offset", each => each.startOffset),
                numeric("Backlog", each => each.backlog),
                numeric("In flight", each => each.inFlight),
                numeric("Delayed", each => each.delayed),
                numeric("Pending dead letters", each => each.pendingDeadLetters),
                ["Oldest", each => duration(each.oldestAgeMs), "number"],
            ])),
    ];
}

/** @param {AbortSignal} lifetime @param {string} id @param {string} tab @returns {(queue: Queue) => Content} */
function openTab(lifetime, id, tab) {
    switch (tab) {
        case "backlog": return backlog(lifetime, path`/queues/${id}`);
        case "dead-letters": return deadLetters(lifetime, path`/queues/${id}`);
        case "configuration":
            return configEditor(lifetime, path`/groups/${id}/configs`, { names: /^(share|errors)\./ });
        default: return () => empty("Page not found");
    }
}

/** @param {AbortSignal} lifetime @param {string} id */
export function queuePage(lifetime, id, tab = "backlog") {
    const route = path`/queues/${id}`;
    const poll = new Poll(lifetime, 2000, async signal => {
        /** @type {Queue} */
        const queue = await get(route, signal);
        remember(route, [{ time: Date.now(), value: queue.backlog }]);
        return queue;
    });
    const content = openTab(lifetime, id, tab);
    const reset = () =>
        resetOffsets(route, id, poll.data?.partitions.map(each => each.topic) ?? [], () => poll.refresh());
    const remove = () => deleteQueue(id, poll.data?.ownsTopic);

    return () => [
        heading(id, poll.data && [
            poll.data.deadLetterTopic
                && button("Redrive dead letters", () => redrive(route), needs(poll.data.operations, "Read")),
            button("Reset offsets", reset, needs(poll.data.operations, "Read")),
            poll.data.ownsTopic && button("Purge jobs", () => purge(id, () => poll.refresh()), { class: "danger" }),
            button("Delete queue", remove, { class: "danger", ...needs(poll.data.operations, "Delete") }),
        ], link("/queues", "Queues")),
        loaded(poll, queue => [
            failure(queue.partitions.find(each => each.error)?.error),
            figures({
                State: stateBadge(queue.consumers.length > 0 ? "Stable" : queue.state),
                Backlog: count(queue.backlog),
                Consumers: count(queue.members.length + queue.consumers.length),
                "Dead letters": count(queue.deadLetters),
                "Dead-letter topic": queue.deadLetterTopic
                    ? link(path`/topics/${queue.deadLetterTopic}`, queue.deadLetterTopic)
                    : muted("–"),
            }),
            tabs(route, TABS, tab),
            h("div.stack", {}, content(queue)),
        ]),
    ];
}
