import { get, path } from "../core/api.js";
import { h, redraw } from "../core/dom.js";
import { openDialog } from "../ui/dialog.js";
import { failure, loading } from "../ui/states.js";
import { button } from "../ui/widgets.js";

/** @typedef {{ title: string, text: string, related: { name: string, title: string }[] }} Runbook */

/** Backticks enclose code. @param {string} text */
export const withCode = text => text.split("`").map((part, index) => index % 2 === 1 ? h("code", {}, part) : part);

/** Shows the manual's entry for a health condition. @param {string} condition */
export function openRunbook(condition) {
    /** @type {Runbook | undefined} */
    let entry;
    /** @type {unknown} */
    let error = null;
    const closed = new AbortController();

    /** @param {string} name */
    async function load(name) {
        try {
            entry = await get(path`/runbooks/${name}`, closed.signal);
            error = null;
        } catch (failed) {
            error = failed;
        }
        redraw();
    }

    void load(condition);
    openDialog("Runbook", close => () => [
        failure(error),
        entry ? h("div.runbook", {}, h("h3", {}, entry.title), h("p", {}, withCode(entry.text))) : !error && loading(),
        h("div.row", {},
            (entry?.related ?? []).map(({ name, title }) => button(title, () => load(name))),
            button("Close", close)),
    ], "wide").addEventListener("close", () => closed.abort());
}
