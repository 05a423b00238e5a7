/** The time span of the samples that the browser keeps. */
export const WINDOW_MS = 300_000;

/** @typedef {{ time: number, value: number | null }} Point */

/** @type {Map<string, Point[]>} */
const series = new Map();

/** @param {string} name */
export const historyOf = name => series.get(name) ?? [];

/** Adds the new points to a series, which survives navigation. @param {string} name @param {Point[]} points */
export function remember(name, points) {
    const known = historyOf(name);
    const last = known.at(-1)?.time ?? 0;
    const oldest = (points.at(-1)?.time ?? 0) - WINDOW_MS;
    series.set(name, [...known, ...points.filter(point => point.time > last)].filter(point => point.time >= oldest));
}
