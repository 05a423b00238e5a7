/** @import { Content } from "../core/dom.js" */
/** @import { Values } from "../ui/forms.js" */
/** @import { Change } from "../ui/review.js" */
import { send, statusOf } from "../core/api.js";
import { h } from "../core/dom.js";
import { parseExact } from "../core/exact.js";
import { openForm } from "../ui/dialog.js";
import { input, option, parsePairs, select, textArea } from "../ui/forms.js";
import { linesOf, reviewLines, reviewOf } from "../ui/review.js";
import { muted, toast } from "../ui/widgets.js";

/**
 * @typedef {{ title: string, fields: () => Content, body: (values: Values) => object,
 *     change?: (body: any) => Omit<Change, "action"> }} Declaration
 */

const WARNING_MS = 20_000;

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
            input("Routing key", "routingKey"),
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
        change: policy => ({ kind: policy.isOperator ? "operator-policy" : "policy", policyDefinition: policy }),
    },
    vhosts: {
        title: "Create virtual host",
        fields: () => input("Name", "name", { required: true }),
        body: values => ({ name: values.name.trim() }),
    },
};

/**
 * A change that discards messages is saved only at the second try, after the broker's dry run has been shown.
 * @param {string} route @param {() => Promise<void>} refresh
 */
export function declare(route, refresh) {
    const { title, fields, body, change } = FORMS[route];
    let reviewed = "";
    /** @type {string[]} */
    let lines = [];
    let discards = false;
    const isReviewed = (/** @type {Values} */ values) => JSON.stringify(values) === reviewed;
    return openForm({
        title,
        fields: values => [fields(), isReviewed(values) && reviewLines(lines)].flat(),
        action: values => isReviewed(values) && discards ? "Save anyway" : "Save",
        submit: async values => {
            const definition = body(values);
            if (change && !(isReviewed(values) && discards)) {
                const review = await reviewOf({ action: "create", ...change(definition) }).catch(ignoreMistake);
                [reviewed, lines] = [JSON.stringify(values), review ? linesOf(review) : []];
                discards = review !== null && !review.refusal && review.discards.length > 0;
                if (discards || review?.refusal) return "keep open";
            }
            const result = await send("POST", `/${route}`, definition);
            toast(route === "policies"
                ? `Saved. It affects ${result.queues} queue(s) and ${result.exchanges} exchange(s).`
                : result.created ? "Created" : "It already exists");
            if (lines.length > 0 && !discards) toast(`Warning: ${lines.join("; ")}`, "lasting", WARNING_MS);
            return refresh();
        },
    });
}

/** The request itself reports an invalid definition or a missing permission. @param {unknown} error */
function ignoreMistake(error) {
    if ([400, 403, 404].some(status => status === statusOf(error))) return null;
    throw error;
}
