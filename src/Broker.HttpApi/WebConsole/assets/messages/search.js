/** @import { Query } from "../core/api.js" */
/** @import { Values } from "../ui/forms.js" */
/** @import { ApiRecord, Message } from "./record.js" */
import { events, get, path, statusOf, withQuery } from "../core/api.js";
import { redraw } from "../core/dom.js";
import { parseExact } from "../core/exact.js";
import { plural } from "../core/format.js";
import { sleep } from "../core/poll.js";
import { createFilter } from "./filter.js";
import { DECODED, decode, sizeOf } from "./record.js";

const PAGE_RECORDS = 100;
const SCAN_BATCH = 1000;
/** How many of the newest records a filter searches, over all partitions. */
const NEWEST_WINDOW = 10_000;
/** A forward scan pauses after this many records, however few of them match. */
const SCAN_LIMIT = 100_000;
const MAX_BYTES = 64 << 20;
const TAIL_REDRAW_MS = 250;

/** One query of the message browser. It holds one page of results, however much it scans. */
export class Search {
    /** @type {Message[]} */
    messages = [];
    /** @type {"reading" | "connecting" | "live" | "paused" | "done"} */
    state = "reading";
    /** @type {unknown} */
    error;
    scanned = 0;
    /** @type {number[]} The partitions that were unavailable at the start, and are left out. */
    skipped = [];
    /** @type {(message: Message) => boolean} */
    #matches = () => false;
    /** @type {Map<number, number>} From Newest: by partition, the offset before which records are not shown. */
    #earlier = new Map();
    /** @type {Message[]} Matches that were read beyond the current page. */
    #ahead = [];
    /** @type {Query} */
    #position = {};
    #running = new AbortController();
    #lifetime;
    #route;
    #before;

    /**
     * @param {AbortSignal} lifetime @param {string} topic @param {Values} criteria
     * @param {string} [before] From Newest: the older page of another search.
     * @param {number[]} [skipped] The partitions that this page lacks because that search has skipped them.
     */
    constructor(lifetime, topic, criteria, before, skipped = []) {
        this.#before = before;
        this.skipped = skipped;
        this.#lifetime = lifetime;
        this.#route = path`/topics/${topic}`;
        this.criteria = criteria;
        this.isFiltered = Boolean(criteria.filter || criteria.fields?.trim());
        /** Resolves once it has read its first page, or has stopped. */
        this.started = this.resume();
    }

