// The browser owns what the user has typed: views set only initial values.

/** @import { Props, View } from "../core/dom.js" */
import { h } from "../core/dom.js";

/** @typedef {Record<string, string>} Values */

/** @type {Record<string, number>} */
const UNITS = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1000, ms: 1 };

/** Props of a text field whose spaces are data. */
export const EXACT = { "data-exact": true };

/**
 * Removes the spaces around what was typed or pasted into a text field. An initial value stays as it is.
 * @param {HTMLFormElement} form
 */
export function readValues(form) {
    const values = /** @type {Values} */ (Object.fromEntries(new FormData(form)));
    for (const { type, name, value, defaultValue, dataset } of form.querySelectorAll("input")) {
        if (type === "text" && name in values && value !== defaultValue && !("exact" in dataset)) {
            values[name] = value.trim();
        }
    }
    return values;
}

/** @param {Event} event An event handled by a form. */
export const valuesOf = event => readValues(/** @type {HTMLFormElement} */ (event.currentTarget));

/** @param {Event} event */
const inputOf = event => /** @type {HTMLInputElement} */ (event.target);

/** @param {string} label @param {View} control */
const labelled = (label, control) => h("label.field", { key: control.props.name },
    h("span", {}, label), { ...control, props: { ...control.props, "aria-label": label } });

/** @param {string} label @param {string} name @param {Props} props */
export const input = (label, name, props = {}) =>
    labelled(label, h("input", { name, autocomplete: "off", spellcheck: "false", ...props }));

/** @param {string} label @param {string} name @param {Props} props */
export const numberInput = (label, name, props = {}) => input(label, name, { type: "number", min: 0, ...props });

/** Its value is for optionalDuration. @param {string} label @param {string} name @param {Props} props */
export const durationInput = (label, name, props = {}) =>
    input(label, name, { title: "A number with ms, s, m, h or d", ...props });

/** @param {string} name @param {string} [value] */
export const timeInput = (name, value) =>
    input("Local time", name, { type: "datetime-local", step: 1, required: true, value });

/** @param {string} label @param {string} name @param {Props} props */
export const textArea = (label, name, props = {}, initial = "") =>
    labelled(label, h("textarea", { name, rows: 3, spellcheck: "false", ...props }, initial));

/**
 * @param {string} label @param {string} name @param {Values} options Labels by value.
 * @param {string} [initial] Default: the first.
 */
export const select = (label, name, options, initial) => labelled(label, h("select", { name },
    Object.entries(options).map(([value, text]) => h("option", { value, selected: value === initial }, text))));

/** @param {string} label @param {(checked: boolean) => void} changed */
export const checkbox = (label, changed, checked = false) => h("label.check", {}, h("input", {
    type: "checkbox",
    checked,
    onchange: (/** @type {Event} */ event) => changed(inputOf(event).checked),
}), label);

/** A checkbox whose name is among the form's values while it is checked. @param {string} name */
export const option = (name, label = name) =>
    h("label.check", { key: name }, h("input", { type: "checkbox", name }), label);

/** @param {string} label @param {(text: string) => void} changed */
export const searchBox = (label, changed, value = "") => h("input", {
    type: "search",
    value,
    placeholder: label,
    "aria-label": label,
    oninput: (/** @type {Event} */ event) => changed(inputOf(event).value),
});

/** @param {string | undefined} text */
export const optionalNumber = text => text ? Number(text) : undefined;

/** Parses a text such as "1.5h" to milliseconds. @param {string} text @param {string} label */
export function optionalDuration(text, label) {
    if (!text.trim()) return undefined;
    if (text.trim() === "0") return 0;
    const [, number, unit] = /^(\d+(?:\.\d+)?) *(ms|s|m|h|d)$/.exec(text.trim()) ?? [];
    if (!unit) throw new Error(`${label}: write "${text}" as a number with ms, s, m, h or d, such as 30s.`);
    const ms = Math.round(Number(number) * UNITS[unit]);
    if (!Number.isSafeInteger(ms)) throw new Error(`${label}: ${text} is too long.`);
    return Number(number) > 0 ? Math.max(1, ms) : 0;
}

/** The inverse of optionalDuration. It does not round. @param {number} ms */
export function durationText(ms) {
    const [unit, size] = Object.entries(UNITS).find(([, each]) => ms % each === 0) ?? ["ms", 1];
    return `${ms / size}${unit}`;
}

/** Parses one name=value pair per line. @param {string} text */
export function parsePairs(text) {
    return text.split(/\r?\n/).filter(line => line.trim()).map(line => {
        const separator = line.indexOf("=");
        if (separator < 1) throw new Error(`Write "${line}" as name=value.`);
        return { key: line.slice(0, separator).trim(), value: line.slice(separator + 1) };
    });
}
