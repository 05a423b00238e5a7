/** @import { Message } from "../messages/record.js" */
/** @import { Topic } from "../topics/topic.js" */
/** @import { Values } from "../ui/forms.js" */
/** @import { Column } from "../ui/table.js" */
/** @import { Queue } from "./queue.js" */
import { get, path, send, withQuery } from "../core/api.js";
import { h } from "../core/dom.js";
import { count, plural } from "../core/format.js";
import { Poll } from "../core/poll.js";
import { messageBrowser } from "../messages/browser.js";
import { preview } from "../messages/detail.js";
import { confirmChange } from "../ui/confirm.js";
import { input, numberInput, option, optionalNumber } from "../ui/forms.js";
import { empty } from "../ui/states.js";
import { badge, button, link, muted, needs, toast } from "../ui/widgets.js";
import { nameOf } from "./names.js";

const FINISHED = "was already redriven or handled";

/** @type {Column<Message>[]} */
const COLUMNS = [
    ["Origin", "broker-dlq-topic", "dead-letter.topic"],
    ["Reason", "broker-dlq-reason", "dead-letter.error"],
    ["Error", "broker-dlq-error"],
].map(([title, ...names]) =>
    [title, ({ headers }) => preview(headers.findLast(({ key }) => names.includes(key))?.value ?? null, 40), "nowrap"]);

/** @param {Queue} queue @param {object} request @param {AbortSignal} [signal] For a dry run. */
const post = ({ id }, request, signal) =>
    send("POST", path`/queues/${id}/redrive`, { ...request, dryRun: signal !== undefined }, signal);

/** @param {Queue} queue @param {() => unknown} changed */
export function redrive(queue, changed) {
    /** @param {Values} values */
    const requestOf = ({ topic, limit }) => ({ targetTopic: topic || undefined, limit: optionalNumber(limit) });
    confirmChange({
        title: `Redrive the dead letters of ${nameOf(queue)}`,
        fields: () => [
            h("p", {}, "Copies this queue's waiting dead letters. ",
                "Every group that reads the target topic receives them."),
            h("div.pair", {},
                input("Target topic", "topic", { placeholder: "The original topic" }),
                numberInput("Maximum records", "limit", { min: 1, placeholder: "All" })),
        ],
        action: "Redrive",
        dryRun: async (values, signal) => {
            const { redriven, skipped } = await post(queue, requestOf(values), signal);
            const text = `It would copy ${plural(redriven, "record")}, and skip ${count(skipped)}.`;
            return { view: () => h("p", {}, text) };
        },
        submit: async values => {
            const { redriven, skipped } = await post(queue, requestOf(values));
            toast(`${plural(redriven, "record")} redriven, ${count(skipped)} skipped`);
            changed();
        },
    });
}

/** @param {Queue} queue @param {string} deadLetterTopic @param {Message} message @param {() => unknown} changed */
function redriveOne(queue, deadLetterTopic, { partition, offset }, changed) {
    /** @param {Values} values */
    const requestOf = ({ topic, again }) =>
        ({ deadLetterTopic, partition, offset, targetTopic: topic || undefined, onlyIfWaiting: !again });
    confirmChange({
        title: `Redrive one dead letter of ${nameOf(queue)}`,
        fields: () => [
            h("p", {}, `Copies the dead letter at offset ${offset} of partition ${partition}. `,
                "Every group that reads the target topic receives it."),
            !deadLetterTopic.endsWith(".dlq")
                && h("p.warn", {}, "The dead letter is not marked: redriving all dead letters can copy it again."),
            input("Target topic", "topic", { placeholder: "The original topic" }),
            option("again", "Copy it even if it is finished"),
        ],
        action: "Redrive",
        dryRun: async (values, signal) =>
            (await post(queue, requestOf(values), signal)).redriven ? {} : { refusal: `It ${FINISHED}.` },
        submit: async values => {
            toast((await post(queue, requestOf(values))).redriven ? "1 record redriven" : `Not copied: it ${FINISHED}`);
            changed();
        },
    });
}

/** @param {{ partition: number, offset: number }} record */
const positionOf = ({ partition, offset }) => `${partition}:${offset}`;

/**
 * Which of the shown records the queue still counts as dead letters.
 * @param {AbortSignal} lifetime @param {string} id @param {() => Message[]} shown
 */
function letterStates(lifetime, id, shown) {
    const poll = new Poll(lifetime, 1000, async signal => {
        const positions = shown().map(positionOf);
        const route = withQuery(path`/queues/${id}/dead-letters/waiting`, { offsets: positions.join() });
        const waiting = positions.length > 0 ? (await get(route, signal)).waiting.map(positionOf) : [];
        return new Map(positions.map(position => [position, waiting.includes(position)]));
    });
    /** @type {Column<Message>} */
    const column = ["State", message => {
        const isWaiting = poll.error ? undefined : poll.data?.get(positionOf(message));
        return isWaiting === undefined ? muted("–") : isWaiting ? badge("Waiting", "bad") : badge("Finished", "good");
    }];
    return { column, refresh: () => poll.refresh() };
}

/** @param {AbortSignal} lifetime @param {Queue} queue @param {string} topic @param {() => unknown} changed */
function openBrowser(lifetime, queue, topic, changed) {
    /** @type {Poll<Topic>} */
    const poll = new Poll(lifetime, 10_000, signal => get(path`/topics/${topic}`, signal));
    /** @type {ReturnType<typeof messageBrowser> | undefined} */
    let browser = undefined;
    const states = letterStates(lifetime, queue.id, () => browser?.messages() ?? []);
    const { view, reload } = browser = messageBrowser(lifetime, topic, {
        columns: [...COLUMNS, states.column],
        // Any other topic may have further records, so its dialogs name the topic.
        deadLettersOf: topic === `${queue.id}.dlq` ? nameOf(queue) : undefined,
        actions: (message, close) => button("Redrive this record", () => {
            close();
            redriveOne(queue, topic, message, changed);
        }, needs(queue.operations, "Read")),
    });

    // The records are read again only if the offsets of the topic have moved.
    let known = "";
    new Poll(lifetime, 2000, async signal => {
        const offsets = await get(path`/topics/${topic}/partitions?limit=1000`, signal, text => text);
        if (offsets !== known && await reload()) known = offsets;
    });
    return { topic, view: () => view(poll.data), refresh: states.refresh };
}

/** @param {AbortSignal} lifetime @param {() => unknown} changed */
export function deadLetters(lifetime, changed) {
    /** @type {ReturnType<typeof openBrowser> | undefined} */
    let browser;
    let closed = new AbortController();

    /** @param {Queue} queue */
    function view(queue) {
        const { id, deadLetterTopic: topic, operations } = queue;
        if (!operations.includes("DescribeConfigs")) return empty("Requires the DescribeConfigs permission");
        if (!topic) {
            return empty("No dead-letter topic", link(path`/queues/${id}/configuration`,
                "Set errors.deadletterqueue.topic.name to keep failed records."));
        }
        if (browser?.topic !== topic) {
            closed.abort();
            closed = new AbortController();
            browser = openBrowser(AbortSignal.any([lifetime, closed.signal]), queue, topic, changed);
        }
        return browser.view();
    }

    return { view, refresh: () => browser?.refresh() };
}
