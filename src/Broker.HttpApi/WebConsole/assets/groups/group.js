/** @import { Content } from "../core/dom.js" */
/** @import { Column } from "../ui/table.js" */
/** @import { LagStatus } from "./lag.js" */
/** @import { Member } from "./members.js" */
/** @import { Streams } from "./streams.js" */
import { get, path, send } from "../core/api.js";
import { h } from "../core/dom.js";
import { count, plural } from "../core/format.js";
import { remember } from "../core/history.js";
import { Poll } from "../core/poll.js";
import { configEditor } from "../ui/configs.js";
import { confirmDeletion } from "../ui/confirm.js";
import { PagedList } from "../ui/paging.js";
import { empty, failure, loaded } from "../ui/states.js";
import { numeric } from "../ui/table.js";
import { brokerName, button, figures, heading, link, muted, needs, tabs } from "../ui/widgets.js";
import { deleteOffsets } from "./delete-offsets.js";
import { historyCharts } from "./history-charts.js";
import { lagFigures } from "./lag.js";
import { memberList, stateBadge } from "./members.js";
import { resetOffsets } from "./reset.js";
import { streamsSections } from "./streams.js";

/**
 * @typedef {{ state: string, coordinator: number, lag: ?number, operations: string[], members: Member[],
 *     streams: ?Streams, lagStatus: ?LagStatus }} Group
 * @typedef {{ topic: string, partition: number, committed: ?number, endOffset: ?number, lag: ?number }} Position
 */

const TABS = { overview: "Members and offsets", configuration: "Configuration" };

const SORTS = {
    Topic: "topic", Partition: "partition", "Committed offset": "committed", "End offset": "end_offset", Lag: "lag",
};

/** @type {Column<Position>[]} */
const OFFSET_COLUMNS = [
    ["Topic", ({ topic }) => link(path`/topics/${topic}`, topic), "name"],
    numeric("Partition", each => each.partition),
    numeric("Committed offset", each => each.committed),
    numeric("End offset", each => each.endOffset),
    numeric("Lag", each => each.lag),
];

/**
 * @param {AbortSignal} lifetime @param {string} id @param {string} tab @param {PagedList<Position>} offsets
 * @returns {(group: Group) => Content}
 */
function openTab(lifetime, id, tab, offsets) {
    if (tab === "configuration") {
        const editor = configEditor(
            lifetime, path`/groups/${id}/configs`, { kind: "group", name: id, names: /^(consumer|streams)\./ });
        return group => [muted("Members that use the classic protocol have their own settings."), ...editor(group)];
    }
    if (tab !== "overview") return () => empty("Page not found");

    const members = memberList();
    const streams = streamsSections();
    const charts = historyCharts(lifetime, path`/groups/${id}`);
    return group => [
        charts.lag("Lag over time"),
        h("h2", {}, "Members"),
        members(group.members),
        group.streams && streams(group.streams),
        h("h2", {}, "Offsets"),
        offsets.view(
            page => offsets.table(page, each => `${each.topic} ${each.partition}`, OFFSET_COLUMNS),
            empty("No committed offsets")),
    ];
}

/** @param {AbortSignal} lifetime @param {string} id */
export function groupPage(lifetime, id, tab = "overview") {
    const route = path`/groups/${id}`;
    const poll = new Poll(lifetime, 2000, async signal => {
        /** @type {Group} */
        const group = await get(route, signal);
        remember(route, [{ time: Date.now(), value: group.lag }]);
        return group;
    });
    /** @type {PagedList<Position>} */
    const offsets = new PagedList(lifetime, `${route}/offsets`, {}, { name: "offsets", sorts: SORTS, interval: 2000 });
    const content = openTab(lifetime, id, tab, offsets);

    const topics = () => offsets.poll.data?.items.map(each => each.topic) ?? [];
    const changed = () => {
        poll.refresh();
        offsets.poll.refresh();
    };
    const reset = () => resetOffsets(route, id, topics(), changed);
    const forget = () => deleteOffsets(id, topics(), changed);
    const remove = () => confirmDeletion("group", id, "Its committed offsets are deleted.", {
        dryRun: async (_, signal) => {
            const { total } = await get(`${route}/offsets?limit=1`, signal);
            return { discards: total > 0 ? [`its position in ${plural(total, "partition")}`] : [] };
        },
        submit: async () => {
            await send("DELETE", route);
            location.hash = "/groups";
        },
    });

    return () => [
        heading(id, poll.data && [
            button("Reset offsets", reset, needs(poll.data.operations, "Read")),
            button("Delete offsets", forget, { class: "danger", ...needs(poll.data.operations, "Delete") }),
            button("Delete group", remove, { class: "danger", ...needs(poll.data.operations, "Delete") }),
        ], link("/groups", "Groups")),
        loaded(poll, group => [
            failure(group.streams?.problem),
            figures({
                State: stateBadge(group.state),
                "Total lag": count(group.lag),
                ...lagFigures(group.lagStatus),
                Members: count(group.members.length),
                Coordinator: brokerName(group.coordinator),
            }),
            tabs(route, TABS, tab),
            h("div.stack", {}, content(group)),
        ]),
    ];
}
