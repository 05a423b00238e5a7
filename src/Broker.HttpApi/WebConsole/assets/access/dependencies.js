import { get } from "../core/api.js";
import { h } from "../core/dom.js";
import { sentence } from "../core/format.js";
import { Poll } from "../core/poll.js";

/** @typedef {{ principal: string, isDenied: boolean, description: string, remedy: string }} Dependency */

const MAX_SHOWN = 10;

/**
 * The work that the broker does with the permissions of users.
 * @param {AbortSignal} lifetime @returns {Poll<Dependency[]>}
 */
export const pollDependencies = lifetime => new Poll(lifetime, 30000, signal => get("/acls/dependencies", signal));

/** @param {Poll<Dependency[]>} poll @param {(each: Dependency) => boolean} isShown */
export const dependencyNotices = (poll, isShown) => (poll.data ?? []).filter(isShown).slice(0, MAX_SHOWN)
    .map(each => h("div.notice.warn", { role: "status" },
        h("div", {}, h("strong", {}, sentence(each.description)), h("p", {}, each.remedy))));
