/** @import { ApiRecord, Message } from "../messages/record.js" */
/** @import { Column } from "../ui/table.js" */
/** @import { Queue } from "./queue.js" */
import { get, path, withQuery } from "../core/api.js";
import { h } from "../core/dom.js";
import { parseExact } from "../core/exact.js";
import { dateTime, duration } from "../core/format.js";
import { Poll } from "../core/poll.js";
import { readQuery } from "../core/query.js";
import { preview, showMessage } from "../messages/detail.js";
import { exportMessage } from "../messages/export.js";
import { DECODED, decode } from "../messages/record.js";
import { select, valuesOf } from "../ui/forms.js";
import { PAGE_SIZE, pageButtons } from "../ui/paging.js";
import { sortedTable } from "../ui/sorting.js";
import { empty, failure, loaded } from "../ui/states.js";
import { numeric } from "../ui/table.js";
import { badge, button, muted } from "../ui/widgets.js";

/** @typedef {Message & { deliveryCount: number, delayedUntil: ?number, isLocked: boolean }} Job */

const MAX_SEARCHED_PAGES = 20;

/** @param {Job} job @param {string} name */
const headerOf = ({ headers }, name) => headers.findLast(({ key }) => key === name)?.value ?? null;

/** @param {Job} job */
function stateOf({ isLocked, delayedUntil }) {
    if (isLocked) return badge("In flight", "good");
    if (delayedUntil === null) return badge("Waiting");
    const text = `Due in ${duration(Math.max(0, delayedUntil - Date.now()))}`;
    return h("span", { title: dateTime(delayedUntil) }, badge(text, "warn"));
}

/** @param {string} title @param {string} name @returns {Column<Job>} */
const headerColumn = (title, name) =>
    [title, job => headerOf(job, name) ? preview(headerOf(job, name), 16) : muted("–"), "nowrap"];

/** @param {Job[]} jobs @param {(job: Job) => void} open */
const jobTable = (jobs, open) => sortedTable("jobs", jobs, job => `${job.partition} ${job.offset}`, [
    ["Value", job => h("button.cell", { title: "Open record", onclick: () => open(job) }, preview(job.value)),
        "mono clip value"],
    ["State", stateOf],
    ["Key", job => preview(job.key), "mono clip key"],
    headerColumn("Group id", "broker-group-id"),
    headerColumn("Priority", "broker-priority"),
    numeric("Deliveries", job => job.deliveryCount),
    numeric("Partition", job => job.partition),
    numeric("Offset", job => job.offset),
    ["Time", job => dateTime(job.timestamp), "nowrap muted"],
]);

/** @param {ApiRecord} record @returns {Job} */
const jobOf = record => ({
    ...decode(record),
    deliveryCount: record.deliveryCount,
    delayedUntil: record.delayedUntil,
    isLocked: record.isLocked,
});

/** @param {AbortSignal} lifetime @param {string} id @param {string} topic */
function openPages(lifetime, id, topic) {
    /** @type {string[]} The cursor of each page after the first, up to the current one. */
    let cursors = [];
    /** The offset of the job to open, from a link. */
    let wanted = readQuery("offset");
    /** @type {?string} */
    let notice = null;

    /** @param {Job} job */
    const open = job => showMessage(job, () => button("Export record", () => exportMessage(topic, job)));

    /** @param {AbortSignal} signal @returns {Promise<{ page: number, jobs: Job[], next: ?string }>} */
    async function load(signal) {
        const page = cursors.length;
        const query = { topic, ...DECODED, limit: PAGE_SIZE, after: cursors.at(-1) };
        const { records, next } = await get(withQuery(path`/queues/${id}/jobs`, query), signal, parseExact);
        /** @type {Job[]} */
        const jobs = records.map(jobOf);
        if (wanted === null) return { page, jobs, next };

        const found = jobs.find(job => `${job.offset}` === wanted);
        if (!found && next && page + 1 < MAX_SEARCHED_PAGES) {
            cursors.push(next);
            return load(signal);
        }
        if (found) open(found);
        else notice = `The job at offset ${wanted} is ${next ? "on a later page, or " : ""}finished.`;
        wanted = null;
        return { page, jobs, next };
    }

    const poll = new Poll(lifetime, 5000, load);
    const view = () => loaded(poll, ({ page, jobs, next }) => [
        failure(notice),
        jobs.length > 0 ? jobTable(jobs, open)
            : next ? empty("No jobs on this page", "The next page may have some.")
            : empty(page > 0 ? "No more jobs" : "No jobs"),
        pageButtons(page, next !== null, `Page ${page + 1}`, target => {
            cursors = [...cursors.slice(0, page), ...next ? [next] : []].slice(0, target);
            poll.refresh();
        }),
    ]);
    return { view, refresh: () => poll.refresh() };
}

/** The unfinished jobs of a queue. @param {AbortSignal} lifetime @param {string} id */
export function jobList(lifetime, id) {
    /** @type {{ topic: string, closed: AbortController, pages: ReturnType<typeof openPages> } | undefined} */
    let shown;

    /** @param {string} topic */
    function show(topic) {
        shown?.closed.abort();
        const closed = new AbortController();
        shown = { topic, closed, pages: openPages(AbortSignal.any([lifetime, closed.signal]), id, topic) };
    }

    /** @param {Queue} queue */
    function view({ ownsTopic, declaredAs, partitions }) {
        const topics = [...new Set([...ownsTopic || declaredAs ? [id] : [], ...partitions.map(each => each.topic)])];
        if (topics.length === 0) return empty("Nothing consumed yet");
        if (!shown || !topics.includes(shown.topic)) show(topics[0]);
        return [
            h("form.toolbar", { onchange: (/** @type {Event} */ event) => show(valuesOf(event).topic) },
                topics.length > 1 && select("Topic", "topic", Object.fromEntries(topics.map(each => [each, each])),
                    shown?.topic),
                muted("Unfinished jobs, by partition and offset. Viewing them locks none and counts no delivery.")),
            shown?.pages.view(),
        ];
    }

    return { view, refresh: () => shown?.pages.refresh() };
}
