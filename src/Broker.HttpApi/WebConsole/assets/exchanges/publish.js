/** @import { Values } from "../ui/forms.js" */
import { path, sendOrTry } from "../core/api.js";
import { h } from "../core/dom.js";
import { plural } from "../core/format.js";
import { confirmChange } from "../ui/confirm.js";
import { EXACT, input, textArea } from "../ui/forms.js";
import { LocalPages } from "../ui/paging.js";
import { table } from "../ui/table.js";
import { badge, link, muted, toast } from "../ui/widgets.js";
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

/** @param {Route} route @param {LocalPages} pages */
function routeView({ destinations, count }, pages) {
    const hidden = count - destinations.length;
    return h("div.stack", { key: "route", role: "status" },
        count === 0
            ? h("p.warn", {}, "The message has no destination, so it would be dropped.")
            : h("strong", {}, `It would go to ${plural(count, "destination")}.`),
        destinations.length > 0 && pages.view(destinations, page => table(page, each => page.indexOf(each), [
            ["Destination", each => [badge(each.type), " ", each.name], "name"],
            ["Stored in", storage, "name"],
        ])),
        hidden > 0 && muted(`You may not describe ${hidden} of them.`));
}

/** @param {Values} values @param {AbortSignal} [signal] @returns {Promise<Route>} */
const post = (values, signal) => sendOrTry("POST", "/exchanges/publish", messageOf(values), signal);

/** @param {{ name?: string, virtualHost?: string }} exchange */
export function publish({ name = "", virtualHost = "/" }) {
    const pages = new LocalPages();
    confirmChange({
        title: "Publish a message",
        fields: () => [
            h("div.pair", {},
                input("Exchange", "exchange", { value: name, placeholder: "The default exchange" }),
                input("Virtual host", "virtualHost", { required: true, value: virtualHost })),
            h("div.pair", {}, input("Routing key", "routingKey", EXACT), input("Content type", "contentType")),
            h("div.pair", {},
                input("Message id", "messageId", EXACT), input("Correlation id", "correlationId", EXACT)),
            textArea("Headers, one name=value per line", "headers", { rows: 2 }),
            textArea("Body", "body"),
        ],
        action: "Publish",
        dryRun: async (values, signal) => {
            const route = await post(values, signal);
            return { view: () => routeView(route, pages) };
        },
        submit: async values => {
            const { count } = await post(values);
            toast(count > 0 ? `Published to ${plural(count, "destination")}` : "Dropped: it had no destination");
        },
    });
}
