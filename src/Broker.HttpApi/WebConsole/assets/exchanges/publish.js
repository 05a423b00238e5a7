/** @import { Values } from "../ui/forms.js" */
import { path, send, withQuery } from "../core/api.js";
import { h } from "../core/dom.js";
import { plural } from "../core/format.js";
import { openForm } from "../ui/dialog.js";
import { input, textArea } from "../ui/forms.js";
import { LocalPages } from "../ui/paging.js";
import { table } from "../ui/table.js";
import { badge, link, muted } from "../ui/widgets.js";
import { tableOf } from "./forms.js";

/**
 * @typedef {{ name: string, type: string, topic: ?string }} Destination
 * @typedef {{ destinations: Destination[], count: number }} Route
 */

/** @param {Values} values */
const messageOf = ({ headers, contentType, messageId, correlationId, ...rest }) => ({
    ...rest, headers: tableOf(headers), contentType: contentType || null, messageId: messageId || null,
    correlationId: correlationId || null,
});

/** @param {Destination} destination */
const storage = ({ type, topic }) =>
    topic ? link(type === "topic" ? path`/topics/${topic}` : path`/queues/${topic}`, topic) : muted("Memory");

/** @param {Route} route @param {boolean} isPublished @param {LocalPages} pages */
function routeView({ destinations, count }, isPublished, pages) {
    const hidden = count - destinations.length;
    return h("div.stack", { key: "route", role: "status" },
        count === 0
            ? h("p.warn", {}, `The message has no destination, so it ${isPublished ? "was" : "would be"} dropped.`)
            : h("strong", {}, `${isPublished ? "Published" : "It would go"} to ${plural(count, "destination")}.`),
        destinations.length > 0 && pages.view(destinations, page => table(page, each => page.indexOf(each), [
            ["Destination", each => [badge(each.type), " ", each.name], "name"],
            ["Stored in", storage, "name"],
        ])),
        hidden > 0 && muted(`You may not describe ${hidden} of them.`));
}

/**
 * Publishes a message only after the broker has shown where it goes.
 * @param {{ name?: string, virtualHost?: string }} exchange
 */
export function publish({ name = "", virtualHost = "/" }) {
    /** @type {?{ input: string, route: Route, isPublished: boolean }} */
    let last = null;
    const pages = new LocalPages();

    /** @param {Values} values */
    const resultOf = values => last?.input === JSON.stringify(values) ? last : null;

    openForm({
        title: "Publish a message",
        fields: values => {
            const result = resultOf(values);
            return [
                h("div.pair", {},
                    input("Exchange", "exchange", { value: name, placeholder: "The default exchange" }),
                    input("Virtual host", "virtualHost", { required: true, value: virtualHost })),
                h("div.pair", {}, input("Routing key", "routingKey"), input("Content type", "contentType")),
                h("div.pair", {}, input("Message id", "messageId"), input("Correlation id", "correlationId")),
                textArea("Headers, one name=value per line", "headers", { rows: 2 }),
                textArea("Body", "body"),
                result && routeView(result.route, result.isPublished, pages),
            ];
        },
        action: values => resultOf(values)?.isPublished === false ? "Publish" : "Show route",
        submit: async values => {
            const isPublished = resultOf(values)?.isPublished === false;
            last = null;
            const url = withQuery("/exchanges/publish", { dryRun: !isPublished });
            const route = await send("POST", url, messageOf(values));
            last = { input: JSON.stringify(values), route, isPublished };
            return "keep open";
        },
    });
}
