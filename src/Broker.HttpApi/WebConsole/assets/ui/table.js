/** @import { Content, Props } from "../core/dom.js" */
/** @import { Amount } from "../core/format.js" */
import { h } from "../core/dom.js";
import { count } from "../core/format.js";

/**
 * @template T
 * @typedef {[title: Content, cell: (item: T) => Content, className?: string, head?: Props,
 *     value?: (item: T) => Amount]} Column A loaded list sorts by the value, or without one by the cell's text.
 */

/**
 * @template T @param {string} title @param {(item: T) => Amount} value @param {(value: Amount) => string} format
 * @returns {Column<T>}
 */
export const numeric = (title, value, format = count) => [title, item => format(value(item)), "number", {}, value];

/** @template T @param {T[]} items @param {(item: T) => string | number} key @param {Column<T>[]} columns */
export const table = (items, key, columns) => h("div.table", {}, h("table", {},
    h("thead", {}, h("tr", {},
        columns.map(([title, , name, head]) => h("th", { scope: "col", class: name, ...head }, title)))),
    h("tbody", {}, items.map(item => h("tr", { key: key(item) },
        columns.map(([, cell, name]) => h("td", { class: name }, cell(item))))))));
