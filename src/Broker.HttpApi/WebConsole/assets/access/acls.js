/** @import { Values } from "../ui/forms.js" */
import { send, statusOf, withQuery } from "../core/api.js";
import { h } from "../core/dom.js";
import { plural } from "../core/format.js";
import { clusterOperations } from "../shell/session.js";
import { confirmChange } from "../ui/confirm.js";
import { input, option, select } from "../ui/forms.js";
import { PagedList } from "../ui/paging.js";
import { review } from "../ui/review.js";
import { empty } from "../ui/states.js";
import { badge, button, muted, needs, toast } from "../ui/widgets.js";
import { dependencyNotices, pollDependencies } from "./dependencies.js";

/**
 * @typedef {{ principal: string, operation: string, resourceType: string, resourceName: string, patternType: string,
 *     host: string, permission: string }} Acl
 */

const TYPES = {
    Topic: "Topic", Group: "Group or queue", TransactionalId: "Transactional id", Cluster: "Cluster",
    Subject: "Schema subject", Exchange: "Exchange", VirtualHost: "Virtual host", Role: "Role membership",
};

/** @type {Record<string, string>} The ACLs of these types are stored as those of a topic with a prefix. */
const PREFIXES = { Subject: "subject:", Exchange: "exchange:", VirtualHost: "vhost:" };

/** @type {Record<string, string[]>} */
const OPERATIONS = {
    Topic: ["Read", "Write", "Describe", "Create", "Delete", "Alter", "DescribeConfigs", "AlterConfigs", "All"],
    Group: ["Read", "Describe", "Delete", "DescribeConfigs", "AlterConfigs", "All"],
    Subject: ["Read", "Write", "Describe", "Delete", "DescribeConfigs", "AlterConfigs", "All"],
    Exchange: ["Read", "Write", "Describe", "Create", "Delete", "All"],
    VirtualHost: ["Read", "Write", "Describe", "Create", "Delete", "DescribeConfigs", "AlterConfigs", "All"],
    TransactionalId: ["Write", "Describe", "All"],
    Cluster: [
        "Describe", "Create", "Delete", "Alter", "DescribeConfigs", "AlterConfigs", "IdempotentWrite", "ClusterAction",
        "All",
    ],
};

/** @param {Acl} acl */
const isMembership = acl => acl.resourceType === "User" && acl.resourceName.startsWith("Role:");

/** @param {Acl} acl */
function resourceOf({ resourceType, resourceName }) {
    const [type, prefix] = Object.entries(PREFIXES)
        .find(([, start]) => resourceType === "Topic" && resourceName.startsWith(start)) ?? [resourceType, ""];
    return { type, name: resourceName.slice(prefix.length) };
}

/** @param {Acl} acl */
function describe(acl) {
    if (isMembership(acl)) return `${acl.principal} is a member of ${acl.resourceName}`;
    const { type, name } = resourceOf(acl);
    const resource = `${type} ${acl.patternType === "Prefixed" ? "prefix " : ""}${name}`;
    const host = acl.host === "*" ? "" : ` from ${acl.host}`;
    return `${acl.permission} ${acl.principal} ${acl.operation} on ${resource}${host}`;
}

/** @param {Values} values */
function aclsOf({ type, name = "kafka-cluster", patternType, permission, host, ...values }) {
    const principal = values.principal.includes(":") ? values.principal : `User:${values.principal}`;
    if (type === "Role") {
        const resourceName = `Role:${values.role.replace(/^Role:/, "")}`;
        return [{ principal, operation: "All", resourceType: "User", resourceName }];
    }
    const operations = OPERATIONS[type].filter(operation => operation in values);
    if (operations.length === 0) throw new Error("Select at least one operation.");
    const [resourceType, resourceName] = [type in PREFIXES ? "Topic" : type, (PREFIXES[type] ?? "") + name];
    return operations.map(operation => ({
        principal, operation, resourceType, resourceName, patternType, permission, host: host || "*",
    }));
}

/** @param {() => Promise<void>} refresh */
const addAcls = refresh => confirmChange({
    title: "Add ACLs",
    fields: ({ type = "Topic" }) => [
        input("Principal", "principal", { required: true, placeholder: "User:alice, Role:billing or User:*" }),
        select("Resource type", "type", TYPES),
        type === "Role" && input("Role", "role", { required: true }),
        type !== "Role" && type !== "Cluster" && h("div.pair", {},
            input("Resource name", "name", { required: true, placeholder: "A name, a prefix, or * for all" }),
            type !== "VirtualHost" && select("Match", "patternType", { Literal: "Exact name", Prefixed: "Prefix" })),
        type !== "Role" && h("fieldset", {},
            h("legend", {}, "Operations"), OPERATIONS[type].map(operation => option(operation))),
        type !== "Role" && h("div.pair", {},
            select("Permission", "permission", { Allow: "Allow", Deny: "Deny" }),
            input("Client address", "host", { placeholder: "Any" })),
    ],
    action: "Add",
    dryRun: (values, signal) => review(signal, ...aclsOf(values).map(acl => ({ action: "create", kind: "acl", acl }))),
    submit: async values => {
        const acls = aclsOf(values);
        await send("POST", "/acls", { acls });
        toast(`Added ${plural(acls.length, "ACL")}`);
        await refresh();
    },
});

/** @param {() => Promise<void>} refresh @param {Acl} acl */
const removeAcl = (refresh, acl) => confirmChange({
    title: "Remove ACL",
    fields: () => [h("p", {}, describe(acl)), muted("The change applies at once, on open connections too.")],
    action: "Remove",
    isDestructive: true,
    submit: () => send("DELETE", withQuery("/acls", acl)).then(refresh),
});

const SORTS = {
    Principal: "principal", Permission: "permission", Operation: "operation", "Resource type": "resource_type",
    Resource: "resource_name", "Client address": "host",
};

/** @param {AbortSignal} lifetime @param {string | undefined} search */
export function aclList(lifetime, search) {
    /** @type {PagedList<Acl>} */
    const list = new PagedList(lifetime, "/acls", { search }, { sorts: SORTS });
    const dependencies = pollDependencies(lifetime);
    const refresh = () => {
        dependencies.refresh();
        return list.poll.refresh();
    };
    return () => {
        if (statusOf(list.poll.error) === 409) {
            return empty("ACLs are not enabled", "Set authorizer.class.name=StandardAuthorizer on every broker.");
        }
        const permission = needs(clusterOperations(), "Alter");
        return [
            h("div.toolbar", {},
                list.search("Search principals and resources"),
                button("Add ACLs", () => addAcls(refresh), { class: "primary", ...permission })),
            list.view(acls => list.table(acls, acl => JSON.stringify(acl), [
                ["Principal", acl => acl.principal, "mono"],
                ["Permission", acl => badge(acl.permission, acl.permission === "Allow" ? "good" : "bad")],
                ["Operation", acl => isMembership(acl) ? "Member of" : acl.operation],
                ["Resource type", acl => isMembership(acl) ? "Role" : resourceOf(acl).type],
                ["Resource", acl => [resourceOf(acl).name, " ", acl.patternType === "Prefixed" && badge("Prefix")],
                    "mono"],
                ["Client address", acl => acl.host === "*" ? muted("Any") : acl.host],
                ["Actions", acl => button("Remove", () => removeAcl(refresh, acl),
                    { class: "danger", ...permission, "aria-label": `Remove: ${describe(acl)}` }), "number"],
            ]), empty("No ACLs", "Add one to grant access to a user who is not a super user.")),
            ...dependencyNotices(dependencies, each => each.isDenied),
        ];
    };
}
