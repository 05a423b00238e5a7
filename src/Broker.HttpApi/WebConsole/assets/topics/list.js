/** @import { Topic } from "./topic.js" */
import { path, send } from "../core/api.js";
import { h } from "../core/dom.js";
import { session } from "../shell/session.js";
import { openForm } from "../ui/dialog.js";
import { input, numberInput, optionalNumber, parsePairs, textArea } from "../ui/forms.js";
import { PagedList } from "../ui/paging.js";
import { empty } from "../ui/states.js";
import { numeric, table } from "../ui/table.js";
import { badge, button, heading, link, needs } from "../ui/widgets.js";
import { topicStatus } from "./topic.js";

const createTopic = () => openForm({
    title: "Create topic",
    fields: () => [
        input("Name", "name", { required: true }),
        h("div.pair", {},
            numberInput("Partitions", "partitions", { min: 1, placeholder: "Cluster default" }),
            numberInput("Replication factor", "replicas", { min: 1, placeholder: "Cluster default" })),
        textArea("Configuration, one setting per line", "configs", { placeholder: "name=value" }),
    ],
    action: "Create",
    submit: async values => {
        const name = values.name.trim();
        await send("POST", "/topics", {
            name,
            partitions: optionalNumber(values.partitions),
            replicationFactor: optionalNumber(values.replicas),
            configs: Object.fromEntries(parsePairs(values.configs).map(({ key, value }) => [key, value.trim()])),
        });
        location.hash = path`/topics/${name}`;
    },
});

/** @param {AbortSignal} lifetime */
export function topicListPage(lifetime) {
    /** @type {PagedList<Topic>} */
    const list = new PagedList(lifetime, "/topics");
    return () => [
        heading("Topics", button("Create topic", createTopic,
            { class: "primary", ...needs(session.data?.canCreateTopics ? ["Create"] : [], "Create") })),
        h("div.row", {}, list.search("Search topics"), list.toggle("Internal topics", "internal")),
        list.view(topics => table(topics, topic => topic.name, [
            ["Name", ({ name, internal }) => [link(path`/topics/${name}`, name), " ", internal && badge("Internal")]],
            ["Status", topicStatus],
            numeric("Partitions", topic => topic.partitionCount),
            numeric("Replication factor", topic => topic.replicationFactor),
        ]), empty("No topics yet", "Create a topic to start producing.")),
    ];
}
