import { h } from "../core/dom.js";
import { count } from "../core/format.js";
import { LocalPages } from "../ui/paging.js";
import { empty } from "../ui/states.js";
import { badge, muted } from "../ui/widgets.js";

/**
 * @typedef {{ id: string, clientId: string, host: string, assignment: { topic: string, partition: number }[] }} Member
 */

const ASSIGNMENT_SHOWN = 8;

/**
 * Kafka's "Empty" would suggest a queue without records, and knows no AMQP or HTTP consumers.
 * @param {string} state @param {number} [consumers]
 */
export function stateBadge(state, consumers = 0) {
    const shown = state === "Empty" && consumers > 0 ? "Stable" : state;
    return shown === "Empty" ? badge("No members") : badge(shown, shown === "Stable" ? "good" : "warn");
}

/** @param {Member} member */
const assignmentOf = ({ assignment }) => h("div.row", {},
    assignment.slice(0, ASSIGNMENT_SHOWN).map(({ topic, partition }) => badge(`${topic}-${partition}`)),
    assignment.length > ASSIGNMENT_SHOWN && muted(`and ${count(assignment.length - ASSIGNMENT_SHOWN)} more`));

export function memberList() {
    const pages = new LocalPages();
    return (/** @type {Member[]} */ members) => members.length === 0
        ? empty("No members", "No consumer is connected.")
        : pages.table("members", members, member => member.id, [
            ["Client id", member => member.clientId, "mono"],
            ["Member id", member => member.id, "mono muted"],
            ["Host", member => member.host, "mono nowrap"],
            ["Assignment", assignmentOf],
        ]);
}
