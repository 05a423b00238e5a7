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
const tableOf = text => Object.fromEntries(parsePairs(text).map(({ key, value }) => [key, typed(value.trim())]));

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
            select("Type", "type", { direct: "Direct", fanout: "Fanout", topic: "Topic", headers: "Headers" }),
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
