/** @import { Column } from "../ui/table.js" */
import { path, send, withQuery } from "../core/api.js";
import { h } from "../core/dom.js";
import { parseExact } from "../core/exact.js";
import { compact } from "../core/format.js";
import { clusterOperations } from "../shell/session.js";
import { confirmChange, confirmDeletion } from "../ui/confirm.js";
import { PagedList } from "../ui/paging.js";
import { review } from "../ui/review.js";
import { empty } from "../ui/states.js";
import { numeric } from "../ui/table.js";
import { badge, brokerName, button, heading, link, muted, needs, tabs } from "../ui/widgets.js";
import { declare, FORMS } from "./forms.js";
import { publish } from "./publish.js";

/** @typedef {Record<string, any>} Item A virtual host, exchange, declared queue, binding or policy. */

/** @type {Record<string, string>} By route. */
const TABS = {
    exchanges: "Exchanges", bindings: "Bindings", "declared-queues": "Declared queues", policies: "Policies",
    vhosts: "Virtual hosts",
};

const FLAGS = { durable: "Durable", autoDelete: "Auto-delete", internal: "Internal", exclusive: "Exclusive" };

/** @param {?object} values */
const pairs = values => Object.entries(values ?? {})
    .map(([name, value]) => h("div", {}, muted(`${name}=`), JSON.stringify(value)));

/** What is in force apart from the arguments, and where it comes from. @param {Item} item */
const settings = item => /** @type {Item[]} */ (item.settings ?? [])
    .filter(({ source }) => source !== "argument" && source !== "declaration")
    .map(({ name, value, source, sourceName }) => h("div", {},
        muted(`${name}=`), value === -1 ? "off" : JSON.stringify(value),
        muted(` from ${source} ${sourceName ?? ""}`)));

/** @param {string} name */
const bindingsLink = name => link(path`/exchanges/bindings/${name}`, name);

/** @type {Record<string, Column<Item>>} */
const SHARED = {
    name: ["Name", item => bindingsLink(item.name), "name"],
    host: ["Virtual host", item => item.virtualHost],
    flags: ["Flags", item => h("div.row", {}, Object.entries(FLAGS).map(([key, text]) => item[key] && badge(text)))],
    arguments: ["Arguments", item => pairs(item.arguments)],
};

/**
 * The effect describes a deletion. Only the broker's dry run of that kind says which messages it discards.
 * @type {Record<string, { kind: string, noun: string, hint: string, effect: string, columns: Column<Item>[] }>}
 */
const KINDS = {
    exchanges: {
        kind: "exchange",
        noun: "exchange",
        hint: "An exchange routes the messages of RabbitMQ clients to queues, topics and other exchanges.",
        effect: "Its bindings are removed, and publishing to it fails.",
        columns: [
            SHARED.name,
            SHARED.host,
            ["Type", item => item.type, "nowrap"],
            SHARED.flags,
            ["Settings", item => [...pairs(item.arguments), ...settings(item)]],
            numeric("In/s", item => item.rates?.published, compact),
            numeric("Out/s", item => item.rates?.routed, compact),
            numeric("Unroutable/s", item => item.rates?.unroutable, compact),
        ],
    },
    bindings: {
        kind: "binding",
        noun: "binding",
        hint: "A binding sends the matching messages of an exchange to a queue, topic or exchange.",
        effect: "The exchange stops routing by this binding.",
        columns: [
            ["Source", item => bindingsLink(item.source), "name"],
            SHARED.host,
            ["Destination", ({ destination: name, destinationType: type }) =>
                [badge(type), " ", type === "topic" ? link(path`/topics/${name}`, name) : bindingsLink(name)], "name"],
            ["Routing key", item => item.routingKey],
            SHARED.arguments,
        ],
    },
    "declared-queues": {
        kind: "declared-queue",
        noun: "queue",
        hint: "The queues that RabbitMQ clients declare appear here, including exclusive ones.",
        effect: "Its bindings are removed, and its consumers are cancelled.",
        columns: [
            SHARED.name,
            SHARED.host,
            ["Stored in", ({ topic, owner }) =>
                topic ? link(path`/queues/${topic}`, topic) : [brokerName(owner), muted(" (memory)")]],
            SHARED.flags,
            SHARED.arguments,
            ["Policy", item => [...pairs(item.declaredPolicy ?? item.policy), ...settings(item)]],
        ],
    },
    policies: {
        kind: "policy",
        noun: "policy",
        hint: "A policy gives settings to the existing and later queues and exchanges whose names match.",
        effect: "The queues and exchanges that have it lose its settings, or get those of the next matching policy.",
        columns: [
            ["Name", item => [item.name, " ", item.isOperator && badge("Operator")]],
            SHARED.host,
            ["Pattern", item => item.pattern],
            ["Applies to", item => item.applyTo],
            ["Priority", item => `${item.priority}`, "number"],
            ["Definition", item => pairs(item.definition)],
        ],
    },
    vhosts: {
        kind: "vhost",
        noun: "virtual host",
        hint: "A virtual host is a namespace for exchanges and queues.",
        effect: "Its exchanges and bindings are deleted. Delete its declared queues first.",
        columns: [["Name", item => item.name], ["Prefix in topics and ACLs", item => item.prefix || muted("None")]],
    },
};

