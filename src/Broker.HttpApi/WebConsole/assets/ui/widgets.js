/** @import { Content, Props } from "../core/dom.js" */
import { h } from "../core/dom.js";

/** @typedef {"good" | "warn" | "bad" | "plain"} Tone */

/** @param {string} text @param {Tone} tone */
export const badge = (text, tone = "plain") => h("span.badge", { class: tone }, text);

/** @param {Content} content */
export const muted = content => h("span.muted", {}, content);

/** @param {string} route @param {Content} content */
export const link = (route, content) => h("a", { href: `#${route}` }, content);

/** @param {string} label @param {() => unknown} action @param {Props} props */
export const button = (label, action, props = {}) =>
    h("button", { type: "button", onclick: () => void action(), ...props }, label);

/** Props that disable a button unless ACLs allow its operation. @param {string[]} allowed @param {string} operation */
export const needs = (allowed, operation) =>
    allowed.includes(operation) ? {} : { disabled: true, title: `Requires the ${operation} permission` };

/** A broker has the same color on every page. @param {number} id */
export const brokerColor = id => ({ "--series": `var(--series-${id % 6})` });

/** @param {number | null} id */
export const brokerName = id =>
    id === null ? badge("No leader", "bad") : h("span.broker", { style: brokerColor(id) }, `Broker ${id}`);

/** @param {string} title @param {Content} actions @param {Content} parent A link to the enclosing page. */
export const heading = (title, actions = null, parent = null) => h("header.heading", {},
    h("div.title", {}, parent, parent && muted("/"), h("h1", {}, title)),
    h("div.row", {}, actions));

/** @param {string} title @param {Content} content @param {Content} aside */
export const card = (title, content, aside = null) => h("section.card", { key: title, "aria-label": title },
    h("header", {}, h("h2", {}, title), h("div.row", {}, aside)), content);

/** @param {Record<string, Content>} values By label. */
export const figures = values => h("dl.figures", {}, Object.entries(values).map(([label, value]) =>
    h("div", {}, h("dt", {}, label), h("dd", {}, value))));

/** @param {number} fraction @param {string} label */
export function meter(fraction, label) {
    const percent = Math.max(0, Math.min(100, Math.round(fraction * 100) || 0));
    return h("span.meter", { role: "meter", "aria-label": label, "aria-valuenow": percent },
        h("span", { style: { width: `${percent}%` } }));
}

/** @param {string} route @param {Record<string, string>} labels By the last path segment. @param {string} current */
export const tabs = (route, labels, current) => h("nav.tabs", { "aria-label": "Sections" },
    Object.entries(labels).map(([name, label]) =>
        h("a", { href: `#${route}/${name}`, "aria-current": name === current && "page" }, label)));

/** @param {BlobPart[]} parts @param {string} fileName */
export function download(parts, fileName) {
    const href = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
    Object.assign(document.createElement("a"), { href, download: fileName }).click();
    URL.revokeObjectURL(href);
}

/** @param {string} text */
export function toast(text, className = "", durationMs = 4000) {
    const element = document.body.appendChild(document.createElement("div"));
    Object.assign(element, { className: `toast ${className}`.trim(), role: "status", textContent: text });
    setTimeout(() => element.remove(), durationMs);
}
