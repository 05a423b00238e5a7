/** @import { Content, View } from "../core/dom.js" */
/** @import { Topic } from "../topics/topic.js" */
/** @import { Column } from "../ui/table.js" */
/** @import { Message } from "./record.js" */
import { h, redraw } from "../core/dom.js";
import { bytes, count, dateTime, plural } from "../core/format.js";
import { readForm, readQuery, writeForm, writeQuery } from "../core/query.js";
import { input, numberInput, readValues, select, timeInput, valuesOf } from "../ui/forms.js";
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
const MAX_LISTED = 10;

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
function placeholder({ state, error, isFiltered, skipped, olderPage }) {
    if (error) return null;
    if (state === "reading" || state === "connecting") return loading();
    if (state === "live") return empty("Waiting for records", "New records appear here as they are committed.");
    if (state === "paused" && isFiltered) return empty("No matching records yet", "Continue to scan more records.");
    if (olderPage) return empty("No matching records on this page", "Older pages may have some.");
    if (skipped.length > 0) return empty("No records in the other partitions");
    return isFiltered
        ? empty("No matching records")
        : empty("No records", "Nothing is stored at this position.");
}

/** @param {number[]} partitions */
function missingText(partitions) {
    const more = partitions.length > MAX_LISTED ? ` and ${count(partitions.length - MAX_LISTED)} more` : "";
    const listed = partitions.slice(0, MAX_LISTED).join(", ");
    return `This list is incomplete: partition ${listed}${more} cannot be read now.`;
}

/** @param {Search} search @param {Content} pager */
const progress = (search, pager) => h("div.row", {},
    search.state === "live" && badge("Live", "good"),
    search.state === "connecting" && badge("Connecting", "warn"),
    muted(`${plural(search.messages.length, "record")} shown, ${count(search.scanned)} scanned`),
    search.state === "paused"
        ? button("Continue", () => search.resume())
        : search.state !== "done" && button("Pause", () => search.pause()),
    pager);

/**
 * @param {AbortSignal} lifetime @param {string} name The topic.
 * @param {{ columns?: Column<Message>[], actions?: (message: Message, close: () => void) => View,
 *     deadLettersOf?: string }} extras The last names the queue whose dead letters the topic has.
 */
export function messageBrowser(lifetime, name, { columns = [], actions, deadLettersOf } = {}) {
    const initial = readCriteria();
    let { start } = initial;
    let search = new Search(lifetime, name, initial);

    /** @type {string[]} From Newest: each older page, up to the current one. */
    let pages = [];
    /** @type {Topic | undefined} */
    let described;
    /** @type {?string} */
    let notice = null;

    /** @param {string[]} older */
    function restart(criteria = search.criteria, older = []) {
        search.pause();
        [pages, notice] = [older, null];
        search = new Search(lifetime, name, criteria, pages.at(-1), older.length > 0 ? search.skipped : []);
        writeForm(CRITERIA, ["time"], criteria);
    }

    /** Adds new records to a finished search. False if it is still reading, or has failed to read them. */
    async function reload() {
        const shown = search;
        if (shown.state !== "done" || pages.length > 0) return shown.state !== "reading" && !shown.error;
        if (!shown.isNewestFirst) {
            if (!shown.isFull) await shown.resume();
            return !shown.error;
        }
        const next = new Search(lifetime, name, shown.criteria);
        await next.started;
        if (search === shown && !next.error) search = next;
        return !next.error;
    }

    /** Opens the record that a link names. @param {Search} linked */
    async function openLinked(linked) {
        await linked.started;
        if (lifetime.aborted) return;
        writeQuery({ open: null });
        const [first] = linked.messages;
        if (`${first?.offset}` === initial.offset) open(first);
        else if (!linked.error) notice = `The record at offset ${initial.offset} no longer exists.`;
    }

    const pager = () => [
        pages.length > 0 && button("Newer", () => restart(search.criteria, pages.slice(0, -1))),
        search.state === "done" && search.olderPage !== ""
            && button("Older", () => restart(search.criteria, [...pages, search.olderPage])),
    ];

    /** An export uses the filters that the form shows, also if they were not searched for. @param {Event} event */
    function exportAll({ target }) {
        const values = readValues(/** @type {HTMLFormElement} */ (/** @type {HTMLButtonElement} */ (target).form));
        const { criteria } = search;
        const { partition, filter, fields } = values;
        if (partition !== criteria.partition || filter !== criteria.filter || fields !== criteria.fields) {
            restart({ ...criteria, partition, filter, fields });
        }
        exportRecords(name, search, deadLettersOf && `the dead letters of ${deadLettersOf}`);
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

    /** @param {Message} message */
    const open = message => showMessage(message, close => [
        purgeButton(described, "Purge up to here", () => {
            close();
            purge(name, deadLettersOf, restart, message);
        }),
        button("Export record", () => exportMessage(name, message)),
        actions?.(message, close),
    ]);

    /** @param {Topic | undefined} topic */
    const content = topic => [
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
                h("button", { type: "button", onclick: exportAll }, "Export"),
                purgeButton(topic, "Purge records", () => purge(name, deadLettersOf, restart)),
                !deadLettersOf && topic?.internal === false && button("Produce record", () => produce(topic, produced),
                    { class: "primary", ...needs(topic.operations, "Write") }))),
        failure(search.error ?? notice),
        search.skipped.length > 0 && failure(missingText(search.skipped), button("Retry", () => restart())),
        progress(search, pager()),
        search.messages.length > 0
            ? messageTable(search.messages, columns, open)
            : placeholder(search),
    ];

    if (readQuery("open")) openLinked(search);
    return {
        view: (/** @type {Topic | undefined} */ topic) => content(described = topic),
        messages: () => search.messages,
        reload,
    };
}
