/** @import { Column } from "../ui/table.js" */
import { path } from "../core/api.js";
import { h } from "../core/dom.js";
import { bytes, sentence } from "../core/format.js";
import { LocalPages } from "../ui/paging.js";
import { numeric } from "../ui/table.js";
import { badge, link, muted } from "../ui/widgets.js";

/**
 * @typedef {{ topic: string, partition: number, from: number[], to: number[], bytes: number, reason: string,
 *     explanation: string }} Move
 */

/** Marks the brokers that the other list lacks. @param {number[]} ids @param {number[]} other @param {boolean} isNew */
export const replicas = (ids, other, isNew) => h("div.row.ids", {},
    ids.map(id => badge(`${id}`, other.includes(id) ? "plain" : isNew ? "good" : "warn")));

/** @type {Column<Move>[]} */
const COLUMNS = [
    ["Partition", ({ topic, partition }) => link(path`/raft/${topic}/${partition}`, `${topic}-${partition}`), "mono"],
    ["From", move => replicas(move.from, move.to, false)],
    ["To", move => replicas(move.to, move.from, true)],
    numeric("Data", move => move.bytes || null, bytes),
    ["Reason", move => [badge(sentence(move.reason)), " ", sentence(move.explanation)]],
];

/** @param {string} title @param {string} whenEmpty @param {Column<Move>[]} extraColumns */
export function moveList(title, whenEmpty, extraColumns = []) {
    const pages = new LocalPages();
    return (/** @type {Move[]} */ moves) => h("section.stack", { "aria-label": title },
        h("h2", {}, title),
        moves.length === 0
            ? muted(whenEmpty)
            : pages.table(title.split(" ")[0].toLowerCase(), moves, move => moves.indexOf(move),
                [...COLUMNS, ...extraColumns]));
}
