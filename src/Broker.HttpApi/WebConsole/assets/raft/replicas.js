/** @import { Tone } from "../ui/widgets.js" */
import { h } from "../core/dom.js";
import { count, sentence } from "../core/format.js";
import { badge, brokerColor, meter } from "../ui/widgets.js";

/**
 * @typedef {{ broker: number, role: string, term: ?number, matchIndex: ?number, lag: ?number, lastContactMs: ?number,
 *     inSync: boolean, conditions: string[] }} Replica
 * @typedef {{ term: number, leader: number, time: number, reason: ?string }} Election
 * @typedef {{ topic: string, partition: number, time: number, leader: ?number, term: number, lastIndex: ?number,
 *     commitIndex: ?number, highWatermark: ?number, hibernating: boolean, replicas: Replica[],
 *     elections: Election[], id: string }} RaftGroup
 */

/** @type {Record<string, Tone>} */
const ROLE_TONES = { leader: "good", unreachable: "bad", candidate: "warn", preCandidate: "warn", starting: "warn" };

/** Turns "storageFull" into "Storage full". @param {string} name */
export const words = name => sentence(name.replace(/[A-Z]/g, letter => ` ${letter.toLowerCase()}`));

/** @param {Replica} replica */
export const roleBadge = ({ role }) => badge(words(role), ROLE_TONES[role]);

/** @param {RaftGroup} group */
export function groupStatus({ leader, replicas, hibernating }) {
    if (leader === null) return badge("Unavailable", "bad");

    // A hibernating leader may not notice that its followers are gone.
    const voters = replicas.filter(({ role }) => role !== "learner" && role !== "observer");
    const unreachable = voters.filter(({ role }) => role === "unreachable");
    if (hibernating && 2 * unreachable.length >= voters.length) return badge("No quorum", "bad");
    if (replicas.some(replica => !replica.inSync)) return badge("Degraded", "warn");
    return hibernating ? badge("Hibernating") : badge("In sync", "good");
}

/** @param {RaftGroup} group @param {Replica} replica */
export const progress = ({ lastIndex }, { broker, matchIndex }) =>
    meter(lastIndex ? (matchIndex ?? 0) / lastIndex : 0, `Log replicated to broker ${broker}`);

/** @param {RaftGroup} group */
export const replicaStrip = group => h("div.replicas", {}, group.replicas.map(replica =>
    h("div.replica", { key: replica.broker, class: replica.role, style: brokerColor(replica.broker) },
        h("span.node", {}, replica.broker),
        h("span", {}, replica.role === "follower" && replica.lag ? `Lag ${count(replica.lag)}` : words(replica.role)),
        progress(group, replica))));

/** The replicas on a circle, with a line from the leader to each. @param {RaftGroup} group */
export function diagram({ replicas, leader, hibernating }) {
    const nodes = replicas.map((replica, index) => {
        const angle = 2 * Math.PI * index / replicas.length;
        return { ...replica, x: 100 * Math.sin(angle), y: -75 * Math.cos(angle) };
    });
    const from = nodes.find(node => node.broker === leader);
    const viewBox = `-150 -125 300 ${Math.max(...nodes.map(node => node.y)) + 178}`;
    return h("svg.diagram", { viewBox, role: "img", "aria-label": "Replication from the leader to its followers" },
        h("g", { class: !hibernating && "active" }, from && nodes.map(({ x, y, role }) =>
            h("line", { x1: from.x, y1: from.y, x2: x, y2: y, class: role, style: brokerColor(from.broker) }))),
        nodes.map(({ x, y, broker, role }) =>
            h("g", { class: role, style: brokerColor(broker), transform: `translate(${x} ${y})` },
                h("circle", { r: 24 }),
                h("text.id", { y: 6 }, broker),
                h("text", { y: y < 0 ? -33 : 42 }, words(role)))));
}
