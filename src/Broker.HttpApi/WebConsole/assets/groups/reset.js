/** @import { Values } from "../ui/forms.js" */
import { send } from "../core/api.js";
import { h } from "../core/dom.js";
import { plural } from "../core/format.js";
import { openForm } from "../ui/dialog.js";
import { input, numberInput, select, timeInput } from "../ui/forms.js";
import { LocalPages } from "../ui/paging.js";
import { numeric, table } from "../ui/table.js";
import { toast } from "../ui/widgets.js";

const TARGETS = { earliest: "Earliest", latest: "Latest", offset: "Offset", time: "Time" };

/** @param {Values} values */
function targetOf({ to, offset, time }) {
    if (to === "offset") return { offset: Number(offset) };
    return to === "time" ? { time: new Date(time).getTime() } : { to };
}

/**
 * Applies a reset only after the same input has been previewed.
 * @param {string} route @param {string} group @param {string[]} topics Suggestions. @param {() => void} applied
 */
export function resetOffsets(route, group, topics, applied) {
    /** @type {{ partition: number, from: ?number, to: number }[]} */
    let changes = [];
    let previewed = "";
    const pages = new LocalPages();
    const isPreviewed = (/** @type {Values} */ values) => JSON.stringify(values) === previewed;

    openForm({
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
            isPreviewed(values) && pages.view(changes, page => table(page, each => each.partition, [
                ["Partition", each => each.partition],
                numeric("Current offset", each => each.from),
                numeric("New offset", each => each.to),
            ])),
        ],
        action: values => isPreviewed(values) ? "Apply" : "Preview",
        submit: async values => {
            const dryRun = !isPreviewed(values);
            const partitions = values.partition ? [Number(values.partition)] : undefined;
            const request = { topic: values.topic, partitions, dryRun, ...targetOf(values) };
            changes = (await send("POST", `${route}/offsets/reset`, request)).offsets;
            previewed = JSON.stringify(values);
            if (dryRun) return "keep open";
            toast(`Reset ${plural(changes.length, "partition")}`);
            return applied();
        },
    });
}
