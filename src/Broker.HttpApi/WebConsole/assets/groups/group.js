/** @import { Member } from "./members.js" */
/** @import { Streams } from "./streams.js" */
import { get, path, send } from "../core/api.js";
import { h } from "../core/dom.js";
import { count } from "../core/format.js";
import { remember } from "../core/history.js";
import { Poll } from "../core/poll.js";
import { confirmDeletion } from "../ui/dialog.js";
import { PagedList } from "../ui/paging.js";
import { empty, failure, loaded } from "../ui/states.js";
import { numeric, table } from "../ui/table.js";
import { brokerName, button, figures, heading, link, needs } from "../ui/widgets.js";
import { historyCharts } from "./history-charts.js";
import { memberList, stateBadge } from "./members.js";
import { resetOffsets } from "./reset.js";
import { streamsSections } from "./streams.js";

/**
 * @typedef {{ state: string, coordinator: number, lag: ?number, operations: string[], members: Member[],
 *     streams: ?Streams }} Group
 * @typedef {{ topic: string, partition: number, committed: ?number, endOffset: ?number, lag: ?number }} Position
 */

/** @param {Position[]} positions */
const offsetTable = positions => table(positions, each => `${each.topic} ${each.partition}`, [
    ["Topic", ({ topic }) => link(path`/topics/${topic}`, topic)],
    numeric("Partition", each => each.partition),
    numeric("Committed offset", each => each.committed),
    numeric("End offset", each => each.endOffset),
    numeric("Lag", each => each.lag),
]);

/** @param {AbortSignal} lifetime @param {string} id */
export function groupPage(lifetime, id) {
    const route = path`/groups/${id}`;
    const poll = new Poll(lifetime, 2000, async signal => {
        /** @type {Group} */
        const group = await get(route, signal);
        remember(route, [{ time: Date.now(), value: group.lag }]);
        return group;
    });
    /** @type {PagedList<Position>} */
    const offsets = new PagedList(lifetime, `${route}/offsets`, {}, 2000);
    const members = memberList();
    const streams = streamsSections();
    const charts = historyCharts(lifetime, route);

    const reset = () => resetOffsets(route, id, offsets.poll.data?.items.map(each => each.topic) ?? [], () => {
        poll.refresh();
        offsets.poll.refresh();
    });
    const remove = () => confirmDeletion("group", id, "Its committed offsets are deleted.", async () => {
        await send("DELETE", route);
        location.hash = "/groups";
    });

    return () => [
        heading(id, poll.data && [
            button("Reset offsets", reset, needs(poll.data.operations, "Read")),
            button("Delete group", remove, { class: "danger", ...needs(poll.data.operations, "Delete") }),
        ], link("/groups", "Groups")),
        loaded(poll, group => [
            failure(group.streams?.problem),
            figures({
                State: stateBadge(group.state),
                "Total lag": count(group.lag),
                Members: count(group.members.length),
                Coordinator: brokerName(group.coordinator),
            }),
            charts.lag("Lag over time"),
            h("h2", {}, "Members"),
            members(group.members),
            group.streams && streams(group.streams),
            h("h2", {}, "Offsets"),
            offsets.view(offsetTable, empty("No committed offsets")),
        ]),
    ];
}
