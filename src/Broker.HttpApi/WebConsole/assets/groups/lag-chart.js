import { get } from "../core/api.js";
import { compact } from "../core/format.js";
import { historyOf } from "../core/history.js";
import { Poll } from "../core/poll.js";
import { chart } from "../ui/chart.js";

/** @typedef {{ time: number, intervalMs: number, points: { time: number, lag: ?number }[] }} History */

const INTERVAL_MS = 10_000;
const SCALE = { windowMs: 3_600_000, gapMs: 2.5 * INTERVAL_MS };

/**
 * The broker's samples of a lag or backlog, continued by those of the open page.
 * @param {AbortSignal} lifetime @param {string} route The group or queue. @param {string} title
 */
export function lagChart(lifetime, route, title) {
    const poll = new Poll(lifetime, INTERVAL_MS, async signal => {
        /** @type {History} */
        const history = await get(`${route}/history`, signal);
        const skew = Date.now() - history.time;
        return history.points.map(({ time, lag }) => ({ time: time + skew, value: lag }));
    });
    return () => {
        const earlier = poll.data ?? [];
        const later = historyOf(route).filter(point => point.time > (earlier.at(-1)?.time ?? 0));
        return chart(title, [{ name: "Records", points: [...earlier, ...later] }], compact, Date.now(), SCALE);
    };
}
