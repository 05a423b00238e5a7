/** @import { Content } from "../core/dom.js" */
/** @import { Message } from "../messages/record.js" */
/** @import { Column } from "../ui/table.js" */
/** @import { Queue } from "./queue.js" */
import { send } from "../core/api.js";
import { h } from "../core/dom.js";
import { count, plural } from "../core/format.js";
import { messageBrowser } from "../messages/browser.js";
import { preview } from "../messages/detail.js";
import { openForm } from "../ui/dialog.js";
import { input, numberInput, optionalNumber } from "../ui/forms.js";
import { empty } from "../ui/states.js";
import { link, toast } from "../ui/widgets.js";

/** @type {Column<Message>[]} */
const COLUMNS = [
    ["Origin", "broker-dlq-topic", "dead-letter.topic"],
    ["Reason", "broker-dlq-reason", "dead-letter.error"],
].map(([title, ...names]) =>
    [title, ({ headers }) => preview(headers.findLast(({ key }) => names.includes(key))?.value ?? null, 40), "nowrap"]);

/** @param {string} route */
export const redrive = route => openForm({
    title: "Redrive dead letters",
    fields: () => [
        h("p", {}, "Copies this queue's dead letters that were not redriven before. ",
            "Every group that reads the target topic receives them."),
        h("div.pair", {},
            input("Target topic", "topic", { placeholder: "The original topic" }),
            numberInput("Maximum records", "limit", { min: 1, placeholder: "All" })),
    ],
    action: "Redrive",
    submit: async ({ topic, limit }) => {
        const request = { targetTopic: topic.trim() || undefined, limit: optionalNumber(limit) };
        const { redriven, skipped } = await send("POST", `${route}/redrive`, request);
        toast(`${plural(redriven, "record")} redriven, ${count(skipped)} skipped`);
    },
});

/** @param {AbortSignal} lifetime @param {string} route */
export function deadLetters(lifetime, route) {
    /** @type {{ topic: string, view: () => Content } | undefined} */
    let browser;
    return (/** @type {Queue} */ { deadLetterTopic: topic, operations }) => {
        if (!operations.includes("DescribeConfigs")) return empty("Requires the DescribeConfigs permission");
        if (!topic) {
            return empty("No dead-letter topic",
                link(`${route}/configuration`, "Set errors.deadletterqueue.topic.name to keep failed records."));
        }
        if (browser?.topic !== topic) browser = { topic, view: messageBrowser(lifetime, topic, COLUMNS) };
        return browser.view();
    };
}
