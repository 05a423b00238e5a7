import { path } from "../core/api.js";
import { h } from "../core/dom.js";
import { count } from "../core/format.js";
import { LocalPages } from "../ui/paging.js";
import { badge, link, muted } from "../ui/widgets.js";

/**
 * @typedef {{ problem: ?string,
 *     subtopologies: { id: string, sourceTopics: string[], repartitionSourceTopics: string[],
 *         repartitionSinkTopics: string[], changelogTopics: string[] }[],
 *     members: { id: string, processId: string, endpoint: ?string, activeTasks: string[], standbyTasks: string[] }[]
 * }} Streams
 */

const TASKS_SHOWN = 16;

/** @param {string[]} ids */
const tasks = ids => ids.length === 0 ? muted("–") : h("div.row", {},
    ids.slice(0, TASKS_SHOWN).map(id => badge(id)),
    ids.length > TASKS_SHOWN && muted(`and ${count(ids.length - TASKS_SHOWN)} more`));

/** @param {string[]} names */
const topics = names =>
    names.length === 0 ? muted("–") : h("div.row", {}, names.map(name => link(path`/topics/${name}`, name)));

/** The tasks and the topology of a Kafka Streams application. */
export function streamsSections() {
    const memberPages = new LocalPages();
    const topologyPages = new LocalPages();
    return (/** @type {Streams} */ { members, subtopologies }) => h("div.stack", {},
        members.length > 0 && h("h2", {}, "Tasks"),
        members.length > 0 && memberPages.table("tasks", members, member => member.id, [
            ["Member id", member => member.id, "mono muted"],
            ["Process", member => member.processId, "mono"],
            ["Endpoint", member => member.endpoint ?? muted("–"), "mono nowrap"],
            ["Active", member => tasks(member.activeTasks)],
            ["Standby", member => tasks(member.standbyTasks)],
        ]),
        h("h2", {}, "Topology"),
        topologyPages.table("topology", subtopologies, part => part.id, [
            ["Subtopology", part => part.id],
            ["Reads", part => topics([...part.sourceTopics, ...part.repartitionSourceTopics])],
            ["Repartitions to", part => topics(part.repartitionSinkTopics)],
            ["Changelogs", part => topics(part.changelogTopics)],
        ]));
}
