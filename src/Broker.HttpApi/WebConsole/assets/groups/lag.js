/** @import { Tone } from "../ui/widgets.js" */
import { count, duration } from "../core/format.js";
import { badge, muted } from "../ui/widgets.js";

/** @typedef {{ ageMs: ?number, trend: ?string, retentionLeftMs: ?number, skipped: number }} LagStatus */

/** @type {Record<string, [string, Tone]>} */
const TRENDS = {
    caught_up: ["Caught up", "good"],
    steady: ["Steady", "good"],
    catching_up: ["Catching up", "plain"],
    falling_behind: ["Falling behind", "warn"],
    stopped: ["Stopped", "plain"],
    stalled: ["Stalled", "warn"],
};

/** @param {?LagStatus} [status] */
export function trendBadge(status) {
    const known = TRENDS[status?.trend ?? ""];
    return known ? badge(...known) : muted("–");
}

/** @param {?LagStatus} [status] */
export const oldestText = status => status?.trend === "caught_up" ? "None" : duration(status?.ageMs ?? null);

/** The figures for the page of a group or queue. @param {?LagStatus} [status] */
export const lagFigures = status => ({
    "Oldest unprocessed": oldestText(status),
    Trend: trendBadge(status),
    ...status?.retentionLeftMs == null ? {} : { "Retention left": duration(status.retentionLeftMs) },
    ...status?.skipped ? { "Deleted before processing": count(status.skipped) } : {},
});
