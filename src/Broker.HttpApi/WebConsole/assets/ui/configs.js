/** @import { Content } from "../core/dom.js" */
/** @import { Values } from "./forms.js" */
import { get, send } from "../core/api.js";
import { h } from "../core/dom.js";
import { bytes, duration } from "../core/format.js";
import { Poll } from "../core/poll.js";
import { readQuery, writeQuery } from "../core/query.js";
import { confirmChange } from "./confirm.js";
import { input, searchBox } from "./forms.js";
import { review } from "./review.js";
import { sortedTable } from "./sorting.js";
import { empty, loaded } from "./states.js";
import { badge, button, muted, needs, toast } from "./widgets.js";

/**
 * @typedef {{ name: string, value: ?string, isDefault: boolean, isOverridden: boolean, isReadOnly: boolean,
 *     isSensitive: boolean }} Config
 */

/** @param {Config} config */
function readable({ name, value }) {
    const amount = Number(value);
    if (!Number.isSafeInteger(amount) || amount < 1000) return null;
    if (name.endsWith(".bytes")) return ` (${bytes(amount)})`;
    return name.endsWith(".ms") ? ` (${duration(amount)})` : null;
}

/**
 * @param {AbortSignal} lifetime @param {string} route
 * @param {{ kind: string, name: string, names?: RegExp, listsOnlyOverrides?: boolean }} options The resource, the
 *     settings to show, and whether the route omits those that are not set.
 */
export function configEditor(lifetime, route, { kind, name: resource, names = /./, listsOnlyOverrides = false }) {
    /** @type {Poll<{ configs: Config[] }>} */
    const poll = new Poll(lifetime, 3000, signal => get(route, signal));
    const initialSearch = readQuery("search") ?? "";

    /**
     * @param {string} title @param {string} action @param {() => Content} fields
     * @param {(values: Values) => Record<string, ?string>} configsOf
     */
    const change = (title, action, fields, configsOf) => confirmChange({
        title,
        fields,
        action,
        dryRun: (values, signal) =>
            review(signal, { action: "configure", kind, name: resource, configs: configsOf(values) }),
        submit: async values => {
            const configs = configsOf(values);
            await send("PATCH", route, { configs });
            toast(`Updated ${Object.keys(configs)}`);
            await poll.refresh();
        },
    });

    /** @param {Config} config */
    const edit = ({ name, value }) =>
        change(`Edit ${name}`, "Save", () => input("Value", "value", { value }), values => ({ [name]: values.value }));

    const add = () => change("Add setting", "Save",
        () => [input("Name", "name", { required: true }), input("Value", "value")],
        ({ name, value }) => ({ [name]: value }));

    /** @param {Config} config */
    const reset = ({ name }) => change(`Reset ${name}`, "Reset",
        () => h("p", {}, "The default applies immediately."), () => ({ [name]: null }));

    /** @param {Config[]} configs @param {object} permission */
    const list = (configs, permission) => sortedTable("", configs, each => each.name, [
        ["Name", each => each.name, "mono"],
        ["Value", each => each.isSensitive ? muted("hidden") : [each.value, muted(readable(each))], "mono"],
        ["Source", each =>
            each.isOverridden ? badge("Overridden", "warn") : muted(each.isDefault ? "Default" : "Broker setting")],
        ["Actions", each => each.isReadOnly ? muted("Read-only") : [
            each.isOverridden
                && button("Reset", () => reset(each), { ...permission, "aria-label": `Reset ${each.name}` }),
            button("Edit", () => edit(each), { ...permission, "aria-label": `Edit ${each.name}` }),
        ], "number"],
    ]);

    return (/** @type {{ operations: string[] }} */ { operations }) => [
        h("div.toolbar", {},
            searchBox("Search settings", text => writeQuery({ search: text.trim() || null }), initialSearch),
            listsOnlyOverrides
                && button("Add setting", add, { class: "primary", ...needs(operations, "AlterConfigs") })),
        loaded(poll, ({ configs }) => {
            const search = readQuery("search")?.toLowerCase() ?? "";
            const shown = configs.filter(({ name }) => names.test(name) && name.includes(search));
            if (shown.length === 0) return empty(search ? "No matches" : "No settings");
            return list(shown, needs(operations, "AlterConfigs"));
        }),
    ];
}
