const CREDENTIALS = "broker.authorization";
const TIMEOUT_MS = 60_000;

/** @typedef {Record<string, string | number | boolean | null | undefined>} Query */

/** The API's remedies for these reasons name its parameters. @type {Record<string, string | undefined>} */
const REMEDIES = {
    NOT_EMPTY: "To delete it anyway, select Force.",
    IN_USE: "Stop the clients that use it, and try again.",
};

/** A problem-details response. Status 0 means that there was no response. */
export class ApiError extends Error {
    /** @param {{ status: number, title?: string, detail?: string, remedy?: string, reason?: string }} problem */
    constructor(problem) {
        super(problem.detail ?? problem.title ?? `The request failed with status ${problem.status}.`);
        this.status = problem.status;

        // Advice on how to write a request does not help someone who fills in a form.
        const isForPrograms = problem.status === 401 || (problem.status === 400 && problem.reason !== undefined);
        this.remedy = REMEDIES[problem.reason ?? ""] ?? (isForPrograms ? undefined : problem.remedy);
    }
}

/** @param {unknown} error */
export const statusOf = error => error instanceof ApiError ? error.status : null;

export const hasCredentials = () => sessionStorage.getItem(CREDENTIALS) !== null;

/** Credentials last as long as the browser tab. @param {string | null} authorization */
export function setCredentials(authorization) {
    if (authorization === null) sessionStorage.removeItem(CREDENTIALS);
    else sessionStorage.setItem(CREDENTIALS, authorization);
}

/** A template tag that escapes each value. @param {TemplateStringsArray} parts @param {(string | number)[]} values */
export const path = (parts, ...values) => String.raw(parts, ...values.map(encodeURIComponent));

/** @param {string} route @param {Query} query Empty values are left out. */
export function withQuery(route, query) {
    const pairs = Object.entries(query).filter(([, value]) => value != null && value !== "");
    return pairs.length ? `${route}?${new URLSearchParams(pairs.map(([name, value]) => [name, `${value}`]))}` : route;
}

/** Sends no credentials. @param {string} url @param {RequestInit} init */
export async function call(url, init) {
    const headers = new Headers({ "X-Requested-With": "fetch", ...init.headers });
    if (init.body) headers.set("Content-Type", "application/json");

    const response = await fetch(url, { ...init, headers, cache: "no-store" }).catch(() => {
        throw new ApiError({
            status: 0,
            detail: "The broker did not respond.",
            remedy: "Check that it is running, or open the console on another broker.",
        });
    });
    if (!response.ok) throw new ApiError({ ...await response.json().catch(() => ({})), status: response.status });
    return response;
}

let prepare = () => Promise.resolve();

/** @param {() => Promise<void>} step May replace the credentials. */
export function beforeEachRequest(step) {
    prepare = step;
}

/** @param {string} route @param {RequestInit} init */
async function request(route, init) {
    await prepare();
    const stored = sessionStorage.getItem(CREDENTIALS);
    return call(`api/v1${route}`, { headers: stored ? { Authorization: stored } : {}, ...init });
}

let reads = new AbortController();

/** Repeats the reads in flight and breaks open streams, whose broker may no longer be able to serve them. */
export function restartReads() {
    reads.abort(new Error("Switching to another broker."));
    reads = new AbortController();
}

/**
 * @param {string} route @param {AbortSignal} signal @param {(text: string) => any} parse
 * @returns {Promise<any>}
 */
export async function get(route, signal, parse = JSON.parse) {
    const restarted = reads.signal;
    try {
        const limit = AbortSignal.any([signal, restarted, AbortSignal.timeout(TIMEOUT_MS)]);
        return parse(await (await request(route, { signal: limit })).text());
    } catch (error) {
        if (restarted.aborted) return get(route, signal, parse);
        throw error;
    }
}

/** @type {(text: string) => void} */
let warn = () => {};

/** @param {(text: string) => void} show Gets the warnings about a change that has succeeded. */
export function onWarning(show) {
    warn = show;
}

/**
 * @param {"POST" | "PUT" | "PATCH" | "DELETE"} method @param {string} route
 * @param {object | string} [body] A string or a file is sent as it is.
 * @param {AbortSignal} [signal] Only for a dry run, which then has a timeout too.
 * @returns {Promise<any>}
 */
export async function send(method, route, body, signal) {
    const isEncoded = typeof body === "string" || body instanceof Blob;
    const response = await request(route, {
        method,
        body: isEncoded ? body : JSON.stringify(body),
        signal: signal && AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]),
    });
    const warning = response.headers.get("X-Warning");
    if (warning) warn(warning);
    return JSON.parse(await response.text() || "null");
}

/**
 * A request on a route that takes dryRun. With a signal, it is the dry run.
 * @param {"POST" | "PUT" | "PATCH" | "DELETE"} method @param {string} route @param {object} [body]
 * @param {AbortSignal} [signal]
 */
export const sendOrTry = (method, route, body, signal) =>
    send(method, withQuery(route, { dryRun: signal && true }), body, signal);

/** Throws unless the broker accepts the credentials. @param {string} authorization */
export async function checkCredentials(authorization) {
    await request("/session", { headers: { Authorization: authorization } });
}

/** Closes the connection when the caller stops iterating. @param {Response} response */
async function* chunks(response) {
    if (!response.body) return;
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    try {
        for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value;
    } finally {
        await reader.cancel();
    }
}

/**
 * The data of server-sent events. EventSource cannot send an Authorization header.
 * @param {string} route @param {AbortSignal} signal @param {(text: string) => any} parse
 * @returns {AsyncGenerator<any>}
 */
export async function* events(route, signal, parse = JSON.parse) {
    let pending = "";
    for await (const value of chunks(await request(route, { signal: AbortSignal.any([signal, reads.signal]) }))) {
        const blocks = (pending + value).split("\n\n");
        pending = blocks.pop() ?? "";
        for (const lines of blocks.map(block => block.split("\n"))) {
            const data = lines.filter(line => line.startsWith("data:")).map(line => line.slice(5)).join("\n");
            if (lines.includes("event: problem")) throw new ApiError(JSON.parse(data));
            if (data) yield parse(data);
        }
    }
}
