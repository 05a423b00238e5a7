/** @import { Covering } from "../access/protected.js" */
/** @import { Content } from "../core/dom.js" */
/** @import { Topic } from "../topics/topic.js" */
/** @import { LagStatus } from "./lag.js" */
/** @import { Member } from "./members.js" */
/** @import { Policies } from "./policies.js" */
import { protectionStatus } from "../access/protected.js";
import { get, path, statusOf } from "../core/api.js";
import { h } from "../core/dom.js";
import { count, duration, plural } from "../core/format.js";
import { remember } from "../core/history.js";
import { Poll } from "../core/poll.js";
import { produce } from "../messages/produce.js";
import { configEditor } from "../ui/configs.js";
import { LocalPages } from "../ui/paging.js";
import { empty, failure, loaded } from "../ui/states.js";
import { numeric } from "../ui/table.js";
import { badge, button, figures, heading, link, muted, needs, tabs } from "../ui/widgets.js";
import { queueBindings } from "./bindings.js";
import { deadLetters, redrive } from "./dead-letters.js";
import { historyCharts } from "./history-charts.js";
import { jobList } from "./jobs.js";
import { lagFigures } from "./lag.js";
import { memberList, stateBadge } from "./members.js";
import { nameOf } from "./names.js";
import { policyList } from "./policies.js";
import { deleteQueue, purgeQueue, releaseJobs, trimQueue } from "./queue-forms.js";
import { resetOffsets } from "./reset.js";

/**
 * @typedef {{ state: string, backlog: ?number, deadLetterTopic: ?string, operations: string[], members: Member[],
 *     ownsTopic: boolean, deadLetters: ?number, policies: ?Policies, protections: Covering[],
 *     lagStatus: ?LagStatus,
 *     id: string, readers: { group: ?string, jobs: number }[],
 *     activeConsumer: ?{ clientId: string, host: string, isExclusive: boolean },
 *     consumerCount: ?number, declaredAs: ?{ name: string, virtualHost: string, owner?: number },
 *     inFlight: ?number, delayed: ?number, pendingDeadLetters: ?number,
 *     consumers: { protocol: string, clientId: string, host: string, broker: number, receivers: number }[],
 *     partitions: { topic: string, partition: number, startOffset: ?number, backlog: ?number, inFlight: ?number,
 *         delayed: ?number, oldestAgeMs: ?number, pendingDeadLetters: number, error: ?string }[] }} Queue
 */

const TABS = {
    backlog: "Backlog",
    jobs: "Jobs",
    "dead-letters": "Dead letters",
    bindings: "Bindings",
    policies: "Policies",
    configuration: "Configuration",
};

/** @param {Queue} queue */
const isTransient = queue => queue.declaredAs?.owner !== undefined;

/** @param {Queue} queue */
const waiting = queue => ({
    "In flight": count(queue.inFlight),
    Delayed: count(queue.delayed),
    "Pending dead letters": count(queue.pendingDeadLetters),
});

/** It has no topic or group, so only its counts and jobs exist. @param {Queue} queue @param {Content} jobs */
const transientQueue = (queue, jobs) => [
    h("p.muted", {},
        "In virtual host ", h("code", {}, queue.declaredAs?.virtualHost),
        `. It is transient, and ends with broker ${queue.declaredAs?.owner}.`),
    figures({ Backlog: count(queue.backlog), ...waiting(queue), Consumers: count(queue.consumerCount) }),
    h("div.stack", {}, jobs),
];

/** @param {Queue} queue */
const readers = queue => queue.readers.map(({ group, jobs }) => h("div.row", {},
    `${group ? `Group ${group}` : "Another group"} keeps ${plural(jobs, "finished job")} on disk until it reads them.`,
    button("Trim", () => trimQueue(queue))));

/** @param {Queue} queue */
const activeConsumer = ({ activeConsumer: active }) => active && h("div.row", {},
    badge(active.isExclusive ? "Exclusive" : "Active", "good"),
    h("code", {}, active.clientId),
    muted(`at ${active.host}. Other consumers ${active.isExclusive ? "are refused" : "stand by"}.`));

