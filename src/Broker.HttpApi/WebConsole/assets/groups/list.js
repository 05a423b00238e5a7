import { path } from "../core/api.js";
import { h } from "../core/dom.js";
import { PagedList } from "../ui/paging.js";
import { empty, failure } from "../ui/states.js";
import { table } from "../ui/table.js";
import { brokerName, heading, link } from "../ui/widgets.js";
import { stateBadge } from "./members.js";

const TEXTS = {
    groups: { title: "Consumer groups", hint: "A group appears when a consumer joins it or commits an offset." },
    queues: { title: "Queues", hint: "A queue is a share group. Try broker queue consume --help." },
};

/** @param {number[]} brokers */
const incomplete = (brokers = []) =>
    brokers.length > 0 && failure(`This list may be incomplete: no response from broker ${brokers.join(", ")}.`);

/** @param {AbortSignal} lifetime @param {"groups" | "queues"} kind */
export function groupListPage(lifetime, kind) {
    /** @type {PagedList<{ id: string, type: string, state: string, coordinator: number }>} */
    const list = new PagedList(lifetime, `/${kind}`);
    return () => [
        heading(TEXTS[kind].title),
        h("div.row", {}, list.search(`Search ${kind}`)),
        incomplete(list.poll.data?.unavailable),
        list.view(groups => table(groups, group => group.id, [
            ["Name", ({ id }) => link(path`/${kind}/${id}`, id)],
            ["State", group => stateBadge(group.state)],
            ["Type", group => group.type],
            ["Coordinator", group => brokerName(group.coordinator)],
        ]), empty(`No ${kind} yet`, TEXTS[kind].hint)),
    ];
}
