/** @import { Values } from "../ui/forms.js" */
/** @import { Plan } from "./plan.js" */
import { get, send, statusOf, withQuery } from "../core/api.js";
import { h } from "../core/dom.js";
import { formView } from "../ui/dialog.js";
import { input, option, textArea } from "../ui/forms.js";
import { empty } from "../ui/states.js";
import { card, download, heading, muted, tabs } from "../ui/widgets.js";
import { planView } from "./plan.js";

const TABS = { export: "Export", plan: "Plan" };
const PRUNE = "Also delete what the file does not list";
const NOTE = "# note: ";

const scopeFields = () => h("div.pair", {},
    input("Name prefixes", "prefix", { placeholder: "All; or orders., billing." }),
    input("Sections", "only", { placeholder: "All; or topics, queues" }));

/** @param {Values} values */
const scopeOf = ({ prefix, only }) => ({ prefix, only });

/** @param {unknown} error @returns {never} */
function explain(error) {
    if (statusOf(error) !== 404) throw error;
    throw new Error("Setup files need the broker executable. With an embedded broker, run broker export or apply.");
}

/** A browser refuses to read a file that changed after it was chosen. @param {File} file @param {Element} form */
async function contentOf(file, form) {
    try {
        return new Blob([await file.arrayBuffer()]);
    } catch {
        Object.assign(form.querySelector("[type=file]") ?? {}, { value: "" });
        throw new Error(`The file ${file.name} has changed or moved since you chose it. Choose it again.`);
    }
}

/** @param {AbortSignal} lifetime */
function exportTab(lifetime) {
    /** @type {string[]} */
    let notes = [];
    const form = formView({
        fields: () => [
            h("p", {}, "Saves the topics, queues, exchanges, configs and access rules that you may see. ",
                "It contains no records and no passwords."),
            scopeFields(),
        ],
        action: "Download export",
        submit: async values => {
            notes = [];
            /** @type {string} */
            const file = await get(withQuery("/setup", scopeOf(values)), lifetime, text => text).catch(explain);
            notes = file.split("\n").filter(line => line.startsWith(NOTE)).map(line => line.slice(NOTE.length));
            download([file], "setup.yaml");
        },
    });
    return () => [
        card("Export the cluster", form()),
        notes.length > 0 && card("Not carried over", h("pre", {}, notes.join("\n"))),
    ];
}

function planTab() {
    /** @type {?Plan} */
    let plan = null;
    const view = planView();
    const form = formView({
        fields: () => [
            input("Setup file", "file", { type: "file" }),
            textArea("Or paste it", "text", { rows: 6, placeholder: "topics:\n  - name: orders\n    partitions: 6" }),
            scopeFields(),
            option(PRUNE),
            muted("A plan changes nothing. To apply the file, run broker apply --yes."),
        ],
        action: "Show plan",
        changed: () => plan = null,
        submit: async (values, element) => {
            plan = null;
            const file = /** @type {File} */ (/** @type {unknown} */ (values.file));
            if (!file.name === !values.text.trim()) throw new Error("Either choose a file or paste one.");
            const route = withQuery("/setup/plan", { ...scopeOf(values), prune: PRUNE in values || null });
            plan = await send("POST", route, file.name ? await contentOf(file, element) : values.text).catch(explain);
        },
    });
    return () => [card("Compare a file with the cluster", form()), plan && view(plan)];
}

/** @param {AbortSignal} lifetime @param {string} [name] */
export function setupPage(lifetime, name) {
    const tab = name || "export";
    if (!Object.hasOwn(TABS, tab)) return () => empty("Page not found");
    const content = tab === "plan" ? planTab() : exportTab(lifetime);
    return () => [heading("Setup"), tabs("/setup", TABS, tab), h("div.stack", {}, content())];
}
