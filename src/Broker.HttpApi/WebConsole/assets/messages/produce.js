/** @import { Topic } from "../topics/topic.js" */
/** @import { Values } from "../ui/forms.js" */
import { path, send } from "../core/api.js";
import { fromHex, toBase64 } from "../core/bytes.js";
import { h } from "../core/dom.js";
import { hasSchemas } from "../shell/session.js";
import { confirmChange } from "../ui/confirm.js";
import {
    EXACT, durationInput, input, numberInput, optionalDuration, optionalNumber, parsePairs, select, textArea,
} from "../ui/forms.js";
import { toast } from "../ui/widgets.js";

const FORMATS = { text: "Text", json: "JSON", hex: "Hex", base64: "Base64", tombstone: "Null (tombstone)" };
const WITH_SCHEMA = { schema: "JSON with a schema" };

/** @param {"key" | "value"} name @param {Values} values */
const withSchema = (name, values) => ({
    [`${name}Encoding`]: "schema",
    [`${name}Subject`]: values[`${name}Subject`] || undefined,
    [`${name}Message`]: values[`${name}Message`] || undefined,
});

/**
 * The JSON of a record, with its keys and values for schemas as they were typed: parsing would round long numbers.
 * @param {Record<string, unknown>} record @param {Values} values
 */
function withTypedJson(record, values) {
    const names = ["key", "value"].filter(name => record[`${name}Encoding`] === "schema");
    for (const name of names) JSON.parse(values[name]);
    return `{${names.map(name => `"${name}":${values[name]},`).join("")}${JSON.stringify(record).slice(1)}`;
}

/** @param {string} topic @param {"key" | "value"} name @param {string} label */
const schemaFields = (topic, name, label) => h("div.pair", { key: `${name} schema` },
    input(`${label} subject`, `${name}Subject`, { placeholder: `${topic}-${name}` }),
    input(`${label} message (Protobuf)`, `${name}Message`, { placeholder: "The first" }));

/** @param {string} format @param {string} value */
function encode(format, value) {
    if (format === "tombstone") return { value: null };
    if (format === "hex") return { value: toBase64(fromHex(value)), valueEncoding: "base64" };

    // JSON is validated here but sent as typed, so that large numbers keep their digits.
    if (format === "json") JSON.parse(value);
    return { value, valueEncoding: format === "base64" ? "base64" : "text" };
}

const jobFields = () => h("div.pair", { key: "job" },
    input("Group id", "groupId", { placeholder: "None", title: "Jobs with one group id are processed in order" }),
    numberInput("Priority", "priority", { max: 9, placeholder: "0 to 9", title: "9 is the highest; default 4" }),
    durationInput("Delay", "delay", { placeholder: "Such as 30s" }),
    durationInput("TTL", "ttl", { placeholder: "Such as 1h" }));

/** @param {Values} values */
const jobOptions = ({ groupId, priority, delay, ttl }) => ({
    groupId: groupId || undefined,
    priority: optionalNumber(priority),
    delayMs: optionalDuration(delay, "Delay"),
    ttlMs: optionalDuration(ttl, "TTL"),
});

/** @param {Topic} topic @param {() => void} produced @param {string} [queue] The name of the topic's queue. */
export const produce = (topic, produced, queue) => confirmChange({
    title: queue ? `Send a job to ${queue}` : `Produce to ${topic.name}`,
    fields: ({ format, keyFormat }) => [
        input("Key", "key", { ...EXACT, placeholder: "None" }),
        hasSchemas() && select("Key format", "keyFormat", { text: "Text", ...WITH_SCHEMA }),
        keyFormat === "schema" && schemaFields(topic.name, "key", "Key"),
        textArea("Value", "value", { rows: 6, disabled: format === "tombstone" }),
        h("div.pair", {},
            select("Format", "format", { ...FORMATS, ...hasSchemas() ? WITH_SCHEMA : {} }),
            numberInput("Partition", "partition", { max: topic.partitionCount - 1, placeholder: "Automatic" })),
        format === "schema" && schemaFields(topic.name, "value", "Value"),
        queue && jobFields(),
        textArea("Headers, one per line", "headers", { rows: 2, placeholder: "name=value" }),
    ],
    action: queue ? "Send" : "Produce",
    submit: async values => {
        const { key, keyFormat, value, format, partition, headers } = values;
        const record = {
            ...key && keyFormat === "schema" ? withSchema("key", values) : { key: key || null },
            ...format === "schema" ? withSchema("value", values) : encode(format, value),
            partition: optionalNumber(partition),
            headers: parsePairs(headers),
            ...queue ? jobOptions(values) : {},
        };
        const body = `{"records":[${withTypedJson(record, values)}]}`;
        const { offsets: [written] } = await send("POST", path`/topics/${topic.name}/records`, body);
        toast(`Written to partition ${written.partition} at offset ${written.offset}`);
        produced();
    },
});
