/** @import { Queue } from "./queue.js" */
import { path, send } from "../core/api.js";
import { h } from "../core/dom.js";
import { plural } from "../core/format.js";
import { confirmDeletion, openForm } from "../ui/dialog.js";
import {
    checkbox, durationInput, input, numberInput, optionalDuration, optionalNumber, parsePairs, textArea,
} from "../ui/forms.js";
import { toast } from "../ui/widgets.js";
import { changedPolicies, policyFields } from "./policies.js";

export const createQueue = () => openForm({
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
        const name = values.name.trim();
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

/** @param {Queue | undefined} queue */
const waitingJobs = queue => queue?.backlog == null
    ? "an unknown number"
    : plural(Math.max(0, queue.backlog - (queue.inFlight ?? 0) - (queue.pendingDeadLetters ?? 0)), "job");

/** @param {string} id @param {() => Queue | undefined} current @param {() => unknown} purged */
export const purgeQueue = (id, current, purged) => openForm({
    title: `Purge queue ${id}`,
    fields: () => [
        h("p", {}, "Discards the waiting and delayed jobs of ", h("strong", {}, id), ": ",
            h("strong", {}, waitingJobs(current())), " at the moment."),
        h("p", {}, "They do not become dead letters. Jobs in flight stay. This cannot be undone."),
        input("Type its name to confirm", "name"),
    ],
    action: "Purge",
    confirmed: values => values.name === id,
    change: () => ({ action: "purge", kind: "queue", name: id }),
    submit: async () => {
        toast(`Purged ${plural((await send("POST", path`/queues/${id}/purge`, {})).purged, "job")}`);
        purged();
    },
});

/** @param {string} id */
export const trimQueue = id => openForm({
    title: `Trim queue ${id}`,
    fields: () => h("p", {}, "Deletes the finished jobs, which other groups then cannot read. Unfinished jobs stay."),
    action: "Trim",
    confirmed: () => true,
    submit: async () => toast(`Deleted ${plural((await send("POST", path`/queues/${id}/trim`)).deleted, "job")}`),
});

/** @param {string} id @param {() => unknown} released */
export const releaseJobs = (id, released) => openForm({
    title: `Release the stalled jobs of ${id}`,
    fields: () => [
        h("p", {}, "Takes all jobs from each AMQP receiver that has left its oldest job unsettled for this long, ",
            "and delivers them again. A receiver that was only slow may process them too."),
        durationInput("Stalled for at least", "held", { value: "10m", required: true }),
    ],
    action: "Release",
    submit: async ({ held }) => {
        const heldMs = optionalDuration(held, "Stalled for at least");
        const { consumers, jobs } = await send("POST", path`/queues/${id}/release`, { heldMs });
        toast(consumers === 0
            ? "No consumer has stalled for that long"
            : `Released ${plural(jobs, "job")} of ${plural(consumers, "consumer")}`);
        released();
    },
});

/** @param {string} id */
export function deleteQueue(id, ownsTopic = false) {
    let force = false;
    const submit = async () => {
        await send("DELETE", path`/queues/${id}` + (force ? "?force=true" : ""));
        location.hash = "/queues";
    };
    if (!ownsTopic) return confirmDeletion("queue", id, "Its delivery state is deleted.", submit);

    openForm({
        title: `Delete queue ${id}`,
        fields: () => [
            h("p", {}, `The topics ${id} and ${id}.dlq are deleted too. This cannot be undone.`),
            checkbox("Force: discard unfinished jobs, dead letters and unread records", checked => force = checked),
            input("Type its name to confirm", "name"),
        ],
        action: "Delete",
        confirmed: values => values.name === id,
        change: () => ({ action: "delete", kind: "queue", name: id }),
        submit,
    });
}
