/** @import { Query } from "../core/api.js" */
/** @import { Content } from "../core/dom.js" */
/** @import { Column } from "./table.js" */
import { get, withQuery } from "../core/api.js";
import { h, redraw } from "../core/dom.js";
import { count } from "../core/format.js";
import { Poll } from "../core/poll.js";
import { checkbox, searchBox } from "./forms.js";
import { empty, failure, loaded } from "./states.js";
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
}

/**
 * A list that the broker filters and pages. Only the visible page is loaded.
 * @template T
 */
export class PagedList {
    /** @type {string[]} The cursor of each page after the first, up to the current one. */
    #cursors = [];
    #query;
    #initialSearch;

    /** @param {AbortSignal} lifetime @param {string} route @param {Query} query */
    constructor(lifetime, route, query = {}, interval = 3000, parse = JSON.parse) {
        this.#query = query;
        this.#initialSearch = `${query.search ?? ""}`;
        /** @type {Poll<{ items: T[], total: number, next: string | null, page: number, unavailable?: number[] }>} */
        this.poll = new Poll(lifetime, interval, async signal => ({
            page: this.#cursors.length,
            ...await get(
                withQuery(route, { ...this.#query, limit: PAGE_SIZE, after: this.#cursors.at(-1) }), signal, parse),
        }));
    }

    /** @param {string} label */
    search(label) {
        return searchBox(label, text => this.#filter({ search: text.trim() }), this.#initialSearch);
    }

    /** @param {string} label @param {string} parameter */
    toggle(label, parameter) {
        return checkbox(label, checked => this.#filter({ [parameter]: checked || null }));
    }

    /**
     * Makes a column's title sort the list. Numbers start with the largest.
     * @param {string} sort @param {Column<T>} column @returns {Column<T>}
     */
    sortable(sort, [title, cell, className]) {
        const isSorted = this.#query.sort === sort;
        const descending = isSorted ? !this.#query.descending : className === "number";
        const order = isSorted && (this.#query.descending ? "descending" : "ascending");
        const onclick = () => this.#filter({ sort, descending });
        return [h("button.sort", { type: "button", onclick }, title), cell, className, { "aria-sort": order }];
    }

    /** @param {(items: T[]) => Content} view @param {Content} whenEmpty */
    view(view, whenEmpty) {
        const nothing = this.#query.search ? empty("No matches", "Try a shorter search.") : whenEmpty;
        return loaded(this.poll, ({ items, total, next, page, unavailable = [] }) => [
            unavailable.length > 0
                && failure(`This list may be incomplete: no response from broker ${unavailable.join(", ")}.`),
            h("div.stack", {}, total > 0 ? view(items) : nothing),
            pager(page, total, target => {
                this.#cursors = [...this.#cursors.slice(0, page), ...next ? [next] : []].slice(0, target);
                this.poll.refresh();
            }),
        ]);
    }

    /** @param {Query} changes */
    #filter(changes) {
        this.#query = { ...this.#query, ...changes };
        this.#cursors = [];
        this.poll.refresh();
    }
}