    /** Identifies the page of earlier records. Empty if there are none. */
    get olderPage() {
        return [...this.#earlier].map(position => position.join(":")).join();
    }

    get isNewestFirst() {
        return ["newest", "live"].includes(this.criteria.start);
    }

    /** Whether resuming would turn the page. */
    get isFull() {
        return !this.isNewestFirst && this.messages.length >= PAGE_RECORDS;
    }

    pause() {
        this.#running.abort();
        this.state = "paused";
        redraw();
    }

    /** Continues where the search stopped. After a full page, that is the next page. */
    async resume() {
        this.#running = new AbortController();
        const signal = AbortSignal.any([this.#lifetime, this.#running.signal]);
        const isLive = this.criteria.start === "live";
        this.state = isLive ? "connecting" : "reading";
        this.error = undefined;
        redraw();
        try {
            this.#matches = createFilter(this.criteria.filter, this.criteria.fields);
            if (!this.#position.cursor) this.#position = { ...await this.#start(signal), skipUnavailable: true };
            await (isLive ? this.#tail(signal) : this.#read(signal));
        } catch (error) {
            if (signal.aborted) return;
            this.error = error;
            this.state = "paused";
        }
        redraw();
    }

    /** @param {AbortSignal} signal @returns {Promise<Query>} */
    async #start(signal) {
        const { start, partition, offset, time } = this.criteria;
        if (start === "time") return { partition, time: new Date(time).getTime() };
        if (start !== "newest") return { partition, from: { oldest: "earliest", live: "latest" }[start] ?? offset };

        const share = Math.ceil(NEWEST_WINDOW / (partition ? 1 : (await get(this.#route, signal)).partitionCount));
        return { partition, from: -(this.isFiltered ? share : Math.min(share, PAGE_RECORDS)) };
    }

    /** @param {AbortSignal} signal */
    async #read(signal) {
        const limit = this.isFiltered || this.isNewestFirst ? SCAN_BATCH : PAGE_RECORDS;
        if (this.isFull) this.messages = this.#ahead.splice(0, PAGE_RECORDS);
        const query = { ...DECODED, limit, before: this.#before };
        let caughtUp = false;
        for (const end = this.scanned + SCAN_LIMIT; !caughtUp && !this.isFull && this.scanned < end;) {
            const route = withQuery(`${this.#route}/records`, { ...this.#position, ...query });
            const batch = await get(route, signal, parseExact);
            this.#accept(batch);

            // Producers may write faster than a browser reads.
            caughtUp = batch.caughtUp || (this.isNewestFirst && this.scanned >= 2 * NEWEST_WINDOW);
            redraw();
        }
        this.state = caughtUp && this.#ahead.length === 0 ? "done" : "paused";
    }

    /** Reconnects at its cursor, so a failover skips and repeats nothing. @param {AbortSignal} signal */
    async #tail(signal) {
        const timer = setInterval(redraw, TAIL_REDRAW_MS);
        try {
            while (!signal.aborted) {
                await this.#stream(signal);
                if (!signal.aborted) this.state = "connecting";
                await sleep(1000);
            }
        } finally {
            clearInterval(timer);
        }
    }

    /** @param {AbortSignal} signal */
    async #stream(signal) {
        try {
            const route = withQuery(`${this.#route}/tail`, { ...this.#position, ...DECODED });
            for await (const batch of events(route, signal, parseExact)) {
                signal.throwIfAborted();
                this.state = "live";
                this.error = undefined;
                this.#accept(batch);
            }
        } catch (error) {
            const status = statusOf(error) ?? 0;
            // The token that opened the stream has expired. The next attempt has a renewed one, or fails.
            if (status === 401 && this.state === "live") return;
            if (signal.aborted || (status >= 400 && status < 500)) throw error;
            this.error = error;
        }
    }

    /**
     * @param {{ records: ApiRecord[], cursor: string, unavailable: number[], skipped?: number[],
     *     earlier?: { partition: number, offset: number }[] }} batch
     */
    #accept({ records, cursor, unavailable, skipped = [], earlier = [] }) {
        this.#position = { cursor };
        this.skipped = [...new Set([...this.skipped, ...skipped])];
        for (const { partition, offset } of earlier) this.#earlier.set(partition, offset);
        if (records.length === 0 && unavailable.length > 0) {
            throw new Error(`Records may be missing: ${plural(unavailable.length, "partition")} cannot be read now.`);
        }

        this.scanned += records.length;
        const found = records.map(decode).filter(this.#matches);
        if (!this.isNewestFirst) {
            this.messages.push(...found.splice(0, PAGE_RECORDS - this.messages.length));
            this.#ahead = found;
            return;
        }

        const isLive = this.criteria.start === "live";
        const unsorted = [...found.reverse(), ...this.messages];
        const all = isLive ? unsorted : merge(unsorted);
        let bytes = 0;
        this.messages = all.slice(0, PAGE_RECORDS)
            .filter((each, index) => !index || (bytes += sizeOf(each)) < MAX_BYTES);
        for (const { partition, offset } of isLive ? [] : all.slice(this.messages.length)) {
            this.#earlier.set(partition, Math.max(offset + 1, this.#earlier.get(partition) ?? 0));
        }
    }
}

/**
 * Producers choose timestamps, so they only order the records of different partitions. A page then ends at one offset
 * in each partition.
 * @param {Message[]} messages Those of each partition have descending offsets.
 */
function merge(messages) {
    /** @type {Map<number, number>} */
    const times = new Map();
    return messages.map(message => {
        const time = Math.min(message.timestamp, times.get(message.partition) ?? Infinity);
        times.set(message.partition, time);
        return { message, time };
    }).sort((a, b) => b.time - a.time).map(each => each.message);
}
