/** @import { Message } from "./record.js" */
import { path, send, sendOrTry } from "../core/api.js";
import { h } from "../core/dom.js";
import { count, plural } from "../core/format.js";
import { confirmChange } from "../ui/confirm.js";
import { numberInput, optionalNumber } from "../ui/forms.js";
import { review } from "../ui/review.js";
import { toast } from "../ui/widgets.js";

/** @typedef {{ partition: number, from: number, before: number, offsets: number }} Range */

const MAX_LISTED = 10;

/** @param {Range[]} ranges */
function describe(ranges) {
    const rest = ranges.slice(MAX_LISTED);
    const offsets = rest.reduce((sum, each) => sum + each.offsets, 0);
    return [
        ...ranges.slice(0, MAX_LISTED).map(({ partition, from, before }) =>
            `the records at offsets ${count(from)} to ${count(before - 1)} of partition ${partition}`),
        ...rest.length > 0 ? [`${plural(offsets, "offset")} of ${plural(rest.length, "more partition")}`] : [],
    ];
}

/**
 * Deletes the ranges of the dry run, so the records that are written after it stay.
 * @param {string} topic @param {string | undefined} queue The queue whose dead letters the topic has.
 * @param {() => unknown} purged @param {Message} [last] Deletes this record and the earlier ones of its partition.
 */
export const purge = (topic, queue, purged, last) => confirmChange({
    title: `Purge ${queue ? `the dead letters of ${queue}` : topic}`,
    fields: () => [
        h("p", {}, "Deletes records for every group, processed or not. A search filter does not apply. ",
            queue ? "That includes the dead letters that any other queue has sent here. " : "",
            "This cannot be undone."),
        !last && numberInput("Partition", "partition", { placeholder: "All" }),
    ],
    action: "Purge",
    typedName: queue ?? topic,
    dryRun: async ({ partition }, signal) => {
        const range = last
            ? { partition: last.partition, before: last.offset + 1 }
            : { partition: optionalNumber(partition) };
        /** @type {{ ranges: Range[] }} */
        const { ranges } = await sendOrTry("POST", path`/topics/${topic}/purge`, range, signal);
        const { refusal } = await review(signal, { action: "purge", kind: "topic", name: topic });
        return {
            refusal: refusal ?? (ranges.length === 0 ? "There are no records to delete." : null),
            discards: describe(ranges),
            result: ranges.map(each => ({ partition: each.partition, offset: each.before })),
        };
    },
    submit: async (_, offsets) => {
        const { deleted } = await send("POST", path`/topics/${topic}/purge`, { offsets });
        toast(`Purged ${plural(deleted, "offset")}`);
        purged();
    },
});
