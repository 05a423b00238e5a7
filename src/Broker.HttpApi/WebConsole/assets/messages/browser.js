/** @import { View } from "../core/dom.js" */
/** @import { Topic } from "../topics/topic.js" */
/** @import { Column } from "../ui/table.js" */
/** @import { Message } from "./record.js" */
import { h, redraw } from "../core/dom.js";
import { bytes, count, dateTime, plural } from "../core/format.js";
import { readForm, writeForm } from "../core/query.js";
import { input, numberInput, select, timeInput, valuesOf } from "../ui/forms.js";
import { sortedTable } from "../ui/sorting.js";
import { empty, failure, loading } from "../ui/states.js";
import { numeric } from "../ui/table.js";
import { badge, button, muted, needs } from "../ui/widgets.js";
import { preview, showMessage } from "./detail.js";
import { exportMessage, exportRecords } from "./export.js";
import { produce } from "./produce.js";
import { purge } from "./purge.js";
import { sizeOf } from "./record.js";
import { Search } from "./search.js";

const STARTS = { newest: "Newest", oldest: "Oldest", offset: "Offset", time: "Time", live: "Live tail" };
const FIELDS_HELP = "Conditions on the value's JSON fields, or on $key, with = != < <= > >= or ~ (contains)";
const CRITERIA = { start: "newest", offset: "", time: "", partition: "", filter: "", fields: "" };

/** @param {Message} message */
const keyOf = message => `${message.partition} ${message.offset}`;

function readCriteria() {
    const criteria = readForm(CRITERIA, ["time"]);
    const isComplete = Object.hasOwn(STARTS, criteria.start) && criteria[criteria.start] !== "";
    return isComplete ? criteria : { ...criteria, start: CRITERIA.start };
}

/** @param {Message[]} messages @param {Column<Message>[]} extraColumns @param {(message: Message) => void} open */
const messageTable = (messages, extraColumns, open) => sortedTable("records", messages, keyOf, [
    ["Time", each => dateTime(each.timestamp), "nowrap muted"],
    numeric("Partition", each => each.partition),
    numeric("Offset", each => each.offset),
    ["Key", each => preview(each.key), "mono clip key"],
    ["Value", each => h("button.cell", { title: "Open record", onclick: () => open(each) }, preview(each.value)),
        "mono clip value"],
    ...extraColumns,
    numeric("Headers", each => each.headers.length || null),
    ["Size", each => bytes(sizeOf(each)), "number muted", {}, sizeOf],
]);

/** @param {Search} search */
function placeholder({ state, error, isFiltered, criteria }) {
    if (error) return null;
    if (state === "reading" || state === "connecting") return loading();
    if (state === "live") return empty("Waiting for records", "New records appear here as they are committed.");
    if (state === "paused" && isFiltered) return empty("No matching records yet", "Continue to scan more records.");
    return isFiltered
        ? empty("No matching records", criteria.start !== "oldest" && "Start from Oldest to search the whole topic.")
        : empty("No records", "Nothing is stored at this position.");
}

/** @param {Search} search */
const progress = search => h("div.row", {},
    search.state === "live" && badge("Live", "good"),
    search.state === "connecting" && badge("Connecting", "warn"),
    muted(`${plural(search.messages.length, "record")} shown, ${count(search.scanned)} scanned`),
    search.state === "paused"
        ? button("Continue", () => search.resume())
        : search.state !== "done" && button("Pause", () => search.pause()));

/**
 * @param {AbortSignal} lifetime @param {string} name The topic.
 * @param {{ columns?: Column<Message>[], actions?: (message: Message, close: () => void) => View,
 *     canProduce?: boolean }} extras
 */
export function messageBrowser(lifetime, name, { columns = [], actions, canProduce = true } = {}) {
    const initial = readCriteria();
    let { start } = initial;
    let search = new Search(lifetime, name, initial);

    function restart(criteria = search.criteria) {
        search.pause();
        search = new Search(lifetime, name, criteria);
        writeForm(CRITERIA, ["time"], criteria);
    }

    /** @param {Event} event */
    function onsubmit(event) {
        event.preventDefault();
        restart(valuesOf(event));
    }

    /** @param {Event} event */
    function onchange(event) {
        const values = valuesOf(event);
        if (values.start === start) return;
        start = values.start;
        if (start === "offset" || start === "time") redraw();
        else restart(values);
    }

    const produced = () => search.criteria.start === "live" || restart();

    /** @param {Topic | undefined} topic @param {string} label @param {() => unknown} action */
    const purgeButton = (topic, label, action) => topic?.internal === false
        && button(label, action, { class: "danger", ...needs(topic.operations, "Delete") });

    /** @param {Topic | undefined} topic @param {Message} message */
    const open = (topic, message) => showMessage(message, close => [
        purgeButton(topic, "Purge up to here", () => {
            close();
            purge(name, restart, message);
        }),
        button("Export record", () => exportMessage(name, message)),
        actions?.(message, close),
    ]);

    return (/** @type {Topic | undefined} */ topic = undefined) => [
        h("form.toolbar", { onsubmit, onchange },
            select("Start from", "start", STARTS, initial.start),
            start === "offset" && numberInput("Offset", "offset", { required: true, value: initial.offset }),
            start === "time" && timeInput("time", initial.time),
            numberInput("Partition", "partition",
                { placeholder: "All", max: topic && topic.partitionCount - 1, value: initial.partition }),
            input("Filter", "filter",
                { type: "search", placeholder: "Text in key, value or headers", value: initial.filter }),
            input("Fields", "fields",
                { placeholder: "total > 100 and city = Oslo", title: FIELDS_HELP, value: initial.fields }),
            h("button", {}, "Search"),
            h("div.row.actions", {},
                button("Export", () => exportRecords(name, search)),
                purgeButton(topic, "Purge records", () => purge(name, restart)),
                canProduce && topic?.internal === false && button("Produce record", () => produce(topic, produced),
                    { class: "primary", ...needs(topic.operations, "Write") }))),
        failure(search.error),
        progress(search),
        search.messages.length > 0
            ? messageTable(search.messages, columns, message => open(topic, message))
            : placeholder(search),
    ];
}
