import { path } from "../core/api.js";
import { h } from "../core/dom.js";
import { count, sentence } from "../core/format.js";
import { badge, link, muted } from "../ui/widgets.js";

/**
 * @typedef {{ severity: "error" | "warning" | "note", cause: string, remedy: ?string, topic: ?string,
 *     partition: ?number }} Problem
 * @typedef {{ status: "healthy" | "warning" | "unhealthy", problems: Problem[], problemCount: number,
 *     warnings: Problem[] }} Health
 */

const SHOWN = 3;
const LISTED = 100;
const TONES = /** @type {const} */ ({
    healthy: "good", note: "plain", warning: "warn", error: "bad", unhealthy: "bad",
});

/** @param {Problem} problem */
const problemView = ({ severity, cause, remedy, topic, partition }) => h("li", {},
    badge(sentence(severity), TONES[severity]),
    h("div", {}, h("strong", {}, topic ? cause : sentence(cause)), remedy && h("p.muted", {}, `Remedy: ${remedy}`)),
    topic !== null && partition !== null && link(path`/raft/${topic}/${partition}`, "Raft group"));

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
            && badge(`${count(warnings.length)} warning${warnings.length > 1 ? "s" : ""}`, "warn"),
        problemCount + warnings.length === 0 && muted("No problems found.")),
    listView(problems, problemCount, "Problems"),
    listView(warnings, warnings.length, "Warnings"));
