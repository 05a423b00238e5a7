import { get } from "../core/api.js";
import { compact } from "../core/format.js";
import { historyOf } from "../core/history.js";
import { Poll } from "../core/poll.js";
import { chart } from "../ui/chart.js";
import { failure } from "../ui/states.js";
import { card } from "../ui/widgets.js";

/**
 * @typedef {{ time: number, published: ?number, delivered: ?number, acknowledged: ?number }} Rates
 * @typedef {{ time: number, intervalMs: number, points: { time: number, lag: ?number }[], rates: ?Rates[] }} History
 */

const INTERVAL_MS = 10_000;
const SCALE = { windowMs: 3_600_000, gapMs: 2.5 * INTERVAL_MS };
const RATES_TITLE = "Jobs per second";

/** The rates of a queue that keeps up are equal, so each line is narrower than the one below it. */
const RATES = /** @type {const} */ ([
    { name: "Published", field: "published", style: { "--series": "var(--series-1)", "stroke-width": 5 } },
    { name: "Delivered", field: "delivered", style: { "--series": "var(--series-4)", "stroke-width": 3 } },
    { name: "Acknowledged", field: "acknowledged", style: { "--series": "var(--series-2)", "stroke-width": 1.5 } },
]);

/**
 * The charts of the broker's samples of a group or queue.
 * @param {AbortSignal} lifetime @param {string} route The group or queue.
 */
export function historyCharts(lifetime, route) {
    const poll = new Poll(lifetime, INTERVAL_MS / 4, async signal => {
        /** @type {History} */
        const history = await get(`${route}/history`, signal);
        return { ...history, skew: Date.now() - history.time };
    });

    /** @template {{ time: number }} T @param {T[]} samples @param {(sample: T) => ?number} value */
    const pointsOf = (samples, value) =>
        samples.map(each => ({ time: each.time + (poll.data?.skew ?? 0), value: value(each) }));

    return {
        /** The lag or backlog, continued by the samples of the open page. @param {string} title */
        lag(title) {
            const earlier = pointsOf(poll.data?.points ?? [], each => each.lag);
            const later = historyOf(route).filter(point => point.time > (earlier.at(-1)?.time ?? 0));
            return chart(title, [{ name: "Records", points: [...earlier, ...later] }], compact, Date.now(), SCALE);
        },
        rates() {
            const samples = poll.data?.rates;
            if (!poll.data && poll.error) return card(RATES_TITLE, failure(poll.error));
            const series = RATES.map(({ name, field, style }) =>
                ({ name, style, points: pointsOf(samples ?? [], each => each[field]) }));
            return chart(RATES_TITLE, series, compact, Date.now(), SCALE);
        },
    };
}
