import { path, send, sendOrTry, withQuery } from "../core/api.js";
import { h } from "../core/dom.js";
import { duration, plural } from "../core/format.js";
import { clusterOperations } from "../shell/session.js";
import { confirmChange } from "../ui/confirm.js";
import { PagedList } from "../ui/paging.js";
import { empty } from "../ui/states.js";
import { numeric } from "../ui/table.js";
import { badge, brokerName, button, heading, link, muted, needs, toast } from "../ui/widgets.js";

/**
 * @typedef {{ id: string, broker: number, protocol: string, address: string, principal: ?string, clientId: ?string,
 *     software: ?string, virtualHost: ?string, ageMs: number, idleMs: number, requestsInFlight: number }} Connection
 */

/** @type {Record<string, string>} */
const PROTOCOLS = { kafka: "Kafka", "amqp-0-9-1": "AMQP 0-9-1", amqp: "AMQP 1.0", http: "HTTP" };

/** The parameters that select exactly one value, with their labels. */
const FILTERS = { user: "User", clientId: "Client id", protocol: "Protocol" };

const SORTS = {
    "Client id": "client_id", User: "user", Protocol: "protocol", Broker: "broker", Address: "address",
    Software: "software", Age: "age", Idle: "idle", "In flight": "in_flight",
};

/** @param {Connection} connection @param {() => Promise<void>} refresh */
function close({ id, clientId, principal, address }, refresh) {
    const route = path`/connections/${id}`;
    confirmChange({
        title: "Close connection",
        fields: () => h("p", {}, [clientId, principal, address].filter(Boolean).join(" · ")),
        action: "Close connection",
        isDestructive: true,
        dryRun: async (_, signal) => {
            const { effect, exclusiveQueues: queues } = await sendOrTry("DELETE", route, undefined, signal);
            return {
                view: () => h("p", {}, effect),
                discards: queues > 0 ? [`its ${plural(queues, "exclusive queue")} will be deleted.`] : [],
                result: queues > 0,
            };
        },
        submit: async (_, force) => {
            await send("DELETE", withQuery(route, { force }));
            toast("Closed the connection");
            await refresh();
        },
    });
}

/** @param {AbortSignal} lifetime @param {string} [broker] By default, all brokers. */
export function connectionList(lifetime, broker) {
    /** @type {PagedList<Connection>} */
    const list = new PagedList(
        lifetime, "/connections", { broker, sort: "user" }, { sorts: SORTS, toggles: Object.keys(FILTERS) });

    /** @param {string} parameter @param {string} value */
    const only = (parameter, value, text = value) =>
        button(text, () => list.filter(parameter, value), { class: "link", title: "Show only these" });

    /** @param {Connection} each */
    const closeButton = each => button("Close", () => close(each, () => list.poll.refresh()), {
        class: "danger", ...needs(clusterOperations(), "Alter"), "aria-label": `Close ${each.clientId || each.id}`,
    });

    return () => [
        h("div.row", {}, list.search("Search connections"), list.activeFilters(FILTERS)),
        list.view(items => list.table(items, each => each.id, [
            ["Client id", each => each.clientId ? only("clientId", each.clientId) : muted("–"), "mono"],
            ["User", each => each.principal ? only("user", each.principal) : badge("Authenticating", "warn"), "mono"],
            ["Address", each => each.address, "nowrap"],
            ["Protocol", ({ protocol, virtualHost }) => [
                only("protocol", protocol, PROTOCOLS[protocol]), virtualHost && h("div", {}, muted(virtualHost)),
            ], "nowrap"],
            ["Broker", each => link(path`/brokers/${each.broker}`, brokerName(each.broker))],
            ["Software", each => h("span", { title: each.software }, each.software ?? muted("–")), "clip key"],
            ["Age", each => duration(each.ageMs), "number"],
            ["Idle", each => duration(each.idleMs), "number"],
            numeric("In flight", each => each.requestsInFlight),
            ["Actions", closeButton, "number"],
        ]), empty("No connections", "No such client is connected.")),
    ];
}

/** @param {AbortSignal} lifetime */
export function connectionsPage(lifetime) {
    const list = connectionList(lifetime);
    return () => [heading("Connections"), ...list()];
}
