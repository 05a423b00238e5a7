/** @import { Content } from "../core/dom.js" */
import { connectionList } from "../connections/list.js";
import { path } from "../core/api.js";
import { h } from "../core/dom.js";
import { clusterOperations } from "../shell/session.js";
import { configEditor } from "../ui/configs.js";
import { empty } from "../ui/states.js";
import { heading, link, tabs } from "../ui/widgets.js";

const TABS = { connections: "Connections", configuration: "Configuration" };

/** @param {AbortSignal} lifetime @param {string} id @param {string} tab @returns {() => Content} */
function openTab(lifetime, id, tab) {
    if (tab === "connections") return connectionList(lifetime, id);
    if (tab !== "configuration") return () => empty("Page not found");
    const editor = configEditor(lifetime, path`/brokers/${id}/configs`, { kind: "broker", name: id });
    return () => editor({ operations: clusterOperations() });
}

/** @param {AbortSignal} lifetime @param {string} id */
export function brokerPage(lifetime, id, tab = "connections") {
    const route = path`/brokers/${id}`;
    const content = openTab(lifetime, id, tab);
    return () => [
        heading(`Broker ${id}`, null, link("/brokers", "Brokers")),
        tabs(route, TABS, tab),
        h("div.stack", {}, content()),
    ];
}
