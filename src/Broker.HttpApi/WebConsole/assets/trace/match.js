/** @import { Tone } from "../ui/widgets.js" */
/** @import { Fate, Letter, Match } from "./search.js" */
import { path, withQuery } from "../core/api.js";
import { h } from "../core/dom.js";
import { count, dateTime } from "../core/format.js";
import { table } from "../ui/table.js";
import { badge, link, muted } from "../ui/widgets.js";

/** @type {Record<string, [label: string, tone: Tone, meaning?: string]>} */
const FATES = {
    "passed": ["Passed", "good", "The group has committed a later offset."],
    "not-reached": ["Not reached", "plain"],
    "waiting": ["Waiting", "plain"],
    "delayed": ["Delayed", "warn"],
    "locked": ["Locked", "warn"],
    "in-transaction": ["In a transaction", "warn", "Its acknowledgement is not committed yet."],
    "dead-lettering": ["Becoming a dead letter", "bad"],
    "finished": ["Finished", "good", "Acknowledged, dead-lettered, discarded or skipped. Which one is not stored."],
    "unknown": ["Unknown", "plain", "The partition's leader is unavailable."],
};

/** @type {Record<string, [label: string, tone: Tone]>} */
const LETTERS = {
    waiting: ["Dead letter, waiting", "bad"],
    handled: ["Dead letter, handled or purged", "good"],
    redriven: ["Dead letter, redriven", "good"],
    skipped: ["Dead letter, skipped by a redrive", "warn"],
    routed: ["Dead letter", "warn"],
    unknown: ["Dead letter, state unknown", "warn"],
};

/** @param {number | null} number */
const deliveries = number => `${count(number)} ${number === 1 ? "delivery" : "deliveries"}`;

/** @param {Fate} fate @param {Match} match @param {Match[]} all */
function detailOf(fate, match, all) {
    if (fate.state === "locked") return fate.clientId === null ? "" : `By ${fate.clientId} at ${fate.host}`;
    if (fate.delayedUntil !== null) return `Until ${dateTime(fate.delayedUntil)}`;
    const letter = all.find(({ deadLetter: from }) => from?.group === fate.group && from.topic === match.topic
        && from.partition === match.partition && from.offset === match.offset);
    return fate.state === "finished" && letter ? `Became a dead letter in ${letter.topic}.` : FATES[fate.state]?.[2];
}

/** @param {Letter} letter */
const originOf = letter => h("p", {},
    `Failed in ${letter.group} (${letter.reason})`,
    letter.topic !== null && ` after ${deliveries(letter.deliveryCount)} of ${letter.topic}-${letter.partition}`
        + ` at offset ${letter.offset}`,
    letter.error ? `: ${letter.error}` : ".");

/** @param {Match} match */
const identifiers = match => Object.entries({
    "Key": match.key, "Message id": match.messageId, "Correlation id": match.correlationId,
    "Exchange": match.exchange, "Routing key": match.routingKey,
}).filter(([, value]) => value !== null).map(([label, value]) => h("span.verbatim", {}, muted(`${label} `), value));

/** Opens the record. @param {Match} match */
const routeOf = ({ topic, partition, offset, isTransient }) => isTransient
    ? withQuery(path`/queues/${topic}`, { offset })
    : withQuery(path`/topics/${topic}`, { start: "offset", partition, offset, open: true });

/** One stored copy of the message. @param {Match} match @param {Match[]} all */
export function matchCard(match, all) {
    const { topic, partition, offset, deadLetter } = match;
    const position = `${topic}-${partition} at offset ${offset}`;
    const [label, tone] = LETTERS[deadLetter?.state ?? ""] ?? LETTERS.unknown;
    return h("section.card", { key: position, "aria-label": position },
        h("header", {},
            h("h2", {}, link(routeOf(match), match.queue ?? topic),
                muted(`${match.queue === null ? "" : ` in ${match.virtualHost}`}`
                    + ` · partition ${partition} · offset ${offset}`)),
            h("div.row", {}, deadLetter && badge(label, tone), muted(dateTime(match.timestamp)))),
        h("div.stack", {},
            h("div.row", {}, identifiers(match)),
            deadLetter && originOf(deadLetter),
            match.groups.length > 0 && table(match.groups, fate => fate.group, [
                ["Group", fate => link(path`/${fate.isShareGroup ? "queues" : "groups"}/${fate.group}`,
                    fate.group === topic ? match.queue ?? topic : fate.group)],
                ["State", fate => badge(FATES[fate.state]?.[0] ?? fate.state, FATES[fate.state]?.[1])],
                ["Deliveries", fate => count(fate.deliveryCount), "number"],
                ["Detail", fate => detailOf(fate, match, all), "words"],
            ]),
            !match.hasAllGroups
                && muted("Groups may be missing: a coordinator is unavailable, or there are too many."),
            match.hasAllGroups && match.groups.length === 0 && !deadLetter
                && muted("No group that you may view reads this topic.")));
}
