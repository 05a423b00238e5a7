/** @import { Position } from "./group.js" */
import { path, send, withQuery } from "../core/api.js";
import { h } from "../core/dom.js";
import { plural } from "../core/format.js";
import { openForm } from "../ui/dialog.js";
import { input } from "../ui/forms.js";
import { LocalPages } from "../ui/paging.js";
import { numeric, table } from "../ui/table.js";
import { toast } from "../ui/widgets.js";

/**
 * Deletes a topic's offsets only after the broker's dry run has listed them.
 * @param {string} group @param {string[]} topics Suggestions. @param {() => void} applied
 */
export function deleteOffsets(group, topics, applied) {
    /** @type {Position[]} */
    let offsets = [];
    /** @type {?string} */
    let previewed = null;
    const pages = new LocalPages();

    openForm({
        title: `Delete offsets of ${group}`,
        fields: ({ topic }) => [
            h("p", {}, "The group forgets its position in a topic that it no longer reads. ",
                "If it subscribes again, it starts where its auto.offset.reset says. This cannot be undone."),
            input("Topic", "topic", { required: true, list: "group-topics" }),
            h("datalist", { id: "group-topics" }, [...new Set(topics)].map(value => h("option", { value }))),
            topic === previewed && pages.view(offsets, page => table(page, each => each.partition, [
                ["Partition", each => each.partition],
                numeric("Committed offset", each => each.committed),
                numeric("Lag", each => each.lag),
            ])),
        ],
        action: ({ topic }) => topic === previewed ? "Delete" : "Preview",
        confirmed: () => true,
        submit: async ({ topic }) => {
            const dryRun = topic !== previewed;
            const route = path`/groups/${group}/offsets/${topic.trim()}`;
            ({ offsets } = await send("DELETE", withQuery(route, { dryRun })));
            previewed = topic;
            if (dryRun) return "keep open";
            toast(`Deleted the offsets of ${plural(offsets.length, "partition")}`);
            return applied();
        },
    });
}
