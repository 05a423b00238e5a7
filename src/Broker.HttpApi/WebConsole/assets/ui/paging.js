/** @import { Query } from "../core/api.js" */
/** @import { Content } from "../core/dom.js" */
/** @import { Column } from "./table.js" */
import { get, withQuery } from "../core/api.js";
import { h, redraw } from "../core/dom.js";
import { count } from "../core/format.js";
import { Poll } from "../core/poll.js";
import { parameterOf, readQuery, writeQuery } from "../core/query.js";
import { checkbox, searchBox } from "./forms.js";
import { orderOf, sortable, sortLocally } from "./sorting.js";
import { empty, failure, loaded } from "./states.js";
import { table } from "./table.js";
import { button, muted } from "./widgets.js";

export const PAGE_SIZE = 50;

/** @param {number} page From 0. @param {boolean} hasNext @param {string} text @param {(page: number) => void} go */
export function pageButtons(page, hasNext, text, go) {
    // A disabled button would lose the keyboard focus on the first and last page.
    /** @param {string} label @param {number} target @param {boolean} exists */
    const step = (label, target, exists) =>
        button(label, () => exists && go(target), { "aria-disabled": `${!exists}` });
    return (page > 0 || hasNext) && h("div.row.end", { key: "pager" },
        muted(text), step("Previous", page - 1, page > 0), step("Next", page + 1, hasNext));
}

/** @param {number} page From 0. @param {number} total @param {(page: number) => void} go */
function pager(page, total, go) {
    const end = Math.min(total, (page + 1) * PAGE_SIZE);
    const range = `${count(Math.min(end, page * PAGE_SIZE + 1))}–${count(end)} of ${count(total)}`;
    return pageButtons(page, end < total, range, go);
}

/** Pages through an array that is already loaded. */
export class LocalPages {
    #page = 0;

    /** @template T @param {T[]} items @param {(items: T[]) => Content} view */
    view(items, view) {
        const page = Math.max(0, Math.min(this.#page, Math.ceil(items.length / PAGE_SIZE) - 1));
        return h("div.stack", {},
            view(items.slice(page * PAGE_SIZE, (page + 1) * PAGE_SIZE)),
            pager(page, items.length, target => {
                this.#page = target;
                redraw();
            }));
    }

    /**
     * Also sorts by any column.
     * @template T
     * @param {string} name Of the list in the URL. @param {T[]} items @param {(item: T) => string | number} key
     * @param {Column<T>[]} columns
     */
    table(name, items, key, columns) {
        const [rows, heads] = sortLocally(name, items, columns, () => this.#page = 0);
        return this.view(rows, page => table(page, key, heads));
    }
}

/**
 * @typedef {object} ListOptions
 * @property {string} [name] Prefixes the list's parameters in the URL, if its page has several lists.
 * @property {Record<string, string>} [sorts] The route's values of `sort`, by the title of their column.
 * @property {string[]} [toggles] The parameters that toggle() or filter() sets.
 * @property {number} [interval]
 * @property {(text: string) => any} [parse]
 */

/**
 * A list that the broker filters, sorts and pages. Only the visible page is loaded. The filters and the order are in
 * the URL.
 * @template T
 */
export class PagedList {
    /** @type {string[]} The cursor of each page after the first, up to the current one. */
    #cursors = [];
    #defaults;
    #query;
    #name;
    #sorts;

    /** @param {AbortSignal} lifetime @param {string} route @param {Query} defaults @param {ListOptions} options */
    constructor(lifetime, route, defaults = {}, options = {}) {
        const { name = "", sorts = {}, toggles = [], interval = 3000, parse = JSON.parse } = options;
        this.#defaults = defaults;
        this.#name = name;
        this.#sorts = sorts;
        this.#query = { ...defaults };
        for (const key of ["search", ...toggles]) this.#query[key] = readQuery(parameterOf(name, key)) ?? defaults[key];
        /** @type {Poll<{ items: T[], total: number, next: string | null, page: number, unavailable?: number[] }>} */
        this.poll = new Poll(lifetime, interval, async signal => {
            const { sort, descending } = this.#order();
            const page = { limit: PAGE_SIZE, after: this.#cursors.at(-1) };
            const url = withQuery(route, { ...this.#query, sort, descending: descending || null, ...page });
            return { page: this.#cursors.length, ...await get(url, signal, parse) };
        });
    }

    /** @param {string} label */
    search(label) {
        return searchBox(label, text => this.filter("search", text.trim()), `${this.#query.search ?? ""}`);
    }

    /** @param {string} label @param {string} parameter */
    toggle(label, parameter) {
        const isChecked = this.#query[parameter] === "true";
        return checkbox(label, checked => this.filter(parameter, checked ? "true" : ""), isChecked);
    }

    /** A button for each filter that is set, which removes it. @param {Record<string, string>} labels By parameter. */
    activeFilters(labels) {
        return Object.entries(labels).filter(([parameter]) => this.#query[parameter]).map(([parameter, label]) =>
            button(`${label}: ${this.#query[parameter]} ✕`, () => this.filter(parameter, ""),
                { class: "filter", title: "Remove this filter" }));
    }

    /** @param {T[]} items @param {(item: T) => string | number} key @param {Column<T>[]} columns */
    table(items, key, columns) {
        return table(items, key, columns.map(column => {
            const sort = this.#sorts[`${column[0]}`];
            return sort ? sortable(column, sort, this.#name, this.#order(), () => this.#restart()) : column;
        }));
    }

    /** @param {(items: T[]) => Content} view @param {Content} whenEmpty */
    view(view, whenEmpty) {
        const nothing = this.poll.data?.unavailable?.length ? empty("None known", "The missing brokers may have some.")
            : this.#query.search ? empty("No matches", "Try a shorter search.")
            : whenEmpty;
        return loaded(this.poll, ({ items, total, next, page, unavailable = [] }) => [
            unavailable.length > 0
                && failure(`This list may be incomplete: no full report from broker ${unavailable.join(", ")}.`),
            h("div.stack", {}, total > 0 ? view(items) : nothing),
            pager(page, total, target => {
                this.#cursors = [...this.#cursors.slice(0, page), ...next ? [next] : []].slice(0, target);
                this.poll.refresh();
            }),
        ]);
    }

    /** @param {string} parameter @param {string} value */
    filter(parameter, value) {
        this.#query[parameter] = value;
        const isDefault = value === (this.#defaults[parameter] ?? "");
        writeQuery({ [parameterOf(this.#name, parameter)]: isDefault ? null : value });
        this.#restart();
    }

    #order() {
        return orderOf(this.#name, this.#defaults.sort ? `${this.#defaults.sort}` : null);
    }

    #restart() {
        this.#cursors = [];
        this.poll.refresh();
    }
}
