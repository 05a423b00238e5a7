import { path, send } from "../core/api.js";
import { h } from "../core/dom.js";
import { confirmDeletion, openForm } from "../ui/dialog.js";
import { checkbox, input, numberInput, optionalNumber, parsePairs, textArea } from "../ui/forms.js";
import { toast } from "../ui/widgets.js";

export const createQueue = () => openForm({
    title: "Create queue",
    fields: () => [
        h("p", {}, "A queue keeps each job until a worker finishes it or it moves to the queue's dead-letter topic."),
        input("Name", "name", { required: true }),
        h("div.pair", {},
            numberInput("Partitions", "partitions", { min: 1, placeholder: "Cluster default" }),
            numberInput("Replication factor", "replicas", { min: 1, placeholder: "Cluster default" })),
        numberInput("Backlog limit in MiB per partition", "limit", { min: 1, placeholder: "1024" }),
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
            configs: Object.fromEntries(parsePairs(values.configs).map(({ key, value }) => [key, value.trim()])),
        });
        if (!created) toast("The queue already exists; its settings stay");
        location.hash = path`/queues/${name}`;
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
            checkbox("Force: discard unfinished jobs and dead letters", checked => force = checked),
            input("Type its name to confirm", "name"),
        ],
        action: "Delete",
        confirmed: values => values.name === id,
        submit,
    });
}
