/** @import { Column } from "../ui/table.js" */
import { table } from "../ui/table.js";
import { badge, brokerName, card, muted } from "../ui/widgets.js";

/** @typedef {{ from: number, to: number, up: boolean, roundTripMs: ?number, relay: ?number }} Link */

/** Beyond this many brokers, the matrix shows only those of a link that is down, and then the lowest ids. */
const MAX_BROKERS = 12;

/** @param {Link | undefined} link */
function linkCell(link) {
    if (!link) return muted("–");
    if (!link.up) return badge(link.relay === null ? "Down" : `Down, via ${link.relay}`, "bad");
    return link.roundTripMs === null ? "Up" : `${link.roundTripMs.toFixed(link.roundTripMs < 10 ? 2 : 0)} ms`;
}

/** A matrix with a row for each broker that dials. @param {{ items: Link[] }} links */
export function linksCard({ items }) {
    const byPair = new Map(items.map(link => [`${link.from}>${link.to}`, link]));
    const ids = [...new Set([...items.filter(link => !link.up), ...items].flatMap(link => [link.from, link.to]))];
    const shown = ids.slice(0, MAX_BROKERS).sort((one, other) => one - other);
    /** @type {Column<number>[]} */
    const columns = shown.map(to => [`To ${to}`, from => linkCell(byPair.get(`${from}>${to}`))]);
    return items.length > 0 && card(
        "Links",
        table(shown, id => id, [["From", brokerName], ...columns]),
        muted(ids.length > shown.length ? `${shown.length} of ${ids.length} brokers` : "Round trips between brokers"));
}
