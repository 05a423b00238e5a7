/** @import { Content } from "../core/dom.js" */
/** @import { Topic } from "./topic.js" */
import { ownTeams } from "../access/teams.js";
import { path, send } from "../core/api.js";
import { h } from "../core/dom.js";
import { bytes, compact, count } from "../core/format.js";
import { session } from "../shell/session.js";
import { openForm } from "../ui/dialog.js";
import { input, numberInput, optionalNumber, parsePairs, textArea } from "../ui/forms.js";
import { PagedList } from "../ui/paging.js";
import { empty } from "../ui/states.js";
import { numeric, table } from "../ui/table.js";
import { badge, button, heading, link, needs } from "../ui/widgets.js";
import { restoreList, restoreTopic } from "./restore.js";
import { topicStatus } from "./topic.js";

/**
 * @typedef {{ bytes: ?number, recordsInPerSecond: ?number, bytesInPerSecond: ?number, bytesOutPerSecond: ?number,
 *     consumers: number }} Usage
 */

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

const needsCreate = () => needs(session.data?.canCreateTopics ? ["Create"] : [], "Create");

export const createTopicButton = () => button("Create topic", createTopic, { class: "primary", ...needsCreate() });

/** @param {AbortSignal} lifetime @param {Content} whenEmpty */
export function topicList(lifetime, whenEmpty) {
    /** @type {PagedList<Topic & { usage: Usage }>} */
    const list = new PagedList(lifetime, "/topics", { sort: "name", usage: true });
    const view = () => list.view(topics => table(topics, topic => topic.name, [
        list.sortable("name", ["Name", ({ name, internal }) =>
            [link(path`/topics/${name}`, name), " ", internal && badge("Internal")]]),
        ["Status", topicStatus],
        list.sortable("partitions", numeric("Partitions", topic => topic.partitionCount)),
        numeric("Replicas", topic => topic.replicationFactor),
        list.sortable("bytes", ["Size on disk", ({ usage }) => bytes(usage.bytes), "number"]),
        list.sortable("records_in", ["Records in/s", ({ usage }) => compact(usage.recordsInPerSecond), "number"]),
        list.sortable("bytes_in", ["Bytes in/s", ({ usage }) => bytes(usage.bytesInPerSecond), "number"]),
        list.sortable("bytes_out", ["Bytes out/s", ({ usage }) => bytes(usage.bytesOutPerSecond), "number"]),
        list.sortable("consumers", ["Consumers", ({ name, usage }) =>
            usage.consumers ? link(path`/topics/${name}/consumers`, count(usage.consumers)) : 0, "number"]),
    ]), whenEmpty);
    return { list, view };
}

/** @param {AbortSignal} lifetime */
export function topicListPage(lifetime) {
    const { list, view } = topicList(lifetime, empty("No topics yet", "Create a topic to start producing."));
    const restores = restoreList(lifetime);
    const teams = ownTeams(lifetime);
    return () => [
        heading("Topics", [button("Restore from backup", restoreTopic, needsCreate()), createTopicButton()]),
        restores(),
        teams(),
        h("div.row", {}, list.search("Search topics"), list.toggle("Internal topics", "internal")),
        view(),
    ];
}
