/** @import { Content, Props } from "../core/dom.js" */
import { h } from "../core/dom.js";
import { count } from "../core/format.js";

/** @template T @typedef {[title: Content, cell: (item: T) => Content, className?: string, head?: Props]} Column */

/**
 * @template T @param {string} title @param {(item: T) => number | null | undefined} value
 * @returns {Column<T>}
 */
export const numeric = (title, value) => [title, item => count(value(item)), "number"];

/** @template T @param {T[]} items @param {(item: T) => string | number} key @param {Column<T>[]} columns */
export const table = (items, key, columns) => h("div.table", {}, h("table", {},
    h("thead", {}, h("tr", {},
        columns.map(([title, , name, head]) => h("th", { scope: "col", class: name, ...head }, title)))),
    h("tbody", {}, items.map(item => h("tr", { key: key(item) },
        columns.map(([, cell, name]) => h("td", { class: name }, cell(item))))))));
