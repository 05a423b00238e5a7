/** @import { Message } from "./record.js" */
import { path, send } from "../core/api.js";
import { h } from "../core/dom.js";
import { plural } from "../core/format.js";
import { openForm } from "../ui/dialog.js";
import { input, numberInput, optionalNumber } from "../ui/forms.js";
import { toast } from "../ui/widgets.js";

/**
 * @param {string} topic @param {() => unknown} purged
 * @param {Message} [last] Deletes this record and the earlier ones of its partition.
 */
export const purge = (topic, purged, last) => openForm({
    title: `Purge ${topic}`,
    fields: () => [
        h("p", {},
            last ? `Deletes the records of partition ${last.partition} up to and including offset ${last.offset}`
                : "Deletes all records",
            ", for every group, processed or not. A search filter does not apply. This cannot be undone."),
        !last && numberInput("Partition", "partition", { placeholder: "All" }),
        input("Type its name to confirm", "name"),
    ],
    action: "Purge",
    confirmed: values => values.name === topic,
    change: () => ({ action: "purge", kind: "topic", name: topic }),
    submit: async ({ partition }) => {
        const range = last
            ? { partition: last.partition, before: last.offset + 1 }
            : { partition: optionalNumber(partition) };
        const { deleted } = await send("POST", path`/topics/${topic}/purge`, range);
        toast(`Purged ${plural(deleted, "offset")}`);
        purged();
    },
});
