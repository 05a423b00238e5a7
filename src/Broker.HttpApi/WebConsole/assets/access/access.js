import { h } from "../core/dom.js";
import { clusterOperations } from "../shell/session.js";
import { empty } from "../ui/states.js";
import { heading, tabs } from "../ui/widgets.js";
import { aclList } from "./acls.js";
import { protectionList } from "./protections.js";
import { quotaList } from "./quotas.js";
import { teamList } from "./teams.js";
import { userList } from "./users.js";

const TABS = { users: "Users", acls: "ACLs", quotas: "Quotas", teams: "Teams", protections: "Protections" };

/** @param {AbortSignal} lifetime @param {string} tab @param {string | undefined} search */
function openTab(lifetime, tab, search) {
    switch (tab) {
        case "users": return userList(lifetime);
        case "acls": return aclList(lifetime, search);
        case "quotas": return quotaList(lifetime);
        case "teams": return teamList(lifetime);
        case "protections": return protectionList(lifetime);
        default: return () => empty("Page not found");
    }
}

/** @param {AbortSignal} lifetime @param {string} [name] The tab. @param {string} [search] */
export function accessPage(lifetime, name, search) {
    const tab = name || (clusterOperations().includes("Describe") ? "users" : "quotas");
    const content = openTab(lifetime, tab, search);
    return () => [heading("Access"), tabs("/access", TABS, tab), h("div.stack", {}, content())];
}
