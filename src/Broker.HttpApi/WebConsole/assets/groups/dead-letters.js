/** @import { Content } from "../core/dom.js" */
/** @import { Message } from "../messages/record.js" */
/** @import { Topic } from "../topics/topic.js" */
/** @import { Column } from "../ui/table.js" */
/** @import { Queue } from "./queue.js" */
import { get, path, send } from "../core/api.js";
import { h } from "../core/dom.js";
import { count, plural } from "../core/format.js";
import { Poll } from "../core/poll.js";
import { messageBrowser } from "../messages/browser.js";
import { preview } from "../messages/detail.js";
import { openForm } from "../ui/dialog.js";
import { input, numberInput, optionalNumber } from "../ui/forms.js";
import { empty } from "../ui/states.js";
import { button, link, needs, toast } from "../ui/widgets.js";

/** @type {Column<Message>[]} */
const COLUMNS = [
    ["Origin", "broker-dlq-topic", "dead-letter.topic"],
    ["Reason", "broker-dlq-reason", "dead-letter.error"],
    ["Error", "broker-dlq-error"],
].map(([title, ...names]) =>
    [title, ({ headers }) => preview(headers.findLast(({ key }) => names.includes(key))?.value ?? null, 40), "nowrap"]);

/** @param {string} route */
export const redrive = route => openForm({
    title: "Redrive dead letters",
    fields: () => [
        h("p", {}, "Copies this queue's waiting dead letters. ",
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

/** @param {string} route @param {string} deadLetterTopic @param {Message} message */
const redriveOne = (route, deadLetterTopic, { partition, offset }) => openForm({
    title: "Redrive one dead letter",
    fields: () => [
        h("p", {}, `Copies the record at offset ${offset} of ${deadLetterTopic}-${partition}. `,
            "Every group that reads the target topic receives it."),
        !deadLetterTopic.endsWith(".dlq")
            && h("p.warn", {}, "The dead letter is not marked: redriving all dead letters can copy it again."),
        input("Target topic", "topic", { placeholder: "The original topic" }),
        h("label.check", {}, h("input", { type: "checkbox", name: "again" }), "Copy it even if it is finished"),
    ],
    action: "Redrive",
    submit: async ({ topic, again }) => {
        const targetTopic = topic.trim() || undefined;
        const request = { deadLetterTopic, partition, offset, targetTopic, onlyIfWaiting: !again };
        const { redriven } = await send("POST", `${route}/redrive`, request);
        toast(redriven ? "1 record redriven" : "Not copied: it was already redriven or handled");
    },
});

/** @param {AbortSignal} lifetime @param {string} route @param {string} topic @param {string[]} operations */
function openBrowser(lifetime, route, topic, operations) {
    /** @type {Poll<Topic>} */
    const poll = new Poll(lifetime, 10_000, signal => get(path`/topics/${topic}`, signal));
    const view = messageBrowser(lifetime, topic, {
        columns: COLUMNS,
        canProduce: false,
        actions: (message, close) => button("Redrive this record", () => {
            close();
            redriveOne(route, topic, message);
        }, needs(operations, "Read")),
    });
    return () => view(poll.data);
}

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
        if (browser?.topic !== topic) browser = { topic, view: openBrowser(lifetime, route, topic, operations) };
        return browser.view();
    };
}
