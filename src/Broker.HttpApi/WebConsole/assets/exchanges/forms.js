/** @import { Content } from "../core/dom.js" */
/** @import { Values } from "../ui/forms.js" */
/** @import { ProposedChange } from "../ui/review.js" */
import { send } from "../core/api.js";
import { h } from "../core/dom.js";
import { parseExact } from "../core/exact.js";
import { confirmChange } from "../ui/confirm.js";
import { EXACT, input, option, parsePairs, select, textArea } from "../ui/forms.js";
import { review } from "../ui/review.js";
import { muted, toast } from "../ui/widgets.js";

/**
 * @typedef {{ title: string, fields: () => Content, body: (values: Values) => object,
 *     change: (body: any) => Omit<ProposedChange, "action"> }} Declaration
 */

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
    name: values.name, virtualHost: values.virtualHost, durable: !("Not durable" in values),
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
        change: exchangeDefinition => ({ kind: "exchange", exchangeDefinition }),
    },
    bindings: {
        title: "Add binding",
        fields: () => [
            inHost("Source exchange", "source"),
            h("div.pair", {},
                input("Destination", "destination", { required: true }),
                select("Destination type", "destinationType",
                    { queue: "Queue", exchange: "Exchange", topic: "Kafka topic" })),
            input("Routing key", "routingKey", EXACT),
            argumentsInput("x-match=any"),
        ],
        body: values => ({ ...values, arguments: tableOf(values.arguments) }),
        change: bindingDefinition => ({ kind: "binding", bindingDefinition }),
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
        change: queueDefinition => ({ kind: "declared-queue", queueDefinition }),
    },
    policies: {
        title: "Set policy",
        fields: () => [
            inHost("Name", "name"),
            input("Pattern", "pattern", { ...EXACT, required: true, placeholder: "^orders\\." }),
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
            name: values.name, virtualHost: values.virtualHost, pattern: values.pattern, applyTo: values.applyTo,
            priority: Number(values.priority), definition: tableOf(values.definition),
            isOperator: "Operator policy" in values,
        }),
        change: policy => ({ kind: policy.isOperator ? "operator-policy" : "policy", policyDefinition: policy }),
    },
    vhosts: {
        title: "Create virtual host",
        fields: () => input("Name", "name", { required: true }),
        body: values => ({ name: values.name }),
        change: ({ name }) => ({ kind: "vhost", name }),
    },
};

/** @param {string} route @param {() => Promise<void>} refresh */
export function declare(route, refresh) {
    const { title, fields, body, change } = FORMS[route];
    confirmChange({
        title,
        fields,
        action: "Save",
        dryRun: (values, signal) => review(signal, { action: "create", ...change(body(values)) }),
        submit: async values => {
            const result = await send("POST", `/${route}`, body(values));
            toast(route === "policies"
                ? `Saved. It affects ${result.queues} queue(s) and ${result.exchanges} exchange(s).`
                : result.created ? "Created" : "It already exists");
            await refresh();
        },
    });
}
