import { path } from "../core/api.js";
import { PagedList } from "../ui/paging.js";
import { empty } from "../ui/states.js";
import { numeric } from "../ui/table.js";
import { link } from "../ui/widgets.js";

const SORTS = { Group: "name", Type: "is_share", "Lag or backlog": "lag" };

/** @param {AbortSignal} lifetime @param {string} topic */
export function consumerList(lifetime, topic) {
    /** @type {PagedList<{ group: string, isShare: boolean, lag: ?number }>} */
    const list = new PagedList(lifetime, path`/topics/${topic}/consumers`, {}, { sorts: SORTS });
    return () => list.view(groups => list.table(groups, each => each.group, [
        ["Group", ({ group, isShare }) => link(path`/${isShare ? "queues" : "groups"}/${group}`, group)],
        ["Type", each => each.isShare ? "Queue" : "Consumer group"],
        numeric("Lag or backlog", each => each.lag),
    ]), empty("No consumers", "A consumer group appears once it subscribes or commits an offset."));
}
