import { path } from "../core/api.js";
import { h } from "../core/dom.js";
import { parseExact } from "../core/exact.js";
import { PagedList } from "../ui/paging.js";
import { empty } from "../ui/states.js";
import { link, muted } from "../ui/widgets.js";

const SORTS = { Exchange: "source", "Virtual host": "virtual_host", "Routing key": "routing_key" };

/** @param {AbortSignal} lifetime @param {string} id */
export function queueBindings(lifetime, id) {
    /** @type {PagedList<{ source: string, virtualHost: string, routingKey: string, arguments: ?object }>} */
    const list = new PagedList(lifetime, path`/queues/${id}/bindings`, {}, { parse: parseExact, sorts: SORTS });
    return () => list.view(bindings => list.table(bindings, JSON.stringify, [
        ["Exchange", ({ source }) => link(path`/exchanges/bindings/${source}`, source), "name"],
        ["Virtual host", each => each.virtualHost],
        ["Routing key", each => each.routingKey, "mono"],
        ["Arguments", each => Object.entries(each.arguments ?? {})
            .map(([name, value]) => h("div", {}, muted(`${name}=`), JSON.stringify(value)))],
    ]), empty("No bindings", "No exchange that you may describe is bound to this queue."));
}