/** @param {AbortSignal} lifetime @param {string} id @param {() => unknown} changed */
function backlog(lifetime, id, changed) {
    const charts = historyCharts(lifetime, path`/queues/${id}`);
    const members = memberList();
    const consumers = new LocalPages();
    const pages = new LocalPages();
    return (/** @type {Queue} */ queue) => [
        h("div.columns", {}, charts.lag("Backlog over time"), charts.rates()),
        h("div.heading", {},
            h("h2", {}, "Consumers"),
            button("Release stalled jobs", () => releaseJobs(queue, changed), needs(queue.operations, "Read"))),
        ...readers(queue),
        activeConsumer(queue),
        (queue.members.length > 0 || queue.consumers.length === 0) && members(queue.members),
        queue.consumers.length > 0 && consumers.table("consumers", queue.consumers,
            each => `${each.protocol} ${each.broker} ${each.host} ${each.clientId}`, [
                ["Protocol", each => each.protocol.toUpperCase()],
                ["Client id", each => each.clientId, "mono"],
                ["Host", each => each.host, "mono nowrap"],
                numeric("Broker", each => each.broker),
                numeric("Receivers", each => each.receivers),
            ]),
        h("h2", {}, "Partitions"),
        queue.partitions.length === 0
            ? empty("Nothing consumed yet")
            : pages.table("partitions", queue.partitions, each => `${each.topic} ${each.partition}`, [
                ["Topic", ({ topic }) => link(path`/topics/${topic}`, topic)],
                numeric("Partition", each => each.partition),
                numeric("Start offset", each => each.startOffset),
                numeric("Backlog", each => each.backlog),
                numeric("In flight", each => each.inFlight),
                numeric("Delayed", each => each.delayed),
                numeric("Pending dead letters", each => each.backlog === null ? null : each.pendingDeadLetters),
                numeric("Oldest", each => each.oldestAgeMs, duration),
            ]),
    ];
}

/**
 * @param {AbortSignal} lifetime @param {string} id @param {string} tab @param {() => unknown} changed
 * @returns {{ view: (queue: Queue) => Content, refresh?: () => unknown }}
 */
function openTab(lifetime, id, tab, changed) {
    switch (tab) {
        case "backlog": return { view: backlog(lifetime, id, changed) };
        case "jobs": return jobList(lifetime, id);
        case "dead-letters": return deadLetters(lifetime, changed);
        case "bindings": return { view: queueBindings(lifetime, id) };
        case "policies": return { view: queue => policyList(queue, changed) };
        case "configuration":
            return {
                view: configEditor(
                    lifetime, path`/groups/${id}/configs`, { kind: "group", name: id, names: /^(share|errors)\./ }),
            };
        default: return { view: () => empty("Page not found") };
    }
}

/** A queue's jobs are written to its topic, whose ACLs apply. @param {AbortSignal} lifetime @param {string} id */
function sendButton(lifetime, id) {
    /** @type {Poll<Topic> | undefined} */
    let poll;
    return (/** @type {string} */ name, /** @type {() => unknown} */ sent) => {
        poll ??= new Poll(lifetime, 10_000, signal => get(path`/topics/${id}`, signal));
        const { data: topic, error } = poll;
        const state = topic || statusOf(error) === 403
            ? needs(topic?.operations ?? [], "Write")
            : { disabled: true, title: error instanceof Error && error.message };
        return button("Send job", () => topic && produce(topic, sent, name), { class: "primary", ...state });
    };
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
    const changed = () => Promise.all([poll.refresh(), content.refresh?.(), jobs.refresh()]);
    const jobs = jobList(lifetime, id);
    /** @type {ReturnType<typeof openTab>} */
    const content = openTab(lifetime, id, tab, changed);
    const sendJob = sendButton(lifetime, id);

    /** @param {Queue} queue */
    function actions(queue) {
        const mayRead = needs(queue.operations, "Read");
        const purge = button("Purge jobs", () => purgeQueue(queue, changed), { class: "danger", ...mayRead });
        const topics = queue.partitions.map(each => each.topic);
        return isTransient(queue) ? purge : [
            queue.ownsTopic && sendJob(nameOf(queue), changed),
            queue.deadLetterTopic && button("Redrive dead letters", () => redrive(queue, changed), mayRead),
            button("Reset offsets", () => resetOffsets(route, nameOf(queue), topics, changed), mayRead),
            purge,
            button("Delete queue", () => deleteQueue(queue), { class: "danger", ...needs(queue.operations, "Delete") }),
        ];
    }

    return () => [
        heading(poll.data ? nameOf(poll.data) : id, poll.data && actions(poll.data), link("/queues", "Queues")),
        loaded(poll, queue => isTransient(queue) ? transientQueue(queue, jobs.view(queue)) : [
            failure(queue.partitions.find(each => each.error)?.error),
            queue.declaredAs && h("p.muted", {},
                "In virtual host ", h("code", {}, queue.declaredAs.virtualHost), ".",
                queue.declaredAs.name !== id
                    && [" Other protocols and ACLs know it as ", h("code", {}, id), "."]),
            protectionStatus(queue.protections),
            figures({
                State: stateBadge(queue.state, queue.consumerCount ?? undefined),
                Backlog: count(queue.backlog),
                ...waiting(queue),
                Consumers: count(queue.consumerCount),
                ...lagFigures(queue.lagStatus),
                "Dead letters": count(queue.deadLetters),
                "Dead-letter topic": queue.deadLetterTopic
                    ? link(path`/topics/${queue.deadLetterTopic}`, queue.deadLetterTopic)
                    : muted("–"),
            }),
            tabs(route, TABS, tab),
            h("div.stack", {}, content.view(queue)),
        ]),
    ];
}
