/** @import { Position } from "./group.js" */
import { path, sendOrTry } from "../core/api.js";
import { h } from "../core/dom.js";
import { plural } from "../core/format.js";
import { confirmChange } from "../ui/confirm.js";
import { input } from "../ui/forms.js";
import { LocalPages } from "../ui/paging.js";
import { numeric, table } from "../ui/table.js";
import { toast } from "../ui/widgets.js";

/** @param {string} group @param {string[]} topics Suggestions. @param {() => void} applied */
export function deleteOffsets(group, topics, applied) {
    const pages = new LocalPages();

    /** @param {string} topic @param {AbortSignal} [signal] @returns {Promise<{ offsets: Position[] }>} */
    const remove = (topic, signal) => sendOrTry("DELETE", path`/groups/${group}/offsets/${topic}`, undefined, signal);

    confirmChange({
        title: `Delete offsets of ${group}`,
        fields: () => [
            h("p", {}, "The group forgets its position in a topic that it no longer reads. ",
                "If it subscribes again, it starts where its auto.offset.reset says. This cannot be undone."),
            input("Topic", "topic", { required: true, list: "group-topics" }),
            h("datalist", { id: "group-topics" }, [...new Set(topics)].map(value => h("option", { value }))),
        ],
        action: "Delete",
        isDestructive: true,
        dryRun: async ({ topic }, signal) => {
            const { offsets } = await remove(topic, signal);
            return {
                view: () => pages.view(offsets, page => table(page, each => each.partition, [
                    ["Partition", each => each.partition],
                    numeric("Committed offset", each => each.committed),
                    numeric("Lag", each => each.lag),
                ])),
                discards: [`the group's position in ${plural(offsets.length, "partition")}`],
            };
        },
        submit: async ({ topic }) => {
            toast(`Deleted the offsets of ${plural((await remove(topic)).offsets.length, "partition")}`);
            applied();
        },
    });
}
