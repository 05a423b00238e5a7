/** @import { Line } from "./diff.js" */
/** @import { Schema } from "./schema.js" */
import { get, path } from "../core/api.js";
import { h } from "../core/dom.js";
import { count } from "../core/format.js";
import { Poll } from "../core/poll.js";
import { numberInput, valuesOf } from "../ui/forms.js";
import { PagedList } from "../ui/paging.js";
import { loaded } from "../ui/states.js";
import { table } from "../ui/table.js";
import { badge, button, card, figures, heading, link, muted } from "../ui/widgets.js";
import { difference } from "./diff.js";
import { registerSchema } from "./register.js";
import { schemaCard, schemaLines, typeName } from "./schema.js";

/**
 * @typedef {{ name: string, type: ?string, latestVersion: number, versionCount: number, compatibility: string,
 *     mode: string, deleted: boolean }} Subject
 * @typedef {{ version: number, id: number, type: string, deleted: boolean }} VersionSummary
 * @typedef {{ version: number, previous: ?number, deleted: boolean, schema: Schema }} Version
 */

const MAX_DIFF_LINES = 5000;
const MARKS = { same: "  ", added: "+ ", removed: "- ", skipped: "  " };

/** @param {Version} version */
const comparable = ({ schema }) => [
    ...schema.references.map(each => `reference ${each.name}: ${each.subject}, version ${each.version}`),
    ...schemaLines(schema),
];

/** @param {Line[]} lines */
const diffView = lines => lines.length === 0 ? muted("No differences") : [
    h("pre.diff", { tabindex: 0 },
        lines.slice(0, MAX_DIFF_LINES).map(({ kind, text }) => h("div", { class: kind }, MARKS[kind] + text))),
    lines.length > MAX_DIFF_LINES && muted(`Showing the first ${count(MAX_DIFF_LINES)} lines.`),
];

/** @param {AbortSignal} lifetime @param {string} name @param {string} version A number, or "latest". */
export function subjectPage(lifetime, name, version = "latest") {
    const route = path`/subjects/${name}`;
    let base = "";

    /** @type {Poll<Subject>} */
    const subject = new Poll(lifetime, 3000, signal => get(route, signal));
    /** @type {PagedList<VersionSummary>} */
    const versions = new PagedList(lifetime, `${route}/versions`);
    const selected = new Poll(lifetime, 10_000, async signal => {
        /** @type {Version} */
        const shown = await get(route + path`/versions/${version}`, signal);
        const number = base || shown.previous;
        /** @type {?Version} */
        const other = number ? await get(route + path`/versions/${number}`, signal) : null;
        return { shown, other, lines: other ? difference(comparable(other), comparable(shown)) : [] };
    });

    /** @param {Event} event */
    function onsubmit(event) {
        event.preventDefault();
        ({ base } = valuesOf(event));
        selected.refresh();
    }

    return () => [
        heading(name, [
            subject.data?.deleted && badge("Deleted", "warn"),
            button("New version", () => registerSchema(name, selected.data?.shown.schema),
                { class: "primary", disabled: !selected.data && !selected.error }),
        ], link("/schemas", "Schemas")),
        loaded(subject, ({ type, versionCount, compatibility, mode }) => [
            figures({
                Format: typeName(type),
                Versions: count(versionCount),
                Compatibility: compatibility,
                Mode: mode,
            }),
            h("form.toolbar", { onsubmit },
                numberInput("Compare with version", "base", { min: 1, placeholder: "Previous" }),
                h("button", {}, "Compare")),
            loaded(selected, ({ shown, other, lines }) => [
                h("div.row", {}, h("h2", {}, `Version ${shown.version}`), shown.deleted && badge("Deleted", "warn")),
                other && card(`Changes from version ${other.version}`, diffView(lines)),
                schemaCard(shown.schema),
            ]),
            versions.view(items => table(items, each => each.version, [
                ["Version", each => [
                    link(path`/schemas/${name}/${each.version}`, `Version ${each.version}`),
                    " ",
                    each.deleted && badge("Deleted"),
                ]],
                ["Format", each => typeName(each.type)],
                ["Schema id", each => link(path`/schema/${each.id}`, `${each.id}`), "number"],
            ]), null),
        ]),
    ];
}
