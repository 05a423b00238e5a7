/** @import { Content } from "../core/dom.js" */
/** @import { Link } from "./links.js" */
/** @import { RaftGroup } from "./replicas.js" */
import { get, path } from "../core/api.js";
import { h } from "../core/dom.js";
import { Poll } from "../core/poll.js";
import { PagedList } from "../ui/paging.js";
import { empty, loaded } from "../ui/states.js";
import { numeric, table } from "../ui/table.js";
import { heading, link, muted } from "../ui/widgets.js";
import { timeline, withEarlierElections } from "./elections.js";
import { linksCard } from "./links.js";
import { groupStatus, replicaStrip } from "./replicas.js";

const REFRESH_MS = 1000;
const LINKS_REFRESH_MS = 3000;
const TERMS_SHOWN = 6;

/** @param {RaftGroup[]} groups @param {(group: RaftGroup) => Content} name */
const groupTable = (groups, name) => h("div.raft-table", {}, table(groups, group => group.id, [
    ["Group", name],
    ["Status", groupStatus],
    numeric("Term", group => group.term),
    numeric("Commit", group => group.commitIndex),
    ["Replicas", replicaStrip],
    ["Leaders over time", group => timeline(withEarlierElections(group), TERMS_SHOWN)],
]));

/** @param {RaftGroup} group */
const partitionLink = ({ topic, partition }) => link(path`/raft/${topic}/${partition}`, `${topic}-${partition}`);

/** @param {AbortSignal} lifetime @param {string} [topic] By default, all topics. */
export function partitionGroups(lifetime, topic) {
    /** @type {PagedList<RaftGroup>} */
    const list = new PagedList(
        lifetime, "/raft/partitions", { topic }, { interval: REFRESH_MS, toggles: ["degraded", "internal"] });
    return () => [
        h("div.row", {},
            list.search("Search partitions"),
            list.toggle("Only degraded", "degraded"),
            !topic && list.toggle("Internal topics", "internal")),
        list.view(groups => groupTable(groups, partitionLink), empty("No partitions to show")),
    ];
}

/** @param {AbortSignal} lifetime */
export function raftPage(lifetime) {
    /** @type {Poll<RaftGroup>} */
    const metadata = new Poll(lifetime, REFRESH_MS, signal => get("/raft/metadata", signal));
    /** @type {Poll<{ items: Link[] }>} */
    const links = new Poll(lifetime, LINKS_REFRESH_MS, signal => get("/raft/links", signal));
    const partitions = partitionGroups(lifetime);
    return () => [
        heading("Raft", muted("One group manages the metadata, and each partition is a group of its own.")),
        loaded(metadata, group => groupTable([group], () => link("/raft/metadata", "Metadata"))),
        loaded(links, linksCard),
        ...partitions(),
    ];
}
