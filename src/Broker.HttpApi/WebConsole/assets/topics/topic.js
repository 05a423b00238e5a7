/** @import { Content } from "../core/dom.js" */
/** @import { Covering } from "../access/protected.js" */
import { protectionStatus } from "../access/protected.js";
import { get, path, send, sendOrTry, withQuery } from "../core/api.js";
import { h } from "../core/dom.js";
import { count, plural } from "../core/format.js";
import { Poll } from "../core/poll.js";
import { messageBrowser } from "../messages/browser.js";
import { partitionGroups } from "../raft/list.js";
import { clusterOperations } from "../shell/session.js";
import { configEditor } from "../ui/configs.js";
import { confirmChange, confirmDeletion } from "../ui/confirm.js";
import { numberInput, option } from "../ui/forms.js";
import { PagedList } from "../ui/paging.js";
import { review } from "../ui/review.js";
import { empty, loaded } from "../ui/states.js";
import { numeric } from "../ui/table.js";
import { badge, brokerName, button, heading, link, muted, needs, tabs, toast } from "../ui/widgets.js";
import { consumerList } from "./consumers.js";
import { changeReplication, replicationProgress } from "./replication.js";

/**
 * @typedef {{ name: string, internal: boolean, partitionCount: number, replicationFactor: number, leaderless: number,
 *     underReplicated: number, minInSyncReplicas: number, operations: string[], protections: Covering[] }} Topic
 * @typedef {{ partition: number, leader: ?number, replicas: number[], inSync: number[], startOffset: ?number,
 *     endOffset: ?number }} Partition
 */

const canSeeRaft = () => clusterOperations().includes("Describe");

const visibleTabs = () => ({
    messages: "Messages",
    partitions: "Partitions",
    consumers: "Consumers",
    ...canSeeRaft() ? { raft: "Replication" } : {},
    configuration: "Configuration",
});

/** @param {Topic} topic */
export function topicStatus({ leaderless, underReplicated, replicationFactor, minInSyncReplicas }) {
    if (leaderless) return badge(`${count(leaderless)} without a leader`, "bad");
    if (replicationFactor < minInSyncReplicas) return badge("Refuses writes: below min.insync.replicas", "bad");
    return underReplicated ? badge(`${count(underReplicated)} under-replicated`, "warn") : badge("Healthy", "good");
}

/** @param {string} name */
const deleteTopic = name => confirmDeletion("topic", name, "Deletes the topic with its configuration.", {
    option: option("force", "Force: if it is a queue, discard unfinished jobs"),
    dryRun: (_, signal) => review(signal, { action: "delete", kind: "topic", name }),
    submit: async ({ force }) => {
        await send("DELETE", withQuery(path`/topics/${name}`, { force: force && true }));
        toast(`Deleted ${name}`);
        location.hash = "/topics";
    },
});

/** @param {Topic} topic @param {() => Promise<void>} refresh */
function addPartitions({ name, partitionCount }, refresh) {
    /** @param {string} total @param {AbortSignal} [signal] */
    const add = (total, signal) => sendOrTry("PATCH", path`/topics/${name}`, { partitions: Number(total) }, signal);
    confirmChange({
        title: "Add partitions",
        fields: () => [
            h("p", {}, "Existing keys may map to other partitions afterwards. Partitions cannot be removed."),
            numberInput("New total", "total", { min: partitionCount + 1, value: partitionCount + 1, required: true }),
        ],
        action: "Add",
        dryRun: ({ total }, signal) => add(total, signal).then(() => ({})),
        submit: ({ total }) => add(total).then(refresh),
    });
}

const SORTS = {
    Partition: "partition", Leader: "leader", Replicas: "in_sync", "Start offset": "start_offset",
    "End offset": "end_offset",
};

/** @param {AbortSignal} lifetime @param {string} name */
function partitionList(lifetime, name) {
    /** @type {PagedList<Partition>} */
    const list = new PagedList(lifetime, path`/topics/${name}/partitions`, {}, { sorts: SORTS });
    return () => list.view(items => list.table(items, each => each.partition, [
        ["Partition", ({ partition }) =>
            canSeeRaft() ? link(path`/raft/${name}/${partition}`, `${name}-${partition}`) : `${name}-${partition}`],
        ["Leader", each => brokerName(each.leader)],
        ["Replicas", ({ replicas, inSync }) => h("div.row", {},
            replicas.map(id => inSync.includes(id) ? badge(`${id}`) : badge(`${id} out of sync`, "warn")))],
        numeric("Start offset", each => each.startOffset),
        numeric("End offset", each => each.endOffset),
    ]), null);
}

/** @param {AbortSignal} lifetime @param {string} name @param {string} tab @returns {(topic: Topic) => Content} */
function openTab(lifetime, name, tab) {
    switch (tab) {
        case "messages": return messageBrowser(lifetime, name).view;
        case "partitions": return partitionList(lifetime, name);
        case "consumers": return consumerList(lifetime, name);
        case "raft": return partitionGroups(lifetime, name);
        case "configuration": return configEditor(lifetime, path`/topics/${name}/configs`, { kind: "topic", name });
        default: return () => empty("Page not found");
    }
}

/** @param {AbortSignal} lifetime @param {string} name */
export function topicPage(lifetime, name, tab = "messages") {
    const route = path`/topics/${name}`;
    /** @type {Poll<Topic>} */
    const poll = new Poll(lifetime, 3000, signal => get(route, signal));
    const content = openTab(lifetime, name, tab);
    const moves = canSeeRaft() ? replicationProgress(lifetime, name) : null;

    /** @param {Topic} topic */
    const actions = topic => [
        moves && button("Replication factor", () => changeReplication(topic, moves.refresh),
            needs(clusterOperations(), "Alter")),
        ...topic.internal ? [] : [
            button("Add partitions", () => addPartitions(topic, () => poll.refresh()),
                needs(topic.operations, "Alter")),
            button("Delete topic", () => deleteTopic(name), { class: "danger", ...needs(topic.operations, "Delete") }),
        ],
    ];

    return () => [
        heading(name, poll.data && actions(poll.data), link("/topics", "Topics")),
        loaded(poll, topic => [
            h("div.row", {}, topicStatus(topic),
                muted(`${plural(topic.partitionCount, "partition")} · replication factor ${topic.replicationFactor}`),
                protectionStatus(topic.protections)),
            moves?.view(),
            tabs(route, visibleTabs(), tab),
            h("div.stack", {}, content(topic)),
        ]),
    ];
}
