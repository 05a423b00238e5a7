/** @import { Content } from "../core/dom.js" */
/** @import { Values } from "../ui/forms.js" */
import { send } from "../core/api.js";
import { h } from "../core/dom.js";
import { parseExact } from "../core/exact.js";
import { openForm } from "../ui/dialog.js";
import { input, option, parsePairs, select, textArea } from "../ui/forms.js";
import { muted, toast } from "../ui/widgets.js";

/** @typedef {{ title: string, fields: () => Content, body: (values: Values) => object }} Declaration */

/** @param {string} text */
function typed(text) {
    try {
        return parseExact(text);
    } catch {
        return text;
    }
}

/** @param {string} text */
export const tableOf = text =>
    Object.fromEntries(parsePairs(text).map(({ key, value }) => [key, typed(value.trim())]));

/** @param {string} label @param {string} name */
const inHost = (label, name) => h("div.pair", {},
    input(label, name, { required: true }), input("Virtual host", "virtualHost", { required: true, value: "/" }));

/** @param {string[]} names */
const flags = names => h("fieldset", {}, h("legend", {}, "Flags"), names.map(name => option(name)));

/** @param {string} placeholder */
const argumentsInput = placeholder => textArea("Arguments, one name=value per line", "arguments", { placeholder });

/** @param {Values} values */
const common = values => ({
    name: values.name.trim(), virtualHost: values.virtualHost, durable: !("Not durable" in values),
    autoDelete: "Auto-delete" in values, arguments: tableOf(values.arguments),
});

/** @type {Record<string, Declaration>} By route. */
export const FORMS = {
    exchanges: {
        title: "Create exchange",
        fields: () => [
            inHost("Name", "name"),
            select("Type", "type", {
                direct: "Direct", fanout: "Fanout", topic: "Topic", headers: "Headers",
                "x-delayed-message": "Delayed message", "x-consistent-hash": "Consistent hash",
            }),
            flags(["Not durable", "Auto-delete", "Internal"]),
            argumentsInput("alternate-exchange=unrouted"),
        ],
        body: values => ({ ...common(values), type: values.type, internal: "Internal" in values }),
    },
    bindings: {
        title: "Add binding",
        fields: () => [
            inHost("Source exchange", "source"),
            h("div.pair", {},
                input("Destination", "destination", { required: true }),
                select("Destination type", "destinationType",
                    { queue: "Queue", exchange: "Exchange", topic: "Kafka topic" })),
            input("Routing key", "routingKey"),
            argumentsInput("x-match=any"),
        ],
        body: values => ({ ...values, arguments: tableOf(values.arguments) }),
    },
    "declared-queues": {
        title: "Declare queue",
        fields: () => [
            inHost("Name", "name"),
            flags(["Not durable", "Auto-delete"]),
            argumentsInput("x-message-ttl=60000"),
            muted("A client that declares this queue must use the same flags and arguments."),
        ],
        body: common,
    },
    policies: {
        title: "Set policy",
        fields: () => [
            inHost("Name", "name"),
            input("Pattern", "pattern", { required: true, placeholder: "^orders\\." }),
            h("div.pair", {},
                select("Applies to", "applyTo", {
                    all: "Queues and exchanges", queues: "Queues", classic_queues: "Classic queues",
                    quorum_queues: "Quorum queues", exchanges: "Exchanges",
                }),
                input("Priority", "priority", { type: "number", value: "0" })),
            textArea("Settings, one name=value per line", "definition",
                { required: true, placeholder: "dead-letter-exchange=parked" }),
            option("Operator policy"),
        ],
        body: values => ({
            name: values.name.trim(), virtualHost: values.virtualHost, pattern: values.pattern, applyTo: values.applyTo,
            priority: Number(values.priority), definition: tableOf(values.definition),
            isOperator: "Operator policy" in values,
        }),
    },
    vhosts: {
        title: "Create virtual host",
        fields: () => input("Name", "name", { required: true }),
        body: values => ({ name: values.name.trim() }),
    },
};

/** @param {string} route @param {() => Promise<void>} refresh */
export const declare = (route, refresh) => openForm({
    title: FORMS[route].title,
    fields: FORMS[route].fields,
    action: "Save",
    submit: async values => {
        const { created } = await send("POST", `/${route}`, FORMS[route].body(values));
        toast(created ? "Created" : "It already exists");
        await refresh();
    },
});

/** A policy that discards messages is saved only at the second try. @type {typeof declare} */
export function setPolicy(route, refresh) {
    let reviewed = "";
    /** @type {string[]} */
    let discards = [];
    return openForm({
        title: FORMS[route].title,
        fields: () => [FORMS[route].fields(), discards.map(text => h("p.warn", {}, `This discards data in ${text}.`))]
            .flat(),
        action: () => discards.length > 0 ? "Save anyway" : "Save",
        submit: async values => {
            const policy = FORMS[route].body(values);
            if (JSON.stringify(values) !== reviewed) {
                ({ discards } = await send("POST", `/${route}?dryRun=true`, policy));
                reviewed = JSON.stringify(values);
                if (discards.length > 0) return "keep open";
            }
            const { queues, exchanges } = await send("POST", `/${route}`, policy);
            toast(`Saved. It affects ${queues} queue(s) and ${exchanges} exchange(s).`);
            return refresh();
        },
    });
}
