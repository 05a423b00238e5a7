/** @import { Props } from "../core/dom.js" */
/** @import { Point } from "../core/history.js" */
import { h, redraw } from "../core/dom.js";
import { clock } from "../core/format.js";
import { WINDOW_MS } from "../core/history.js";
import { card, muted } from "./widgets.js";

/** @typedef {{ name: string, points: Point[], style?: Props }} Series */

const MINUTE_MS = 60_000;

/** @typedef {{ windowMs: number, gapMs: number }} Scale Points further apart than the gap are not connected. */
const RECENT = { windowMs: WINDOW_MS, gapMs: 7000 };

/** @type {number | null} The pointer's position from 0 to 1, shared by all charts. */
let pointer = null;

/** @param {PointerEvent} event */
function track(event) {
    const box = /** @type {Element} */ (event.currentTarget).getBoundingClientRect();
    pointer = event.type === "pointerleave" ? null : (event.clientX - box.left) / box.width;
    redraw();
}

/** A round axis limit whose half is round too. @param {number} value */
function axisLimit(value) {
    const unit = 10 ** Math.floor(Math.log10(value));
    return unit * ([1, 2, 4, 6, 8].find(step => step * unit >= value) ?? 10);
}

/** @param {Point[]} points @param {number} start @param {number} span @param {number} limit @param {number} gap */
const line = (points, start, span, limit, gap) => points.map(({ time, value }, index) => {
    if (value === null || time < start) return "";
    const previous = points[index - 1];
    const position = `${((time - start) / span * 100).toFixed(2)} ${(100 - value / limit * 100).toFixed(2)}`;
    const continues = previous?.value != null && previous.time >= Math.max(start, time - gap);
    return continues ? `L${position}` : `M${position}h0.01`;
}).join("");

/**
 * A line chart. Its legend shows the latest values, or those under the pointer.
 * @param {string} title @param {Series[]} series @param {(value?: number | null) => string} format
 * @param {number} now @param {Scale} scale
 */
export function chart(title, series, format, now = Date.now(), { windowMs, gapMs } = RECENT) {
    const visible = series.flatMap(each => each.points).filter(point => point.time >= now - windowMs);
    const span = Math.ceil(Math.max(1, ...visible.map(point => now - point.time)) / MINUTE_MS) * MINUTE_MS;
    const start = now - span;
    const limit = axisLimit(Math.max(2, ...visible.map(point => point.value ?? 0)));
    const moment = start + span * (pointer ?? 1);
    /** @param {Point[]} points */
    const valueOf = points => points.findLast(point => point.time <= moment && point.time > moment - gapMs)?.value;

    return card(title, [
        h("div.chart", {},
            h("div.y-axis", {}, [limit, limit / 2, 0].map(value => h("span", {}, format(value)))),
            h("svg",
                {
                    viewBox: "0 0 100 100", preserveAspectRatio: "none", role: "img", "aria-label": `${title} chart`,
                    onpointermove: track, onpointerleave: track,
                },
                h("path.grid", { d: "M0 0H100M0 50H100M0 100H100" }),
                pointer !== null && h("path.grid", { d: `M${pointer * 100} 0V100` }),
                series.map(({ points, style }) => h("path", { style, d: line(points, start, span, limit, gapMs) }))),
            h("div.x-axis", {}, [start, now].map(time => h("span", {}, clock(time))))),
        h("div.legend", {}, series.map(({ name, points, style }) => h("div", {},
            h("span.broker.muted", { style }, name), h("strong", {}, format(valueOf(points)))))),
    ], pointer !== null && muted(clock(moment)));
}
