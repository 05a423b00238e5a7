import { path } from "../core/api.js";
import { h } from "../core/dom.js";
import { count, sentence } from "../core/format.js";
import { badge, button, link, muted } from "../ui/widgets.js";
import { openRunbook, withCode } from "./runbook.js";

/**
 * @typedef {{ type: string, name: string, partition: ?number }} Resource
 * @typedef {{ severity: "error" | "warning" | "note", cause: string, remedy: ?string, topic: ?string,
 *     partition: ?number, broker: ?number, condition: ?string, resources: Resource[] }} Problem
 * @typedef {{ status: "healthy" | "warning" | "unhealthy", problems: Problem[], problemCount: number,
 *     warnings: Problem[] }} Health
 */

const SHOWN = 3;
const LISTED = 100;
const TONES = /** @type {const} */ ({
    healthy: "good", note: "plain", warning: "warn", error: "bad", unhealthy: "bad",
});

/** @type {Record<string, ((name: string) => string) | undefined>} */
const ROUTES = {
    topic: name => path`/topics/${name}`,
    queue: name => path`/queues/${name}`,
    group: name => path`/groups/${name}`,
    subject: name => path`/schemas/${name}`,
    broker: name => path`/brokers/${name}`,
    team: () => "/access/teams",
    principal: () => "/access/acls",
};

/** A pattern of generated names has no page. @param {Resource} resource */
function resourceLink({ type, name, partition }) {
    const route = ROUTES[type];
    const label = type === "broker" ? `Broker ${name}` : partition === null ? name : `${name}-${partition}`;
    return route !== undefined && !name.endsWith("*") && link(route(name), label);
}

/** @param {Problem} problem */
function problemView({ severity, cause, remedy, topic, partition, broker, condition, resources }) {
    const others = resources.filter(({ type, name }) => type !== "broker" || name !== `${broker}`);
    const all = broker === null ? others : [{ type: "broker", name: `${broker}`, partition: null }, ...others];
    return h("li", {},
        badge(sentence(severity), TONES[severity]),
        h("div", {},
            h("strong", {}, topic ? cause : sentence(cause)),
            remedy && h("p.muted", {}, "Remedy: ", withCode(remedy)),
            all.length > 0 && h("p.affected", {}, all.map(resourceLink))),
        topic !== null && partition !== null && link(path`/raft/${topic}/${partition}`, "Raft group"),
        condition !== null && button("Runbook", () => openRunbook(condition)));
}

/**
 * @param {Problem[]} problems
 * @param {number} total
 * @param {string} label
 */
const listView = (problems, total, label) => total > 0 && h("div", {},
    h("ul.problems", { "aria-label": label }, problems.slice(0, SHOWN).map(problemView)),
    total > SHOWN && h("details", {},
        h("summary", {}, `${count(total - SHOWN)} more`),
        h("ul.problems", {}, problems.slice(SHOWN, LISTED).map(problemView)),
        total > LISTED && muted("Run broker cluster health --all for the rest.")));

/** @param {Health} health */
export const healthView = ({ status, problems, problemCount, warnings }) => h("section.card",
    { "aria-label": "Health" },
    h("div.row", {},
        h("h2", {}, "Health"),
        badge(sentence(status), TONES[status]),
        status === "healthy" && warnings.length > 0
            && badge(`${count(warnings.length)} note${warnings.length > 1 ? "s" : ""}`, "plain"),
        problemCount + warnings.length === 0 && muted("No problems found.")),
    listView(problems, problemCount, "Problems"),
    listView(warnings, warnings.length, "Warnings"));