/** @param {Item} item */
const labelOf = item => item.name ?? `binding of ${item.source} to ${item.destination}`;

/** @param {string} route @param {Item} item @param {() => Promise<void>} refresh */
function remove(route, item, refresh) {
    const { kind, noun, effect } = KINDS[route];
    if (route === "bindings") {
        return confirmChange({
            title: `Delete ${labelOf(item)}`,
            fields: () => h("p", {}, effect),
            action: "Delete",
            isDestructive: true,
            dryRun: (_, signal) => review(signal, { action: "delete", kind, bindingDefinition: item }),
            submit: () => send("POST", "/bindings/delete", item).then(refresh),
        });
    }
    const force = route === "vhosts" || route === "policies" ? null : true;
    const query = { virtualHost: item.virtualHost, force, isOperator: item.isOperator };
    const { name } = item;
    const change = { action: "delete", kind: item.isOperator ? "operator-policy" : kind, name, host: item.virtualHost };
    return confirmDeletion(noun, name, effect, {
        dryRun: (_, signal) => review(signal, change),
        submit: () => send("DELETE", withQuery(path`/${route}/${name}`, query)).then(refresh),
    });
}

const SORTS = {
    Name: "name", "Virtual host": "virtual_host", Type: "type", Source: "source", Destination: "destination",
    "Routing key": "routing_key", "Stored in": "topic", Pattern: "pattern", "Applies to": "apply_to",
    Priority: "priority", "Prefix in topics and ACLs": "prefix", "In/s": "published", "Out/s": "routed",
    "Unroutable/s": "unroutable",
};

/** @param {AbortSignal} lifetime @param {string} [tab] @param {string} [search] */
export function exchangesPage(lifetime, tab, search) {
    const route = tab || "exchanges";
    if (!Object.hasOwn(KINDS, route)) return () => empty("Page not found");
    const title = TABS[route].toLowerCase();
    /** @type {PagedList<Item>} A binding is deleted by its arguments, so their numbers must stay exact. */
    const list = new PagedList(lifetime, `/${route}`, { search, usage: route === "exchanges" || null },
        { parse: parseExact, sorts: SORTS, toggles: route === "exchanges" ? ["builtIn"] : [] });
    const refresh = () => list.poll.refresh();
    return () => {
        const permission = route === "vhosts" ? needs(clusterOperations(), "Alter") : {};
        /** @param {Item} item */
        const actions = item => [
            route === "exchanges" && !item.internal
                && button("Publish", () => publish(item), { "aria-label": `Publish to ${item.name}` }),
            !item.isBuiltIn && item.prefix !== "" && button("Delete", () => remove(route, item, refresh),
                { class: "danger", ...permission, "aria-label": `Delete ${labelOf(item)}` }),
        ];
        return [
            heading("Exchanges", [
                button("Publish message", () => publish({})),
                button(FORMS[route].title, () => declare(route, refresh), { class: "primary", ...permission }),
            ]),
            tabs("/exchanges", TABS, route),
            h("div.row", {},
                list.search(`Search ${title}`), route === "exchanges" && list.toggle("Show built-in", "builtIn")),
            h("div.stack", {}, list.view(
                items => list.table(items, JSON.stringify, [...KINDS[route].columns, ["Actions", actions, "number"]]),
                empty(`No ${title}`, KINDS[route].hint))),
        ];
    };
}
