/** @import { Content } from "../core/dom.js" */
/** @import { Poll } from "../core/poll.js" */
import { ApiError, statusOf } from "../core/api.js";
import { h } from "../core/dom.js";
import { sentence } from "../core/format.js";
import { button } from "./widgets.js";

export const loading = () => h("div.state.loading", { role: "status" }, "Loading…");

/** @param {string} title @param {Content} hint */
export const empty = (title, hint = null) => h("div.state", {}, h("strong", {}, title), h("p", {}, hint));

/** @param {unknown} error @param {Content} extra */
export const failure = (error, extra = null) => error != null && h("div.notice",
    { role: "alert", class: statusOf(error) === 403 ? "warn" : "bad" },
    h("div", {},
        h("strong", {}, sentence(error instanceof Error ? error.message : String(error))),
        error instanceof ApiError && h("p", {}, error.remedy)),
    extra);

/**
 * The loading state, the error or the data. Data from before an error stays visible, marked as stale.
 * @template T @param {Poll<T>} poll @param {(data: T) => Content} view
 */
export function loaded(poll, view) {
    const { data, error } = poll;
    return h("div.stack", {},
        failure(error, [data !== undefined && "Showing earlier data", button("Retry", () => poll.refresh())]),
        data === undefined ? !error && loading() : h("div.stack", { class: error && "stale" }, view(data)));
}
