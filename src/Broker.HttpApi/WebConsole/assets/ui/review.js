import { send } from "../core/api.js";
import { h, redraw } from "../core/dom.js";
import { sentence } from "../core/format.js";

/**
 * @typedef {{ action: string, kind: string, name: string, configs?: Record<string, ?string> }} Change
 * @typedef {{ discards: { description: string }[], warnings: string[], refusal: ?string, inUse: ?string,
 *     owner: ?string }} Review
 */

const TYPING_PAUSE_MS = 300;

/** @param {Change} change @param {Review} review */
const linesOf = ({ action }, { discards, warnings, refusal, inUse, owner }) => refusal ? [refusal] : [
    // The dialog of a deletion or purge says so already.
    ...action === "configure" ? discards.map(each => `this discards data: ${each.description}`) : [],
    ...warnings,
    ...inUse ? [inUse] : [],
    ...owner ? [`it belongs to ${owner}`] : [],
];

/** Returns a view of the broker's dry run, which repeats whenever it is drawn with another change. */
export function dryRun() {
    let requested = "";
    /** @type {string[]} */
    let lines = [];

    /** @param {Change} change @param {string} key */
    async function load(change, key) {
        await new Promise(resolve => setTimeout(resolve, TYPING_PAUSE_MS));
        if (key !== requested) return;

        // The request itself reports an outage or a missing permission.
        const response = await send("POST", "/dry-run", { changes: [change] }).catch(() => null);
        if (key !== requested) return;
        lines = response ? linesOf(change, response.reviews[0]) : [];
        redraw();
    }

    return (/** @type {Change} */ change) => {
        const key = JSON.stringify(change);
        if (key !== requested) load(change, requested = key);
        return lines.length > 0 && h("div.stack", {}, lines.map(line => h("p.warn", {}, sentence(line))));
    };
}
