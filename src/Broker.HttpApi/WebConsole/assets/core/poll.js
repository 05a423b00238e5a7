import { statusOf } from "./api.js";
import { redraw } from "./dom.js";

/** @param {number} ms @returns {Promise<void>} */
export const sleep = ms => new Promise(resolve => setTimeout(resolve, ms));

/**
 * Data that reloads while the tab is visible, one request at a time. It keeps its last value through an outage.
 * @template T
 */
export class Poll {
    /** @type {T | undefined} */
    data;
    /** @type {unknown} */
    error;
    #lifetime;
    #interval;
    #load;
    #current = new AbortController();

    /** @param {AbortSignal} lifetime @param {number} intervalMs @param {(signal: AbortSignal) => Promise<T>} load */
    constructor(lifetime, intervalMs, load) {
        this.#lifetime = lifetime;
        this.#interval = intervalMs;
        this.#load = load;
        this.refresh();
    }

    /** Loads now, and discards a response that is still in flight. */
    async refresh() {
        this.#current.abort();
        this.#current = new AbortController();
        const signal = AbortSignal.any([this.#lifetime, this.#current.signal]);
        const started = performance.now();
        const result = await this.#load(signal).then(
            data => ({ data, error: undefined }),
            error => ({ data: [401, 403, 404].includes(statusOf(error) ?? 0) ? undefined : this.data, error }));
        if (signal.aborted) return;
        Object.assign(this, result);
        redraw();

        // Repeating a denied request would only fill the audit log.
        if ([401, 403].includes(statusOf(this.error) ?? 0)) return;

        // A slow request is repeated less often, to limit the load on a large or struggling cluster.
        this.#repeat(signal, Math.max(this.#interval, Math.min(performance.now() - started, 5000)));
    }

    /** @param {AbortSignal} signal @param {number} delay */
    async #repeat(signal, delay) {
        await sleep(delay);
        while (document.hidden && !signal.aborted) await sleep(500);
        if (!signal.aborted) this.refresh();
    }
}
