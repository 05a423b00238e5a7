/** @import { Tone } from "../ui/widgets.js" */
import { h } from "../core/dom.js";
import { sentence } from "../core/format.js";
import { LocalPages } from "../ui/paging.js";
import { numeric } from "../ui/table.js";
import { badge, muted } from "../ui/widgets.js";

/**
 * @typedef {{ action: string, section: string, name: string, line?: number, discards: string[], warnings: string[],
 *     values: { key: string, from?: string, to?: string }[], blocked?: string }} Change
 * @typedef {{ summary: string, discardsData: boolean, changes: Change[], notes: string[] }} Plan
 */

/** @type {Record<string, Tone>} */
const TONES = { create: "good", update: "plain", delete: "bad" };

/** A name of several parts, such as a binding's, has only the quotes between them. @param {Change} change */
const nameOf = ({ section, name }) => section === "bindings" || name.includes("' in vhost '") ? `'${name}'` : name;

/** @param {Change} change */
const details = ({ action, values, discards, warnings, blocked }) => [
    ...values.map(({ key, from = "(default)", to = "(default)" }) =>
        h("div", {}, muted(`${key}: `), action === "create" ? to : `${from} → ${to}`)),
    ...discards.map(text => h("div.bad", {}, `Discards data: ${text}`)),
    ...warnings.map(text => h("div.warn", {}, sentence(text))),
    blocked && h("div.warn", {}, `Blocked: ${blocked}`),
];

/** Returns a view of the changes that a setup file needs, in the order in which they would be applied. */
export function planView() {
    const pages = new LocalPages();
    return (/** @type {Plan} */ { summary, discardsData, changes, notes }) =>
        h("section.stack", { "aria-label": "Plan" },
            h("div.notice", { role: "status", class: discardsData ? "bad" : "good" }, h("strong", {}, summary)),
            notes.map(note => muted(sentence(note))),
            changes.length > 0 && pages.table("changes", changes, each => `${each.section} ${each.name}`, [
                ["Change", ({ action }) => badge(sentence(action), TONES[action])],
                ["Section", each => each.section, "nowrap"],
                ["Name", nameOf, "name"],
                ["Details", details, "name"],
                numeric("Line", each => each.line),
            ]));
}
