/** @import { Content } from "../core/dom.js" */
/** @import { Values } from "../ui/forms.js" */
/** @import { Topic } from "./topic.js" */
import { ownTeams } from "../access/teams.js";
import { path, sendOrTry } from "../core/api.js";
import { h } from "../core/dom.js";
import { bytes, compact, count } from "../core/format.js";
import { session } from "../shell/session.js";
import { confirmChange } from "../ui/confirm.js";
import { input, numberInput, optionalNumber, parsePairs, textArea } from "../ui/forms.js";
import { PagedList } from "../ui/paging.js";
import { empty } from "../ui/states.js";
import { numeric } from "../ui/table.js";
import { badge, button, heading, link, needs } from "../ui/widgets.js";
import { REPLICATION_RISKS } from "./replication.js";
import { restoreList, restoreTopic } from "./restore.js";
import { topicStatus } from "./topic.js";

/**
 * @typedef {{ bytes: ?number, recordsInPerSecond: ?number, bytesInPerSecond: ?number, bytesOutPerSecond: ?number,
 *     consumers: number }} Usage
 */

/** @param {Values} values @param {AbortSignal} [signal] */
const create = ({ name, partitions, replicas, configs }, signal) => sendOrTry("POST", "/topics", {
    name,
    partitions: optionalNumber(partitions),
    replicationFactor: optionalNumber(replicas),
    configs: Object.fromEntries(parsePairs(configs).map(({ key, value }) => [key, value.trim()])),
}, signal);

const createTopic = () => confirmChange({
    title: "Create topic",
    fields: () => [
        input("Name", "name", { required: true }),
        h("div.pair", {},
            numberInput("Partitions", "partitions", { min: 1, placeholder: "Cluster default" }),
            numberInput("Replication factor", "replicas", { min: 1, placeholder: "Cluster default" })),
        textArea("Configuration, one setting per line", "configs", { placeholder: "name=value" }),
    ],
    action: "Create",
    dryRun: async (values, signal) => {
        await create(values, signal);
        return { warnings: values.replicas in REPLICATION_RISKS ? [REPLICATION_RISKS[values.replicas]] : [] };
    },
    submit: async values => {
        await create(values);
        location.hash = path`/topics/${values.name}`;
    },
});

const needsCreate = () => needs(session.data?.canCreateTopics ? ["Create"] : [], "Create");

export const createTopicButton = () => button("Create topic", createTopic, { class: "primary", ...needsCreate() });

const SORTS = {
    Name: "name", Status: "status", Partitions: "partitions", Replicas: "replicas", "Size on disk": "bytes",
    "Records in/s": "records_in", "Bytes in/s": "bytes_in", "Bytes out/s": "bytes_out", Consumers: "consumers",
};

/** @param {AbortSignal} lifetime @param {Content} whenEmpty @param {string} [listName] */
export function topicList(lifetime, whenEmpty, listName) {
    /** @type {PagedList<Topic & { usage: Usage }>} */
    const list = new PagedList(
        lifetime, "/topics", { sort: "name", usage: true }, { name: listName, sorts: SORTS, toggles: ["internal"] });
    const view = () => list.view(topics => list.table(topics, topic => topic.name, [
        ["Name", ({ name, internal }) => [link(path`/topics/${name}`, name), " ", internal && badge("Internal")],
            "name"],
        ["Status", topicStatus],
        numeric("Partitions", topic => topic.partitionCount),
        numeric("Replicas", topic => topic.replicationFactor),
        numeric("Size on disk", ({ usage }) => usage.bytes, bytes),
        numeric("Records in/s", ({ usage }) => usage.recordsInPerSecond, compact),
        numeric("Bytes in/s", ({ usage }) => usage.bytesInPerSecond, bytes),
        numeric("Bytes out/s", ({ usage }) => usage.bytesOutPerSecond, bytes),
        ["Consumers", ({ name, usage }) =>
            usage.consumers ? link(path`/topics/${name}/consumers`, count(usage.consumers))
                : count(list.poll.data?.unavailable?.length ? null : 0), "number"],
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
