/** @import { RaftGroup } from "./replicas.js" */
import { get, path } from "../core/api.js";
import { h } from "../core/dom.js";
import { count, duration } from "../core/format.js";
import { Poll } from "../core/poll.js";
import { sortedTable } from "../ui/sorting.js";
import { loaded } from "../ui/states.js";
import { numeric } from "../ui/table.js";
import { badge, brokerColor, brokerName, figures, heading, link } from "../ui/widgets.js";
import { electionHistory, withEarlierElections } from "./elections.js";
import { diagram, groupStatus, progress, roleBadge, words } from "./replicas.js";

/** @param {RaftGroup} group */
const replicaTable = group => sortedTable("replicas", group.replicas, replica => replica.broker, [
    ["Replica", replica => brokerName(replica.broker)],
    ["Role", replica => h("div.row", {},
        roleBadge(replica), replica.conditions.map(each => badge(words(each), "warn")))],
    ["Progress", replica => h("div.row", { style: brokerColor(replica.broker) }, progress(group, replica))],
    numeric("Match index", replica => replica.matchIndex),
    numeric("Lag", replica => replica.lag),
    numeric("Last contact", replica => replica.lastContactMs, duration),
]);

/** @param {AbortSignal} lifetime @param {string} topic @param {string} [partition] Absent for the metadata group. */
export function raftGroupPage(lifetime, topic, partition) {
    const route = partition ? path`/raft/partitions/${topic}/${partition}` : "/raft/metadata";
    /** @type {Poll<RaftGroup>} */
    const poll = new Poll(lifetime, 500, signal => get(route, signal).then(withEarlierElections));
    return () => [
        heading(partition ? `${topic}-${partition}` : "Metadata",
            partition && link(path`/topics/${topic}`, "Browse messages"), link("/raft", "Raft")),
        loaded(poll, group => [
            figures({
                Status: groupStatus(group),
                Leader: h("span.row", { "aria-live": "polite" }, brokerName(group.leader)),
                Term: count(group.term),
                "Commit index": count(group.commitIndex),
                ...partition ? { "High watermark": count(group.highWatermark) } : {},
            }),
            h("div.raft-detail", {}, h("div.card", {}, diagram(group)), replicaTable(group)),
            h("section.stack", { "aria-label": "Elections" }, h("h2", {}, "Elections"), electionHistory(group)),
        ]),
    ];
}
