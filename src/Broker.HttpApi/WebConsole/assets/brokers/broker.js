/** @import { Content } from "../core/dom.js" */
import { path } from "../core/api.js";
import { h } from "../core/dom.js";
import { duration } from "../core/format.js";
import { clusterOperations } from "../shell/session.js";
import { configEditor } from "../ui/configs.js";
import { PagedList } from "../ui/paging.js";
import { empty } from "../ui/states.js";
import { numeric, table } from "../ui/table.js";
import { badge, heading, link, muted, tabs } from "../ui/widgets.js";

/**
 * @typedef {{ id: number, listener: string, address: string, principal: ?string, clientId: ?string, software: ?string,
 *     ageMs: number, idleMs: number, requestsInFlight: number }} Connection
 */

const TABS = { connections: "Connections", configuration: "Configuration" };

/** @param {AbortSignal} lifetime @param {string} route */
function connectionList(lifetime, route) {
    /** @type {PagedList<Connection>} */
    const list = new PagedList(lifetime, `${route}/connections`);
    return () => [
        h("div.row", {}, list.search("Search connections")),
        list.view(connections => table(connections, each => each.id, [
            ["Client id", each => each.clientId || muted("–"), "mono"],
            ["Principal", each => each.principal ?? badge("Authenticating", "warn"), "mono"],
            ["Address", each => each.address, "mono nowrap"],
            ["Listener", each => each.listener, "nowrap"],
            ["Software", each => each.software ?? muted("–")],
            ["Connected for", each => duration(each.ageMs), "number"],
            ["Idle for", each => duration(each.idleMs), "number"],
            numeric("In flight", each => each.requestsInFlight),
        ]), empty("No connections", "No client is connected to this broker.")),
    ];
}

/** @param {AbortSignal} lifetime @param {string} route @param {string} tab @returns {() => Content} */
function openTab(lifetime, route, tab) {
    if (tab === "connections") return connectionList(lifetime, route);
    if (tab !== "configuration") return () => empty("Page not found");
    const editor = configEditor(lifetime, `${route}/configs`, { kind: "broker", name: route.split("/").pop() ?? "" });
    return () => editor({ operations: clusterOperations() });
}

/** @param {AbortSignal} lifetime @param {string} id */
export function brokerPage(lifetime, id, tab = "connections") {
    const route = path`/brokers/${id}`;
    const content = openTab(lifetime, route, tab);
    return () => [
        heading(`Broker ${id}`, null, link("/brokers", "Brokers")),
        tabs(route, TABS, tab),
        h("div.stack", {}, content()),
    ];
}
