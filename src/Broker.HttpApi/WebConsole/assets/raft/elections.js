/** @import { Election, RaftGroup } from "./replicas.js" */
import { h } from "../core/dom.js";
import { clock, dateTime, duration } from "../core/format.js";
import { sortedTable } from "../ui/sorting.js";
import { empty } from "../ui/states.js";
import { brokerColor, brokerName, muted } from "../ui/widgets.js";
import { words } from "./replicas.js";

const MAX_ELECTIONS = 20;

/** @type {Map<string, Election[]>} */
const seen = new Map();

/** Adds the elections that this tab has shown and restarted brokers have forgotten. @param {RaftGroup} group */
export function withEarlierElections(group) {
    // Of the reports on one term, the winner's comes first, and then the earliest.
    const elections = [...seen.get(group.id) ?? [], ...group.elections]
        .sort((a, b) => b.term - a.term || Number(!a.reason) - Number(!b.reason) || a.time - b.time)
        .filter((each, index, all) => each.term !== all[index - 1]?.term)
        .slice(0, MAX_ELECTIONS);
    seen.set(group.id, elections);
    return { ...group, elections };
}

/** One segment per term, as wide as the time until the next election. @param {RaftGroup} group */
export function timeline({ elections, time: now, leader: current }, limit = elections.length) {
    const terms = elections.slice(0, limit).map(({ term, leader, time }, index) => h("span", {
        key: term,
        title: `Term ${term}: broker ${leader}, elected at ${clock(time)}`,
        style: { ...brokerColor(leader), "flex-grow": Math.max(1, (elections[index - 1]?.time ?? now) - time) },
    }, h("span", {}, "Broker "), leader)).reverse();
    return h("div.timeline", {}, terms, current === null && h("span.leaderless", { title: "No leader" }, "?"));
}

/** @param {RaftGroup} group */
export function electionHistory(group) {
    const oldest = group.elections.at(-1);
    if (!oldest) return empty("No recent elections", "Brokers keep a limited history in memory.");
    return [
        h("div", {}, timeline(group), h("div.x-axis", {}, muted(dateTime(oldest.time).slice(0, -4)), muted("Now"))),
        sortedTable("elections", group.elections, election => election.term, [
            ["Term", ({ term }) => term],
            ["Leader", ({ leader }) => brokerName(leader)],
            ["Elected", ({ time }) => dateTime(time)],
            ["Cause", ({ reason }) => reason ? words(reason) : muted("Not reported")],
            ["Age", ({ time }) => duration(Math.max(0, group.time - time)), "number", {}, ({ time }) => -time],
        ]),
    ];
}
