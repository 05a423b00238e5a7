import { get, statusOf, withQuery } from "../core/api.js";
import { redraw } from "../core/dom.js";
import { sleep } from "../core/poll.js";

/**
 * @typedef {{ group: string, isShareGroup: boolean, state: string, deliveryCount: number | null,
 *     delayedUntil: number | null, clientId: string | null, host: string | null }} Fate
 * @typedef {{ group: string, reason: string, state: string, topic: string | null, partition: number | null,
 *     offset: number | null, deliveryCount: number | null, error: string | null }} Letter
 * @typedef {{ topic: string, partition: number, offset: number, timestamp: number, key: string | null,
 *     messageId: string | null, correlationId: string | null, exchange: string | null, routingKey: string | null,
 *     queue: string | null, virtualHost: string | null, deadLetter: Letter | null, groups: Fate[],
 *     hasAllGroups: boolean, isTransient: boolean }} Match
 * @typedef {{ topic: string, partition: number, cause: string, detail: string }} Gap
 */

const MAX_MATCHES = 500;
const RECORDS_PER_RUN = 10_000_000;

/** One scan. The broker keeps no state, so it stops when the next page is not requested. */
export class TraceSearch {
    /** @type {Match[]} Oldest first. */
    matches = [];
    /** @type {Gap[]} */
    gaps = [];
    /** @type {Gap[]} What searching again would not find either. */
    unsearched = [];
    records = 0;
    partitionsDone = 0;
    partitions = 0;
    isRunning = false;
    isComplete = false;
    /** @type {unknown} */
    error;
    #lifetime;
    #query;
    #run = new AbortController();

    /** @param {AbortSignal} lifetime @param {import("../core/api.js").Query} query */
    constructor(lifetime, query) {
        this.#lifetime = lifetime;
        this.#query = query;
        this.resume();
    }

    get isFull() {
        return this.matches.length >= MAX_MATCHES;
    }

    cancel() {
        this.#run.abort();
        this.isRunning = false;
        redraw();
    }

    async resume() {
        this.#run = new AbortController();
        const signal = AbortSignal.any([this.#lifetime, this.#run.signal]);
        const limit = this.records + RECORDS_PER_RUN;
        Object.assign(this, { isRunning: true, error: undefined });
        redraw();
        try {
            while (!this.isComplete && !this.isFull && this.records < limit) await this.#step(signal);
        } catch (error) {
            if (!signal.aborted) this.error = error;
        }
        if (!signal.aborted) this.cancel();
    }

    /** @param {AbortSignal} signal */
    async #step(signal) {
        const page = await get(withQuery("/trace", this.#query), signal).catch(error => {
            if (statusOf(error) !== 429) throw error;
        });
        signal.throwIfAborted();

        // The user is over a quota.
        if (!page) return sleep(1000);
        this.#query = { ...this.#query, cursor: page.next };
        this.matches = [...this.matches, ...page.matches].sort((a, b) => a.timestamp - b.timestamp);
        this.gaps.push(...page.gaps);
        this.unsearched.push(...page.unsearched ?? []);
        this.records += page.records;
        this.partitionsDone = page.partitionsDone;
        this.partitions = page.partitions;
        this.isComplete = !page.next;
        redraw();
    }
}
