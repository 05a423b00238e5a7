/** @import { Column } from "../ui/table.js" */
/** @import { Topic } from "./topic.js" */
import { replicas } from "../balancer/moves.js";
import { get, path, sendOrTry } from "../core/api.js";
import { h } from "../core/dom.js";
import { bytes, plural } from "../core/format.js";
import { Poll } from "../core/poll.js";
import { confirmChange } from "../ui/confirm.js";
import { numberInput } from "../ui/forms.js";
import { LocalPages } from "../ui/paging.js";
import { numeric, table } from "../ui/table.js";
import { brokerColor, card, link, meter, muted, toast } from "../ui/widgets.js";

/** @typedef {{ partition: number, from: number[], to: number[], bytes: number, bytesLeft: number }} Move */

/** @type {Column<Move>[]} */
const COLUMNS = [
    ["Partition", move => move.partition],
    ["From", move => replicas(move.from, move.to, false)],
    ["To", move => replicas(move.to, move.from, true)],
    numeric("To copy", move => move.bytesLeft, bytes),
];

/** @type {Record<string, string>} By replication factor. */
export const REPLICATION_RISKS = {
    1: "With one replica, the loss of a disk loses records, and the topic is unavailable while its broker is stopped.",
    2: "With two replicas, writes fail while either broker is stopped.",
};

/** @param {Move[]} moves */
const bytesLeft = moves => moves.reduce((sum, move) => sum + move.bytesLeft, 0);

/** @param {Move[]} moves */
const summaryOf = moves => moves.length === 0
    ? "No partition needs a change."
    : `This changes ${plural(moves.length, "partition")}, and copies ${bytes(bytesLeft(moves))}.`;

/** @param {Topic} topic @param {() => void} started */
export function changeReplication({ name, replicationFactor }, started) {
    const pages = new LocalPages();

    /** @param {string} factor @param {AbortSignal} [signal] @returns {Promise<{ moves: Move[], refusal: ?string }>} */
    const change = (factor, signal) =>
        sendOrTry("PUT", path`/topics/${name}/replication`, { replicationFactor: Number(factor) }, signal);

    confirmChange({
        title: `Replication factor of ${name}`,
        fields: () =>
            numberInput("Replicas of each partition", "factor", { min: 1, value: replicationFactor, required: true }),
        action: "Start",
        dryRun: async ({ factor }, signal) => {
            const { moves, refusal } = await change(factor, signal);
            return {
                refusal,
                isBlocked: moves.length === 0,
                warnings: moves.length > 0 && factor in REPLICATION_RISKS ? [REPLICATION_RISKS[factor]] : [],
                view: () => [
                    h("p", {}, summaryOf(moves)),
                    moves.length > 0 && pages.view(moves, page => table(page, move => move.partition, COLUMNS)),
                ],
            };
        },
        submit: async ({ factor }) => {
            await change(factor);
            toast(`Changing the replication factor to ${factor}`);
            started();
        },
    });
}

/** The topic's reassignments in progress. @param {AbortSignal} lifetime @param {string} name */
export function replicationProgress(lifetime, name) {
    /** @type {Map<number, number>} The bytes of the moves seen so far, because a finished one is no longer listed. */
    const seen = new Map();
    const pages = new LocalPages();
    /** @type {Poll<Move[]>} */
    const poll = new Poll(lifetime, 3000, async signal => {
        /** @type {{ moves: Move[] }} */
        const { moves } = await get(path`/topics/${name}/replication`, signal);
        if (moves.length === 0) seen.clear();
        for (const move of moves) seen.set(move.partition, move.bytes);
        return moves;
    });

    /** @param {Move[]} moves */
    function view(moves) {
        const total = [...seen.values()].reduce((sum, each) => sum + each, 0);
        const done = total > 0 ? 1 - bytesLeft(moves) / total : 1 - moves.length / seen.size;
        return card("Moving replicas", h("div.stack", {},
            h("div.row", { style: brokerColor(1) }, meter(done, "Progress"),
                muted(`${plural(moves.length, "partition")} and ${bytes(bytesLeft(moves))} left`)),
            pages.table("moves", moves, move => move.partition, COLUMNS)), link("/balancer", "Cancel or inspect"));
    }

    return { refresh: () => poll.refresh(), view: () => poll.data?.length ? view(poll.data) : null };
}
