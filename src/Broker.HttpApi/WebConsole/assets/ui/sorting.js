/** @import { Content } from "../core/dom.js" */
/** @import { Column } from "./table.js" */
import { h } from "../core/dom.js";
import { parameterOf, readQuery, writeQuery } from "../core/query.js";
import { table } from "./table.js";

/** @typedef {{ sort: ?string, descending: boolean }} Order */

const collator = new Intl.Collator("en-US", { numeric: true });

/** @param {string} list @param {?string} initial @returns {Order} */
export const orderOf = (list, initial = null) => ({
    sort: readQuery(parameterOf(list, "sort")) ?? initial,
    descending: readQuery(parameterOf(list, "descending")) === "true",
});

/**
 * Makes a column's title sort the list. Numbers start with the largest.
 * @template T
 * @param {Column<T>} column @param {string} sort @param {string} list @param {Order} order @param {() => void} sorted
 * @returns {Column<T>}
 */
export function sortable([title, cell, className], sort, list, order, sorted) {
    const isSorted = order.sort === sort;
    const descending = isSorted ? !order.descending : className?.startsWith("number");
    const onclick = () => {
        writeQuery({ [parameterOf(list, "sort")]: sort, [parameterOf(list, "descending")]: descending || null });
        sorted();
    };
    const head = { "aria-sort": isSorted && (order.descending ? "descending" : "ascending") };
    return [h("button.sort", { type: "button", onclick }, title), cell, className, head];
}

/** @param {Content} content @returns {string} */
const textOf = content => [content].flat()
    .map(each => each == null || each === false ? "" : typeof each === "object" ? textOf(each.children) : each)
    .join("");

/** @param {Content} title */
const keyOf = title => textOf(title).toLowerCase().replace(/\W+/g, "_");

/**
 * Sorts loaded items as the URL says: by the column's value if it has one, and otherwise by its text.
 * @template T @param {string} list @param {T[]} items @param {Column<T>[]} columns @param {() => void} sorted
 * @returns {[T[], Column<T>[]]}
 */
export function sortLocally(list, items, columns, sorted) {
    const order = orderOf(list);
    const heads = columns.map(each =>
        each[0] === "Actions" ? each : sortable(each, keyOf(each[0]), list, order, sorted));
    const column = columns.find(([title]) => keyOf(title) === order.sort);
    if (!column) return [items, heads];

    const [, cell, , , value] = column;
    const rows = items.map(item => ({ item, number: value?.(item) ?? -1, text: value ? "" : textOf(cell(item)) }));
    rows.sort((a, b) => (order.descending ? -1 : 1) * (a.number - b.number || collator.compare(a.text, b.text)));
    return [rows.map(row => row.item), heads];
}

/**
 * A short table whose items are all loaded.
 * @template T
 * @param {string} list @param {T[]} items @param {(item: T) => string | number} key @param {Column<T>[]} columns
 */
export function sortedTable(list, items, key, columns) {
    const [rows, heads] = sortLocally(list, items, columns, () => {});
    return table(rows, key, heads);
}
