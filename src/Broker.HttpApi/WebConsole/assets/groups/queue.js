/** @import { Content } from "../core/dom.js" */
/** @import { Member } from "./members.js" */
import { get, path, send } from "../core/api.js";
import { h } from "../core/dom.js";
import { compact, count, plural } from "../core/format.js";
import { historyOf, remember } from "../core/history.js";
import { Poll } from "../core/poll.js";
import { messageBrowser } from "../messages/browser.js";
import { chart } from "../ui/chart.js";
import { configEditor } from "../ui/configs.js";
import { openForm } from "../ui/dialog.js";
import { numberInput, optionalNumber } from "../ui/forms.js";
import { LocalPages } from "../ui/paging.js";
import { empty, loaded } from "../ui/states.js";
import { numeric, table } from "../ui/table.js";
import { button, figures, heading, link, muted, needs, tabs, toast } from "../ui/widgets.js";
import { memberList, stateBadge } from "./members.js";

/**
 * @typedef {{ state: string, backlog: ?number, deadLetterTopic: ?string, operations: string[], members: Member[],
 *     partitions: { topic: string, partition: number, startOffset: ?number, backlog: ?number }[] }} Queue
 */

const TABS = { backlog: "Backlog", "dead-letters": "Dead letters", configuration: "Configuration" };

/** @param {string} route */
const redrive = route => openForm({
    title: "Redrive dead letters",
    fields: () => [
        h("p", {}, "Sends the dead letters that were not redriven before back to their original topics."),
        numberInput("Maximum records", "limit", { min: 1, value: 1000, required: true }),
    ],
    action: "Redrive",
    submit: async ({ limit }) => {
        const { redriven } = await send("POST", `${route}/redrive`, { limit: optionalNumber(limit) });
        toast(`Redrove ${plural(redriven, "record")}`);
    },
});

/** @param {string} route */
function backlog(route) {
    const members = memberList();
    const pages = new LocalPages();
    return (/** @type {Queue} */ queue) => [
        chart("Backlog over time", [{ name: "Records", points: historyOf(route) }], compact),
        h("h2", {}, "Members"),
        members(queue.members),
        h("h2", {}, "Partitions"),
        queue.partitions.length === 0 ? empty("Nothing consumed yet") : pages.view(queue.partitions, page =>
            table(page, each => `${each.topic} ${each.partition}`, [
                ["Topic", ({ topic }) => link(path`/topics/${topic}`, topic)],
                numeric("Partition", each => each.partition),
                numeric("Start offset", each => each.startOffset),
                numeric("Backlog", each => each.backlog),
            ])),
    ];
}

/** @param {AbortSignal} lifetime @param {string} route */
function deadLetters(lifetime, route) {
    /** @type {{ topic: string, view: () => Content } | undefined} */
    let browser;
    return (/** @type {Queue} */ { deadLetterTopic: topic }) => {
        if (!topic) return empty("No dead-letter topic", link(`${route}/configuration`, "Configure one"));
        if (browser?.topic !== topic) browser = { topic, view: messageBrowser(lifetime, topic) };
        return browser.view();
    };
}

/** @param {AbortSignal} lifetime @param {string} id @param {string} tab @returns {(queue: Queue) => Content} */
function openTab(lifetime, id, tab) {
    switch (tab) {
        case "backlog": return backlog(path`/queues/${id}`);
        case "dead-letters": return deadLetters(lifetime, path`/queues/${id}`);
        case "configuration": return configEditor(lifetime, path`/groups/${id}/configs`);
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

    return () => [
        heading(id,
            poll.data?.deadLetterTopic
                && button("Redrive dead letters", () => redrive(route), needs(poll.data.operations, "Read")),
            link("/queues", "Queues")),
        loaded(poll, queue => [
            figures({
                State: stateBadge(queue.state),
                Backlog: count(queue.backlog),
                Members: count(queue.members.length),
                "Dead-letter topic": queue.deadLetterTopic
                    ? link(path`/topics/${queue.deadLetterTopic}`, queue.deadLetterTopic)
                    : muted("None"),
            }),
            tabs(route, TABS, tab),
            h("div.stack", {}, content(queue)),
        ]),
    ];
}
