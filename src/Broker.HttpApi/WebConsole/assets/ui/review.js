import { send } from "../core/api.js";
import { h, redraw } from "../core/dom.js";
import { sentence } from "../core/format.js";

/**
 * @typedef {{ action: string, kind: string, name?: string, host?: string, configs?: Record<string, ?string>,
 *     exchangeDefinition?: object, queueDefinition?: object, bindingDefinition?: object,
 *     policyDefinition?: object }} Change
 * @typedef {{ discards: { description: string }[], warnings: string[], refusal: ?string, inUse: ?string,
 *     owner: ?string }} Review
 */

const TYPING_PAUSE_MS = 300;

/** @param {Change} change @returns {Promise<Review>} */
export const reviewOf = async change => (await send("POST", "/dry-run", { changes: [change] })).reviews[0];

/** @param {Review} review */
export const linesOf = ({ discards, warnings, refusal, inUse, owner }) => refusal ? [refusal] : [
    ...discards.map(each => `this discards data: ${each.description}`),
    ...warnings,
    ...inUse ? [inUse] : [],
    ...owner ? [`it belongs to ${owner}`] : [],
];

/** @param {string[]} lines */
export const reviewLines = lines =>
    lines.length > 0 && h("div.stack", {}, lines.map(line => h("p.warn", {}, sentence(line))));

/** The broker's dry run, which repeats whenever it is drawn with another change. */
export function dryRun() {
    let requested = "";
    let reviewed = "";
    /** @type {string[]} */
    let lines = [];

    /** @param {Change} change @param {string} key */
    async function load(change, key) {
        // A deletion is not typed, and a config may be incomplete. The request itself reports that config's error.
        const isTyped = change.action === "configure";
        if (isTyped) await new Promise(resolve => setTimeout(resolve, TYPING_PAUSE_MS));
        if (key !== requested) return;
        const found = await reviewOf(change).then(
            linesOf,
            error => isTyped ? [] : [`the dry run failed, so more may be lost than is shown here: ${error.message}`]);
        if (key !== requested) return;
        [lines, reviewed] = [found, key];
        redraw();
    }

    return {
        isPending: () => requested !== reviewed,
        view(/** @type {Change} */ change) {
            const key = JSON.stringify(change);
            if (key !== requested) load(change, requested = key);
            return reviewLines(lines);
        },
    };
}
