/** @import { Values } from "../ui/forms.js" */
/** @import { Gap } from "./search.js" */
import { h, redraw } from "../core/dom.js";
import { count, plural } from "../core/format.js";
import { readForm, writeForm } from "../core/query.js";
import { input, select, valuesOf } from "../ui/forms.js";
import { empty, failure } from "../ui/states.js";
import { button, heading, meter, muted } from "../ui/widgets.js";
import { matchCard } from "./match.js";
import { TraceSearch } from "./search.js";

const FIELDS = {
    "": "Key or either id",
    "key": "Key",
    "message-id": "Message id",
    "correlation-id": "Correlation id",
    "routing-key": "Routing key",
    "header": "A header",
    "body": "Part of the body",
    "any": "Everything",
};

const RANGES = {
    "15m": "Last 15 minutes", "1h": "Last hour", "24h": "Last 24 hours", "7d": "Last 7 days", "custom": "Custom",
};

/** @type {Record<string, number>} */
const RANGE_MINUTES = { "15m": 15, "1h": 60, "24h": 1440, "7d": 10_080 };

const MAX_NAMES = 10;

const CRITERIA = { value: "", field: "", header: "", range: "1h", from: "", to: "", topics: "" };
const TIMES = ["from", "to"];

/** @param {Values} values */
const queryOf = values => ({
    value: values.value,
    field: values.field === "header" ? `header:${values.header}` : values.field,
    from: values.range === "custom" ? Date.parse(values.from) : Date.now() - RANGE_MINUTES[values.range] * 60_000,
    to: values.to ? Date.parse(values.to) + 999 : null,
    topics: values.topics,
});

/** @param {Gap[]} gaps */
function gapNotices(gaps) {
    const deleted = [...new Set(gaps.filter(gap => gap.cause === "deleted").map(gap => gap.topic))];
    const failed = gaps.filter(gap => gap.cause !== "deleted");
    const more = deleted.length > MAX_NAMES ? ` and ${count(deleted.length - MAX_NAMES)} more` : "";
    return [
        deleted.length > 0 && h("p.muted", { key: "deleted" },
            `Records of this range may have been deleted from ${deleted.slice(0, MAX_NAMES).join(", ")}${more}. `,
            "A queue deletes its finished jobs within about a minute."),
        failed.length > 0 && h("div.notice.warn", { key: "failed", role: "alert" }, h("div", {},
            h("strong", {}, `${plural(failed.length, "part")} of the range could not be searched`),
            failed.slice(0, MAX_NAMES).map(gap => h("p", {}, `${gap.topic}-${gap.partition}: ${gap.detail}`)))),
    ];
}

/** @param {Gap[]} unsearched */
const limitNotices = unsearched => [...new Set(unsearched.map(each => each.detail))].slice(0, MAX_NAMES).map(detail => {
    const topics = new Set(unsearched.filter(each => each.detail === detail).map(each => each.topic));
    return h("p.muted", { key: detail },
        `Not searched completely in ${[...topics].slice(0, MAX_NAMES).join(", ")}: ${detail}`);
});

/** @param {TraceSearch} search */
function results(search) {
    const { matches, isRunning, isComplete } = search;
    const status = isRunning ? "Searching" : isComplete ? "Finished" : search.isFull ? "Too many matches" : "Stopped";
    return h("div.stack", {},
        h("div.row", { role: "status" },
            h("strong", {}, status),
            muted(`${plural(search.records, "record")} scanned in ${count(search.partitionsDone)} of `
                + `${plural(search.partitions, "partition")}, ${count(matches.length)} found`),
            !isComplete && meter(search.partitionsDone / search.partitions, "Progress"),
            isRunning && button("Cancel", () => search.cancel()),
            !isRunning && !isComplete && !search.isFull && button("Continue", () => search.resume())),
        failure(search.error),
        gapNotices(search.gaps),
        limitNotices(search.unsearched),
        h("div.stack", { key: "matches" }, matches.map(match => matchCard(match, matches))),
        isComplete && matches.length === 0 && empty("No copy was found",
            "Only the chosen field and time range were searched. Open transactions, the finished messages of "
                + "transient queues, and topics that you may not read are not searched."));
}

/** @param {AbortSignal} lifetime */
export function tracePage(lifetime) {
    const initial = readForm(CRITERIA, TIMES);
    if (!Object.hasOwn(RANGES, initial.range)) initial.range = CRITERIA.range;
    let values = initial;
    let search = initial.value ? new TraceSearch(lifetime, queryOf(initial)) : undefined;

    /** @param {Event} event */
    function oninput(event) {
        values = valuesOf(event);
        redraw();
    }

    /** @param {Event} event */
    function onsubmit(event) {
        event.preventDefault();
        search?.cancel();
        search = new TraceSearch(lifetime, queryOf(valuesOf(event)));
        writeForm(CRITERIA, TIMES, valuesOf(event));
    }

    const time = { type: "datetime-local", step: 1 };
    return () => [
        heading("Find a message"),
        h("form.card.trace", { oninput, onsubmit },
            input("Value", "value",
                { type: "search", required: true, placeholder: "The exact text", value: initial.value }),
            select("Search in", "field", FIELDS, initial.field),
            values.field === "header" && input("Header name", "header", { required: true, value: initial.header }),
            select("Time range", "range", RANGES, initial.range),
            values.range === "custom" && input("From", "from", { ...time, required: true, value: initial.from }),
            values.range === "custom" && input("To", "to", { ...time, value: initial.to }),
            input("Topics", "topics", { placeholder: "All", value: initial.topics }),
            h("button.primary", {}, "Search")),
        search ? results(search) : empty("Where is my message?",
            "A search shows each stored copy, the groups that have passed it, and its state in each queue."),
    ];
}
