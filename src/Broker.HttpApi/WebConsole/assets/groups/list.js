/** @import { Content } from "../core/dom.js" */
/** @import { LagStatus } from "./lag.js" */
import { path } from "../core/api.js";
import { h } from "../core/dom.js";
import { PagedList } from "../ui/paging.js";
import { empty } from "../ui/states.js";
import { numeric } from "../ui/table.js";
import { brokerName, heading, link } from "../ui/widgets.js";
import { oldestText, trendBadge } from "./lag.js";
import { stateBadge } from "./members.js";

/**
 * @typedef {{ id: string, type: string, state: string, coordinator: number,
 *     usage: { members: ?number, lag: ?number, lagStatus: ?LagStatus } }} Summary
 */

const SORTS = {
    Name: "name", State: "state", Type: "type", Coordinator: "coordinator", Members: "members", Lag: "lag",
    Oldest: "age",
};

/** @param {AbortSignal} lifetime @param {Content} whenEmpty @param {string} [name] */
export function groupList(lifetime, whenEmpty, name) {
    /** @type {PagedList<Summary>} */
    const list = new PagedList(lifetime, "/groups", { sort: "name", usage: true }, { name, sorts: SORTS });
    const view = () => list.view(groups => list.table(groups, group => group.id, [
        ["Name", ({ id }) => link(path`/groups/${id}`, id), "name"],
        ["State", group => stateBadge(group.state)],
        ["Type", group => group.type, "nowrap"],
        ["Coordinator", group => brokerName(group.coordinator)],
        numeric("Members", ({ usage }) => usage.members),
        numeric("Lag", ({ usage }) => usage.lag),
        ["Oldest", ({ usage }) => oldestText(usage.lagStatus), "nowrap"],
        ["Trend", ({ usage }) => trendBadge(usage.lagStatus)],
    ]), whenEmpty);
    return { list, view };
}

/** @param {AbortSignal} lifetime */
export function groupListPage(lifetime) {
    const { list, view } =
        groupList(lifetime, empty("No groups yet", "A group appears when a consumer joins it or commits an offset."));
    return () => [heading("Consumer groups"), h("div.row", {}, list.search("Search groups")), view()];
}
