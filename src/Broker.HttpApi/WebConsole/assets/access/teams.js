/** @import { Column } from "../ui/table.js" */
import { get, send } from "../core/api.js";
import { h } from "../core/dom.js";
import { bytes, count, plural } from "../core/format.js";
import { Poll } from "../core/poll.js";
import { clusterOperations } from "../shell/session.js";
import { confirmChange } from "../ui/confirm.js";
import { input, numberInput, optionalNumber, select } from "../ui/forms.js";
import { PagedList } from "../ui/paging.js";
import { review } from "../ui/review.js";
import { sortedTable } from "../ui/sorting.js";
import { empty } from "../ui/states.js";
import { badge, button, card, meter, muted, needs, toast } from "../ui/widgets.js";

/**
 * @typedef {{ prefix: string, topics: number, partitions: number, maxPartitions: ?number, bytes: number,
 *     maxBytes: ?number, minReplicationFactor: ?number, topicsBelowMinReplicationFactor: number,
 *     allowRestore: boolean }} Team
 */

const RESTORERS = { administrators: "Administrators", team: "The team too" };

/** @param {string} prefix */
const routeOf = prefix => `/teams/${encodeURIComponent(prefix)}`;

/** @param {number} used @param {?number} limit @param {(value: number) => string} format @param {string} label */
const usage = (used, limit, format, label) => limit === null ? format(used) : h("div.row", {},
    meter(limit === 0 ? 1 : used / limit, label),
    `${format(used)} of ${format(limit)}`,
    used >= limit && badge("At limit", "warn"));

/** @type {Column<Team>[]} */
const COLUMNS = [
    ["Prefix", team => team.prefix],
    ["Topics", team => count(team.topics), "number"],
    ["Partitions", team => usage(team.partitions, team.maxPartitions, count, `Partitions of ${team.prefix}`)],
    ["Stored", team => usage(team.bytes, team.maxBytes, bytes, `Stored bytes of ${team.prefix}`)],
    ["Minimum replicas", ({ minReplicationFactor, topicsBelowMinReplicationFactor: below }) =>
        [`${count(minReplicationFactor)} `, below > 0 && badge(`${plural(below, "topic")} below`, "warn")]],
    ["May restore", team => team.allowRestore ? "Yes" : muted("No")],
];

/** @param {string} label @param {string} name @param {?number} [value] */
const limitInput = (label, name, value) =>
    numberInput(label, name, { value: value ?? undefined, placeholder: "No limit" });

/** @param {() => Promise<void>} refresh @param {Team} [team] By default, a new one. */
const editTeam = (refresh, team) => confirmChange({
    title: team ? `Limits of ${team.prefix}` : "Add team",
    fields: () => [
        !team && input("Topic name prefix", "prefix", { required: true, placeholder: "billing." }),
        limitInput("Partitions", "maxPartitions", team?.maxPartitions),
        limitInput("Stored bytes", "maxBytes", team?.maxBytes),
        limitInput("Minimum replication factor", "minReplicationFactor", team?.minReplicationFactor),
        select("Who may restore its topics", "restorers", RESTORERS, team?.allowRestore ? "team" : "administrators"),
        muted("A limit below the usage stops growth, and deletes nothing."),
    ],
    action: "Save",
    dryRun: team ? undefined : ({ prefix }, signal) => review(signal, { action: "create", kind: "team", name: prefix }),
    submit: async values => {
        const prefix = team?.prefix ?? values.prefix;
        // Adding must not lift limits that the prefix already has.
        /** @type {Team[]} */
        const others = team ? [] : (await get("/teams?limit=1000", new AbortController().signal)).items;
        if (others.some(each => each.prefix === prefix)) throw new Error("This team exists. Edit it instead.");
        await send("PUT", routeOf(prefix), {
            maxPartitions: optionalNumber(values.maxPartitions),
            maxBytes: optionalNumber(values.maxBytes),
            minReplicationFactor: optionalNumber(values.minReplicationFactor),
            allowRestore: values.restorers === "team",
        });
        toast("Saved the limits");
        await refresh();
    },
});

/** @param {() => Promise<void>} refresh @param {Team} team */
const removeTeam = (refresh, team) => confirmChange({
    title: "Remove team",
    fields: () => h("p", {}, `Lifts the limits of "${team.prefix}" and keeps its topics.`),
    action: "Remove",
    isDestructive: true,
    submit: () => send("DELETE", routeOf(team.prefix)).then(refresh),
});

const SORTS = {
    Prefix: "prefix", Topics: "topics", Partitions: "partitions", Stored: "bytes",
    "Minimum replicas": "min_replication_factor", "May restore": "allow_restore",
};

/** @param {AbortSignal} lifetime */
export function teamList(lifetime) {
    /** @type {PagedList<Team>} */
    const list = new PagedList(lifetime, "/teams", {}, { sorts: SORTS });
    const refresh = () => list.poll.refresh();
    return () => {
        const permission = needs(clusterOperations(), "Alter");
        return [
            h("div.toolbar", {},
                list.search("Search teams"),
                button("Add team", () => editTeam(refresh), { class: "primary", ...permission })),
            list.view(teams => list.table(teams, team => team.prefix, [
                ...COLUMNS,
                ["Actions", team => [
                    button("Edit", () => editTeam(refresh, team),
                        { ...permission, "aria-label": `Edit ${team.prefix}` }),
                    button("Remove", () => removeTeam(refresh, team),
                        { class: "danger", ...permission, "aria-label": `Remove ${team.prefix}` }),
                ], "number"],
            ]), empty("No teams", "A team is a topic name prefix with limits on partitions and stored bytes.")),
        ];
    };
}

/** The teams of a user who may not see all of them under Access. @param {AbortSignal} lifetime */
export function ownTeams(lifetime) {
    if (clusterOperations().includes("Describe")) return () => null;
    /** @type {Poll<{ items: Team[] }>} */
    const poll = new Poll(lifetime, 5000, signal => get("/teams", signal));
    return () => poll.data?.items.length
        ? card("Team limits", sortedTable("teams", poll.data.items, team => team.prefix, COLUMNS))
        : null;
}
