/** @import { Queue } from "./queue.js" */
import { get, path, send, withQuery } from "../core/api.js";
import { h } from "../core/dom.js";
import { plural } from "../core/format.js";
import { confirmChange, confirmDeletion } from "../ui/confirm.js";
import {
    durationInput, input, numberInput, option, optionalDuration, optionalNumber, parsePairs, textArea,
} from "../ui/forms.js";
import { review } from "../ui/review.js";
import { toast } from "../ui/widgets.js";
import { nameOf } from "./names.js";
import { changedPolicies, policyFields } from "./policies.js";

export const createQueue = () => confirmChange({
    title: "Create queue",
    fields: values => [
        h("p", {}, "A queue keeps each job until a worker finishes it or it moves to the queue's dead-letter topic."),
        input("Name", "name", { required: true }),
        h("div.pair", {},
            numberInput("Partitions", "partitions", { min: 1, placeholder: "Cluster default" }),
            numberInput("Replication factor", "replicas", { min: 1, placeholder: "Cluster default" })),
        numberInput("Backlog limit in MiB per partition", "limit", { min: 1, placeholder: "1024" }),
        ...policyFields(values),
        textArea("Group and topic configuration, one setting per line", "configs", { placeholder: "name=value" }),
    ],
    action: "Create",
    submit: async values => {
        const name = values.name;
        const { created } = await send("POST", "/queues", {
            name,
            partitions: optionalNumber(values.partitions),
            replicationFactor: optionalNumber(values.replicas),
            maxBytes: values.limit ? Number(values.limit) * 2 ** 20 : undefined,
            ...changedPolicies(values),
            configs: Object.fromEntries(parsePairs(values.configs).map(({ key, value }) => [key, value.trim()])),
        });
        if (!created) toast("The queue already exists; its settings stay");
        location.hash = path`/queues/${name}`;
    },
});

/** @param {Queue} queue @param {AbortSignal} signal @returns {Promise<Queue>} */
const reload = ({ id }, signal) => get(path`/queues/${id}`, signal);

/** @param {Queue} queue */
const waitingJobs = ({ backlog, inFlight, pendingDeadLetters }) => backlog === null
    ? "an unknown number of jobs"
    : plural(Math.max(0, backlog - (inFlight ?? 0) - (pendingDeadLetters ?? 0)), "job");

/** @param {Queue} queue @param {() => unknown} purged */
export const purgeQueue = (queue, purged) => confirmChange({
    title: `Purge queue ${nameOf(queue)}`,
    fields: () => h("p", {}, "Discards the waiting and delayed jobs, also those that arrive until you confirm. ",
        "They do not become dead letters. Jobs in flight stay. This cannot be undone."),
    action: "Purge",
    typedName: nameOf(queue),
    dryRun: async (_, signal) => ({
        // A review needs a permission on the topic of that name, which only a queue's own topic has.
        ...queue.ownsTopic ? await review(signal, { action: "purge", kind: "queue", name: queue.id }) : {},
        discards: [`${waitingJobs(await reload(queue, signal))} at the moment`],
    }),
    submit: async () => {
        toast(`Purged ${plural((await send("POST", path`/queues/${queue.id}/purge`, {})).purged, "job")}`);
        purged();
    },
});

/** @param {Queue} queue */
export const trimQueue = queue => confirmChange({
    title: `Trim queue ${nameOf(queue)}`,
    fields: () => h("p", {}, "Deletes the finished jobs, which other groups then cannot read. Unfinished jobs stay."),
    action: "Trim",
    isDestructive: true,
    dryRun: async (_, signal) => ({
        // The readers are only the slowest of each partition, as last measured.
        discards: [
            "all finished jobs that another group has not read, also those that finish until you confirm",
            ...(await reload(queue, signal)).readers.map(({ group, jobs }) =>
                `at least ${plural(jobs, "such job")} of ${group ? `group ${group}` : "another group"}`),
        ],
    }),
    submit: async () => toast(`Deleted ${plural((await send("POST", path`/queues/${queue.id}/trim`)).deleted, "job")}`),
});

/** @param {Queue} queue @param {() => unknown} released */
export const releaseJobs = (queue, released) => confirmChange({
    title: `Release the stalled jobs of ${nameOf(queue)}`,
    fields: () => [
        h("p", {}, "Takes all jobs from each AMQP receiver that has left its oldest job unsettled for this long, ",
            "and delivers them again. A receiver that was only slow may process them too."),
        durationInput("Stalled for at least", "held", { value: "10m", required: true }),
    ],
    action: "Release",
    submit: async ({ held }) => {
        const heldMs = optionalDuration(held, "Stalled for at least");
        const { consumers, jobs } = await send("POST", path`/queues/${queue.id}/release`, { heldMs });
        toast(consumers === 0
            ? "No consumer has stalled for that long"
            : `Released ${plural(jobs, "job")} of ${plural(consumers, "consumer")}`);
        released();
    },
});

/** @param {Queue} queue */
export function deleteQueue(queue) {
    const { id, ownsTopic } = queue;
    const consequence = ownsTopic ? "Its topic and dead letters are deleted too." : "Its delivery state is deleted.";
    confirmDeletion("queue", nameOf(queue), consequence, {
        option: ownsTopic && option("force", "Force: discard unfinished jobs, dead letters and unread records"),
        dryRun: async (_, signal) => ownsTopic
            ? review(signal, { action: "delete", kind: "queue", name: id })
            : { discards: [`the delivery state of ${waitingJobs(await reload(queue, signal))}`] },
        submit: async ({ force }) => {
            await send("DELETE", withQuery(path`/queues/${id}`, { force: force && true }));
            location.hash = "/queues";
        },
    });
}
