/** @import { Values } from "../ui/forms.js" */
/** @import { Schema } from "./schema.js" */
import { path, sendOrTry } from "../core/api.js";
import { h } from "../core/dom.js";
import { confirmChange } from "../ui/confirm.js";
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

/** @param {Verdict} verdict */
function verdictView({ version, incompatibilities }) {
    if (version) return h("div.notice.warn", { role: "status" }, `Version ${version} already has this schema.`);
    if (incompatibilities.length === 0)
        return h("div.notice.good", { role: "status" }, "Valid and compatible. Nothing is saved until you register.");
    return h("div.notice.bad", { role: "status" },
        h("div", {}, h("strong", {}, "Incompatible"), incompatibilities.map(reason => h("p", {}, reason))));
}

/** @param {string} [subject] @param {Schema} [base] The schema to start from. */
export function registerSchema(subject, base) {
    const types = [base?.type ?? "AVRO", "AVRO", "PROTOBUF", "JSON"];
    const text = base && schemaLines(base).join("\n");
    const references = base?.references.map(each => `${each.name}=${each.subject}@${each.version}`).join("\n");

    /** @param {Values} values @param {AbortSignal} [signal] */
    const register = (values, signal) => sendOrTry("POST", path`/subjects/${subject ?? values.subject}/versions`,
        { schema: values.schema, type: values.type, references: parseReferences(values.references) }, signal);

    confirmChange({
        title: subject ? `New version of ${subject}` : "Register schema",
        fields: () => [
            !subject && input("Subject", "subject", { required: true, placeholder: "TOPIC-value" }),
            select("Format", "type", Object.fromEntries(types.map(type => [type, typeName(type)]))),
            textArea("Definition", "schema", { rows: 12, required: true }, text),
            textArea("References, one per line", "references", { rows: 2, placeholder: "name=subject@version" },
                references),
        ],
        action: "Register",
        dryRun: async (values, signal) => {
            /** @type {Verdict} */
            const verdict = await register(values, signal);
            const isBlocked = verdict.incompatibilities.length > 0 || Boolean(verdict.version);
            return { view: () => verdictView(verdict), isBlocked };
        },
        submit: async values => {
            const { version, id } = await register(values);
            toast(`Registered version ${version} with id ${id}`);
            location.hash = path`/schemas/${subject ?? values.subject}/${version}`;
        },
    });
}
