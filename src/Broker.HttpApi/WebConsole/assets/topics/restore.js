/** @import { Values } from "../ui/forms.js" */
import { get, sendOrTry } from "../core/api.js";
import { h } from "../core/dom.js";
import { bytes, dateTime } from "../core/format.js";
import { Poll } from "../core/poll.js";
import { confirmChange } from "../ui/confirm.js";
import { input, option } from "../ui/forms.js";
import { sortedTable } from "../ui/sorting.js";
import { numeric, table } from "../ui/table.js";
import { card } from "../ui/widgets.js";

/**
 * @typedef {{ point: number, time: string, notes: string[],
 *     topics: { name: string, partitions: number, bytes: number, groups: string[] }[] }} Plan
 * @typedef {{ topic: string, partitions: number, finishedPartitions: number, remainingOffsets: number,
 *     problem: ?string }} Restore
 */

const WITH_GROUPS = "Restore group offsets";
const ACCEPT_LOSS = "Leave out missing or corrupt records";

/** @param {Plan} plan */
const planView = plan => h("div.stack", {},
    h("p", {}, `Backup point ${plan.point}, taken at ${dateTime(Date.parse(plan.time))}.`),
    ...plan.notes.map(note => h("p", {}, note)),
    table(plan.topics, topic => topic.name, [
        ["Topic", topic => topic.name],
        numeric("Partitions", topic => topic.partitions),
        ["Size", topic => bytes(topic.bytes), "number"],
        ["Groups", topic => topic.groups.join(", ")],
    ]));

/** @param {Values} values @param {object} when @param {AbortSignal} [signal] @returns {Promise<Plan>} */
const restore = (values, when, signal) => sendOrTry("POST", "/restores", {
    topic: values.topic,
    newName: values.newName || undefined,
    withGroups: WITH_GROUPS in values,
    acceptDataLoss: ACCEPT_LOSS in values,
    ...when,
}, signal);

/** Restores exactly the point of the dry run. */
export const restoreTopic = () => confirmChange({
    title: "Restore from backup",
    fields: () => [
        input("Topic or queue", "topic", { required: true }),
        input("Local time, or empty for its last backup", "time", { type: "datetime-local", step: 1 }),
        input("New name", "newName", { placeholder: "The original name" }),
        option(WITH_GROUPS),
        option(ACCEPT_LOSS),
    ],
    action: "Restore",
    dryRun: async (values, signal) => {
        const plan = await restore(values, values.time ? { time: new Date(values.time).toISOString() } : {}, signal);
        return { view: () => planView(plan), result: plan.point };
    },
    submit: (values, point) => restore(values, { point }),
});

/** Shows nothing unless a restore is in progress. @param {AbortSignal} lifetime */
export function restoreList(lifetime) {
    /** @type {Poll<{ restores: Restore[] }>} */
    const poll = new Poll(lifetime, 3000, signal => get("/restores", signal));
    /** @param {Restore[]} restores */
    const view = restores => card("Restores", sortedTable("restores", restores, each => each.topic, [
        ["Topic", each => each.topic],
        ["Partitions", each => `${each.finishedPartitions} of ${each.partitions}`],
        numeric("Offsets left", each => each.remainingOffsets),
        ["Problem", each => each.problem],
    ]));
    return () => poll.data?.restores.length ? view(poll.data.restores) : null;
}
