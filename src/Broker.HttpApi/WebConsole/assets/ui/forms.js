// The browser owns what the user has typed: views set only initial values.

/** @import { Props, View } from "../core/dom.js" */
import { h } from "../core/dom.js";

/** @typedef {Record<string, string>} Values */

/** @param {Event} event An event handled by a form. */
export const valuesOf = event =>
    /** @type {Values} */ (Object.fromEntries(new FormData(/** @type {HTMLFormElement} */ (event.currentTarget))));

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

/** @param {string} name */
export const timeInput = name => input("Local time", name, { type: "datetime-local", step: 1, required: true });

/** @param {string} label @param {string} name @param {Props} props */
export const textArea = (label, name, props = {}, initial = "") =>
    labelled(label, h("textarea", { name, rows: 3, spellcheck: "false", ...props }, initial));

/** @param {string} label @param {string} name @param {Values} options Labels by value; the first is selected. */
export const select = (label, name, options) => labelled(label,
    h("select", { name }, Object.entries(options).map(([value, text]) => h("option", { value }, text))));

/** @param {string} label @param {(checked: boolean) => void} changed */
export const checkbox = (label, changed) => h("label.check", {},
    h("input", { type: "checkbox", onchange: (/** @type {Event} */ event) => changed(inputOf(event).checked) }), label);

/** A checkbox whose name is among the form's values while it is checked. @param {string} name */
export const option = name => h("label.check", { key: name }, h("input", { type: "checkbox", name }), name);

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

/** Parses one name=value pair per line. @param {string} text */
export function parsePairs(text) {
    return text.split(/\r?\n/).filter(line => line.trim()).map(line => {
        const separator = line.indexOf("=");
        if (separator < 1) throw new Error(`Write "${line}" as name=value.`);
        return { key: line.slice(0, separator).trim(), value: line.slice(separator + 1) };
    });
}
