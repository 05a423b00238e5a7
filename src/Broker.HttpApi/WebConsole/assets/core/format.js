const NONE = "–";
const whole = new Intl.NumberFormat("en-US", { maximumFractionDigits: 0 });
const short = new Intl.NumberFormat("en-US", { notation: "compact", maximumSignificantDigits: 3 });

/** @typedef {number | null | undefined} Amount */

/** @param {Amount} value */
export const count = value => value == null ? NONE : whole.format(value);

/** @param {Amount} value */
export const compact = value => value == null ? NONE : short.format(value);

/** @param {number} value @param {string} noun */
export const plural = (value, noun) => `${count(value)} ${noun}${value === 1 ? "" : "s"}`;

/** @param {Amount} value */
export function bytes(value) {
    if (value == null) return NONE;
    const units = ["B", "kB", "MB", "GB", "TB", "PB"];
    const power = Math.min(units.length - 1, Math.floor(Math.log10(Math.max(1, value)) / 3));
    return `${Number((value / 1000 ** power).toPrecision(3))} ${units[power]}`;
}

/** @param {Amount} ms */
export function duration(ms) {
    if (ms == null) return NONE;
    if (ms < 1000) return `${Number(ms.toPrecision(ms < 100 ? 2 : 3))} ms`;
    const units = Object.entries({ d: 86_400_000, h: 3_600_000, min: 60_000 });
    const [unit, size] = units.find(([, each]) => ms >= each) ?? ["s", 1000];
    return `${Number((ms / size).toFixed(1))} ${unit}`;
}

/** Local time with milliseconds. Producers may send any number as a timestamp. @param {number} ms */
export function dateTime(ms) {
    const local = new Date(ms - new Date(ms).getTimezoneOffset() * 60_000);
    return ms < 0 || Number.isNaN(local.getTime()) ? NONE : local.toISOString().replace("T", " ").slice(0, -1);
}

/** @param {number} ms */
export const clock = ms => dateTime(ms).slice(11, 19);

/** Capitalizes the first word, unless it is a name such as orders-0. @param {string} text */
export const sentence = text => text.replace(/^[a-z](?=[a-z]*( |$))/, letter => letter.toUpperCase());
