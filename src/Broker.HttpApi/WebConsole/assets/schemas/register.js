/** @import { Values } from "../ui/forms.js" */
/** @import { Schema } from "./schema.js" */
import { path, send } from "../core/api.js";
import { h } from "../core/dom.js";
import { openForm } from "../ui/dialog.js";
import { input, optionalNumber, select, textArea } from "../ui/forms.js";
import { toast } from "../ui/widgets.js";
import { schemaLines, typeName } from "./schema.js";

/** @typedef {{ version: ?number, incompatibilities: string[] }} Verdict */

/** @param {string} text */
const parseReferences = text => text.split(/\r?\n/).filter(line => line.trim()).map(line => {
    const match = /^(.+)=(.+?)(?:@(?:(\d+)|latest))?$/.exec(line.trim());
    if (!match) throw new Error(`Write "${line}" as name=subject or name=subject@version.`);
    return { name: match[1].trim(), subject: match[2].trim(), version: optionalNumber(match[3]) };
});

/** @param {Verdict} [verdict] */
const allowsSaving = verdict => verdict?.incompatibilities.length === 0 && !verdict.version;

/** @param {Verdict} verdict */
function verdictView({ version, incompatibilities }) {
    if (version) return h("div.notice.warn", { role: "status" }, `Version ${version} already has this schema.`);
    if (incompatibilities.length === 0)
        return h("div.notice.good", { role: "status" }, "Valid and compatible. Nothing is saved until you register.");
    return h("div.notice.bad", { role: "status" },
        h("div", {}, h("strong", {}, "Incompatible"), incompatibilities.map(reason => h("p", {}, reason))));
}

/**
 * Shows the verdict first, and then registers exactly the schema that was checked.
 * @param {string} [subject] @param {Schema} [base] The schema to start from.
 */
export function registerSchema(subject, base) {
    /** @type {{ input: string, verdict: Verdict } | undefined} */
    let checked;
    /** @param {Values} values */
    const verdictFor = values => checked?.input === JSON.stringify(values) ? checked.verdict : undefined;
    const types = [base?.type ?? "AVRO", "AVRO", "PROTOBUF", "JSON"];
    const text = base && schemaLines(base).join("\n");
    const references = base?.references.map(each => `${each.name}=${each.subject}@${each.version}`).join("\n");

    openForm({
        title: subject ? `New version of ${subject}` : "Register schema",
        fields: values => {
            const verdict = verdictFor(values);
            return [
                !subject && input("Subject", "subject", { required: true, placeholder: "TOPIC-value" }),
                select("Format", "type", Object.fromEntries(types.map(type => [type, typeName(type)]))),
                textArea("Definition", "schema", { rows: 12, required: true }, text),
                textArea("References, one per line", "references", { rows: 2, placeholder: "name=subject@version" },
                    references),
                verdict ? verdictView(verdict) : null,
            ];
        },
        action: values => allowsSaving(verdictFor(values)) ? "Register" : "Check",
        submit: async values => {
            const name = subject ?? values.subject.trim();
            const saves = allowsSaving(verdictFor(values));
            checked = undefined;
            const result = await send("POST", path`/subjects/${name}/versions?dryRun=${String(!saves)}`,
                { schema: values.schema, type: values.type, references: parseReferences(values.references) });
            if (saves) {
                toast(`Registered version ${result.version} with id ${result.id}`);
                location.hash = path`/schemas/${name}/${result.version}`;
            } else {
                checked = { input: JSON.stringify(values), verdict: result };
            }
            return saves ? undefined : "keep open";
        },
    });
}
