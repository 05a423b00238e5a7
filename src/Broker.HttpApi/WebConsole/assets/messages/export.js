/** @import { Message } from "./record.js" */
/** @import { Search } from "./search.js" */
import { get, path, withQuery } from "../core/api.js";
import { h, redraw } from "../core/dom.js";
import { parseExact } from "../core/exact.js";
import { bytes, count, plural } from "../core/format.js";
import { openForm } from "../ui/dialog.js";
import { numberInput, select } from "../ui/forms.js";
import { download, muted, toast } from "../ui/widgets.js";
import { createFilter } from "./filter.js";
import { DECODED, decode, encode } from "./record.js";

/** The browser holds the whole file in memory. */
const MAX_BYTES = 200_000_000;
const BATCH = 1000;
const SCOPES = { all: "All that match, from the oldest", shown: "Those shown" };

/** @param {Message[]} messages */
const jsonLines = messages => new Blob(messages.map(message => `${JSON.stringify(encode(message))}\n`));

/** @param {string} topic @param {Message} message */
export const exportMessage = (topic, message) =>
    download([jsonLines([message])], `${topic}-${message.partition}-${message.offset}.json`);

/**
 * @param {string} topic @param {Search} search Its partition and filter apply. @param {number} limit
 * @param {AbortSignal} signal @param {(scanned: number) => void} progress
 */
async function readAll(topic, { criteria, isFiltered }, limit, signal, progress) {
    const matches = createFilter(criteria.filter, criteria.fields);
    const file = { parts: /** @type {Blob[]} */ ([]), records: 0, isComplete: false };
    /** @type {import("../core/api.js").Query} */
    let position = { partition: criteria.partition, from: "earliest" };
    for (let size = 0, scanned = 0; !file.isComplete && file.records < limit && size < MAX_BYTES;) {
        const query = { ...position, ...isFiltered ? DECODED : {}, limit: BATCH };
        const page = await get(withQuery(path`/topics/${topic}/records`, query), signal, parseExact);
        if (page.records.length === 0 && page.unavailable.length > 0) {
            throw new Error(`Nothing was saved: ${plural(page.unavailable.length, "partition")} cannot be read now.`);
        }
        /** @type {Message[]} */
        const found = page.records.map(decode).filter(matches);
        const taken = found.slice(0, limit - file.records);
        const part = jsonLines(taken);
        file.parts.push(part);
        file.records += taken.length;
        file.isComplete = page.caughtUp && taken.length === found.length;
        size += part.size;
        position = { cursor: page.cursor };
        progress(scanned += page.records.length);
    }
    return file;
}

/** @param {Search} search */
function takeShown({ messages, error, skipped }) {
    if (error && messages.length === 0) throw error;
    return { parts: [jsonLines(messages)], records: messages.length, isComplete: !error && skipped.length === 0 };
}

/** @param {string} topic @param {Search} search */
export function exportRecords(topic, search, label = topic) {
    const open = new AbortController();
    let scanned = 0;
    const dialog = openForm({
        title: `Export ${label}`,
        fields: ({ scope }) => [
            h("p", {}, `Saves one JSON object per line, up to ${bytes(MAX_BYTES)}. Binary data is in base64.`),
            select("Records", "scope", SCOPES),
            scope !== "shown" && numberInput("Maximum records", "limit", { min: 1, value: 100_000, required: true }),
            scanned > 0 && muted(`${count(scanned)} scanned`),
        ],
        action: "Save file",
        submit: async ({ scope, limit }) => {
            const { parts, records, isComplete } = scope === "shown"
                ? takeShown(search)
                : await readAll(topic, search, Number(limit), open.signal, total => {
                    scanned = total;
                    redraw();
                }).catch(error => {
                    if (!open.signal.aborted) throw error;
                    return { parts: [], records: 0, isComplete: false };
                });
            if (open.signal.aborted) return;
            download(parts, `${topic}${isComplete ? "" : "-partial"}.jsonl`);
            const reason = scope === "shown" ? ", but some could not be read" : ", then stopped at the limit";
            toast(`Exported ${plural(records, "record")}${isComplete ? "" : reason}`);
        },
    });
    dialog.addEventListener("close", () => open.abort());
}
