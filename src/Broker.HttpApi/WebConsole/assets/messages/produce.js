/** @import { Topic } from "../topics/topic.js" */
import { path, send } from "../core/api.js";
import { fromHex, toBase64 } from "../core/bytes.js";
import { h } from "../core/dom.js";
import { openForm } from "../ui/dialog.js";
import { input, numberInput, optionalNumber, parsePairs, select, textArea } from "../ui/forms.js";
import { toast } from "../ui/widgets.js";

const FORMATS = { text: "Text", json: "JSON", hex: "Hex", base64: "Base64", tombstone: "Null (tombstone)" };

/** @param {string} format @param {string} value */
function encode(format, value) {
    if (format === "tombstone") return { value: null };
    if (format === "hex") return { value: toBase64(fromHex(value)), valueEncoding: "base64" };

    // JSON is validated here but sent as typed, so that large numbers keep their digits.
    if (format === "json") JSON.parse(value);
    return { value, valueEncoding: format === "base64" ? "base64" : "text" };
}

/** @param {Topic} topic @param {() => void} produced */
export const produce = (topic, produced) => openForm({
    title: `Produce to ${topic.name}`,
    fields: ({ format }) => [
        input("Key", "key", { placeholder: "None" }),
        textArea("Value", "value", { rows: 6, disabled: format === "tombstone" }),
        h("div.pair", {},
            select("Format", "format", FORMATS),
            numberInput("Partition", "partition", { max: topic.partitionCount - 1, placeholder: "Automatic" })),
        textArea("Headers, one per line", "headers", { rows: 2, placeholder: "name=value" }),
    ],
    action: "Produce",
    submit: async ({ key, value, format, partition, headers }) => {
        const record = {
            key: key || null,
            ...encode(format, value),
            partition: optionalNumber(partition),
            headers: parsePairs(headers),
        };
        const { offsets: [written] } = await send("POST", path`/topics/${topic.name}/records`, { records: [record] });
        toast(`Written to partition ${written.partition} at offset ${written.offset}`);
        produced();
    },
});
