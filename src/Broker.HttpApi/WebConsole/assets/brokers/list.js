/** @import { Statistics } from "../overview/overview.js" */
import { get } from "../core/api.js";
import { h } from "../core/dom.js";
import { bytes } from "../core/format.js";
import { Poll } from "../core/poll.js";
import { clusterOperations } from "../shell/session.js";
import { configEditor } from "../ui/configs.js";
import { sortedTable } from "../ui/sorting.js";
import { loaded } from "../ui/states.js";
import { numeric } from "../ui/table.js";
import { badge, brokerName, heading, link, meter, muted } from "../ui/widgets.js";

/** @param {Statistics} statistics */
export const brokerTable = ({ brokers, metadataLeader }) => sortedTable("brokers", brokers, broker => broker.id, [
    ["Broker", ({ id }) => h("div.row", {},
        link(`/brokers/${id}`, brokerName(id)), id === metadataLeader && badge("Metadata leader"))],
    ["State", ({ reachable }) => reachable ? badge("Up", "good") : badge("Unreachable", "bad")],
    ["Address", ({ address, rack }) => [address, rack && muted(` rack ${rack}`)], "mono"],
    numeric("Leaders", ({ usage }) => usage?.leaders),
    numeric("Replicas", ({ usage }) => usage?.replicas),
    numeric("Connections", ({ usage }) => usage?.connections),
    ["Disk", ({ usage }) => usage && h("div.row", {},
        meter(1 - usage.diskUsableBytes / usage.diskTotalBytes, "Disk used"),
        muted(`${bytes(usage.diskUsableBytes)} free`)), "", {}, ({ usage }) => usage?.diskUsableBytes],
]);

/** @param {AbortSignal} lifetime */
export function brokerListPage(lifetime) {
    /** @type {Poll<Statistics>} */
    const poll = new Poll(lifetime, 3000, signal => get("/stats", signal));
    const defaults = clusterOperations().includes("DescribeConfigs")
        && configEditor(lifetime, "/brokers/default/configs", { kind: "broker", name: "", listsOnlyOverrides: true });
    return () => [
        heading("Brokers"),
        loaded(poll, brokerTable),
        defaults && h("div.stack", {},
            h("h2", {}, "Cluster-wide settings"),
            muted("These apply at once to every broker that has no override of its own."),
            defaults({ operations: clusterOperations() })),
    ];
}
