/** @import { Values } from "../ui/forms.js" */
import { send } from "../core/api.js";
import { h } from "../core/dom.js";
import { plural } from "../core/format.js";
import { confirmChange } from "../ui/confirm.js";
import { input, numberInput, select, timeInput } from "../ui/forms.js";
import { LocalPages } from "../ui/paging.js";
import { numeric, table } from "../ui/table.js";
import { toast } from "../ui/widgets.js";

/** @typedef {{ partition: number, from: ?number, to: number }} Move */

const TARGETS = { earliest: "Earliest", latest: "Latest", offset: "Offset", time: "Time" };

/** @param {Values} values */
function targetOf({ to, offset, time }) {
    if (to === "offset") return { offset: Number(offset) };
    return to === "time" ? { time: new Date(time).getTime() } : { to };
}

/** @param {Move[]} moves @param {Values} values */
function lossesOf(moves, values) {
    const skipped = moves.reduce((sum, { from, to }) => sum + Math.max(0, to - (from ?? 0)), 0);
    return skipped > 0 && values.to !== "earliest" ? [`it skips up to ${plural(skipped, "unread record")}`] : [];
}

/**
 * Applies the offsets of the dry run, also if records were written since.
 * @param {string} route @param {string} group @param {string[]} topics Suggestions. @param {() => void} applied
 */
export function resetOffsets(route, group, topics, applied) {
    const pages = new LocalPages();
    confirmChange({
        title: `Reset offsets of ${group}`,
        fields: values => [
            h("p.muted", {}, "Stop the group's consumers first."),
            input("Topic", "topic", { required: true, value: topics[0], list: "group-topics" }),
            h("datalist", { id: "group-topics" }, [...new Set(topics)].map(value => h("option", { value }))),
            h("div.pair", {},
                select("Reset to", "to", TARGETS),
                numberInput("Partition", "partition", { placeholder: "All" })),
            values.to === "offset" && numberInput("Offset", "offset", { required: true }),
            values.to === "time" && timeInput("time"),
        ],
        action: "Apply",
        dryRun: async (values, signal) => {
            const partitions = values.partition ? [Number(values.partition)] : undefined;
            const request = { topic: values.topic, partitions, dryRun: true, ...targetOf(values) };
            /** @type {Move[]} */
            const moves = (await send("POST", `${route}/offsets/reset`, request, signal)).offsets;
            return {
                view: () => pages.view(moves, page => table(page, each => each.partition, [
                    ["Partition", each => each.partition],
                    numeric("Current offset", each => each.from),
                    numeric("New offset", each => each.to),
                ])),
                discards: lossesOf(moves, values),
                result: moves.map(({ partition, to }) => ({ partition, offset: to })),
            };
        },
        submit: async ({ topic }, offsets) => {
            await send("POST", `${route}/offsets/reset`, { topic, offsets });
            toast(`Reset ${plural(offsets.length, "partition")}`);
            applied();
        },
    });
}
