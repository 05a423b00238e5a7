/** @import { Content } from "../core/dom.js" */
import { get, path } from "../core/api.js";
import { h, redraw } from "../core/dom.js";
import { Poll } from "../core/poll.js";
import { session } from "../shell/session.js";
import { PagedList } from "../ui/paging.js";
import { empty } from "../ui/states.js";
import { numeric, table } from "../ui/table.js";
import { brokerName, button, heading, link, needs } from "../ui/widgets.js";
import { stateBadge } from "./members.js";
import { createQueue } from "./queue-forms.js";

const TEXTS = {
    groups: { title: "Consumer groups", hint: "A group appears when a consumer joins it or commits an offset." },
    queues: { title: "Queues", hint: "Create a queue to distribute jobs among workers." },
};

const SUMMARY_MAX_AGE_MS = 5000;

/**
 * Describes the visible groups one at a time, so that a slow one does not hold up the list.
 * @param {AbortSignal} lifetime @param {string} kind @param {() => { id: string }[]} visible
 */
function loadSummaries(lifetime, kind, visible) {
    /** @type {Map<string, { time: number, members?: number, lag?: number }>} */
    const summaries = new Map();
    new Poll(lifetime, 300, async signal => {
        for (const { id } of visible()) {
            if (Date.now() - (summaries.get(id)?.time ?? 0) < SUMMARY_MAX_AGE_MS) continue;

            // The row shows dashes after a failure, and the group's own page explains it.
            const group = await get(path`/${kind}/${id}`, signal).catch(() => ({}));
            const members = group.consumerCount ?? group.members?.length;
            summaries.set(id, { time: Date.now(), members, lag: group.lag ?? group.backlog });
            redraw();
        }
    });
    return summaries;
}

/** @param {AbortSignal} lifetime @param {"groups" | "queues"} kind @param {Content} whenEmpty */
export function groupList(lifetime, kind, whenEmpty) {
    /** @type {PagedList<{ id: string, type: string, state: string, coordinator: number }>} */
    const list = new PagedList(lifetime, `/${kind}`);
    const summaries = loadSummaries(lifetime, kind, () => list.poll.data?.items ?? []);
    const view = () => list.view(groups => table(groups, group => group.id, [
        ["Name", ({ id }) => link(path`/${kind}/${id}`, id)],
        ["State", group => stateBadge(group.state, summaries.get(group.id)?.members)],
        ["Type", group => group.type],
        ["Coordinator", group => brokerName(group.coordinator)],
        numeric(kind === "groups" ? "Members" : "Consumers", ({ id }) => summaries.get(id)?.members),
        numeric(kind === "groups" ? "Lag" : "Backlog", ({ id }) => summaries.get(id)?.lag),
    ]), whenEmpty);
    return { list, view };
}

/** @param {AbortSignal} lifetime @param {"groups" | "queues"} kind */
export function groupListPage(lifetime, kind) {
    const { list, view } = groupList(lifetime, kind, empty(`No ${kind} yet`, TEXTS[kind].hint));
    return () => [
        heading(TEXTS[kind].title, kind === "queues" && button("Create queue", createQueue,
            { class: "primary", ...needs(session.data?.canCreateTopics ? ["Create"] : [], "Create") })),
        h("div.row", {}, list.search(`Search ${kind}`)),
        view(),
    ];
}
