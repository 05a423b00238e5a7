/** @import { Column } from "../ui/table.js" */
import { send } from "../core/api.js";
import { h } from "../core/dom.js";
import { bytes, count } from "../core/format.js";
import { clusterOperations } from "../shell/session.js";
import { confirmChange } from "../ui/confirm.js";
import { input, numberInput, optionalNumber, select } from "../ui/forms.js";
import { PagedList } from "../ui/paging.js";
import { empty } from "../ui/states.js";
import { badge, button, muted, needs, toast } from "../ui/widgets.js";

/** @typedef {{ user: ?string, clientId: ?string, ip: ?string, limits: Record<string, number> }} Quota */

const DEFAULT = "<default>";
const KINDS = { client: "A user, a client id, or both", ip: "An IP address" };

/** @type {{ key: string, title: string, label: string, format: (value: number) => string, ofIp?: boolean }[]} */
const LIMITS = [
    { key: "producer_byte_rate", title: "Produce", label: "Produced bytes per second", format: n => `${bytes(n)}/s` },
    { key: "consumer_byte_rate", title: "Consume", label: "Consumed bytes per second", format: n => `${bytes(n)}/s` },
    { key: "request_percentage", title: "Request time", label: "Percent of one thread", format: n => `${n} %` },
    {
        key: "controller_mutation_rate", title: "Partition changes", label: "Partitions created or deleted per second",
        format: n => `${n}/s`,
    },
    {
        key: "connection_creation_rate", title: "New connections", label: "Connections per second",
        format: n => `${count(n)}/s`, ofIp: true,
    },
];

/** @param {Quota} quota */
const nameOf = ({ user, clientId, ip }) => Object.entries({ user, client: clientId, address: ip })
    .filter(([, name]) => name !== null).map(pair => pair.join(" ")).join(", ");

/** @param {string | undefined} text */
const parseName = text => text === "*" ? DEFAULT : text || null;

/** @param {?string} name */
const nameCell = name => name === DEFAULT ? badge("Default") : name ?? muted("–");

/** @param {boolean} isIp */
const limitsOf = isIp => LIMITS.filter(({ ofIp = false }) => ofIp === isIp);

/** @param {boolean} isIp */
const entityFields = isIp => [
    select("Applies to", "kind", KINDS),
    isIp ? input("IP address", "ip", { required: true, placeholder: "* for the default" }) : h("div.pair", {},
        input("User", "user", { placeholder: "* for the default" }),
        input("Client id", "clientId", { placeholder: "* for the default" })),
];

/** @param {() => Promise<void>} refresh @param {Quota} [quota] By default, a new one. */
const editQuota = (refresh, quota) => confirmChange({
    title: quota ? `Quotas of ${nameOf(quota)}` : "Add quota",
    fields: ({ kind }) => {
        const isIp = quota ? quota.ip !== null : kind === "ip";
        return [
            ...quota ? [] : entityFields(isIp),
            ...limitsOf(isIp).map(({ key, label }) =>
                numberInput(label, key, { step: "any", value: quota?.limits[key], placeholder: "No limit" })),
            muted("Each broker enforces the limits separately."),
        ];
    },
    action: "Save",
    submit: async values => {
        const entity = quota
            ?? { user: parseName(values.user), clientId: parseName(values.clientId), ip: parseName(values.ip) };
        // Adding must not lift limits that the entity already has.
        const limits = limitsOf(entity.ip !== null).map(({ key }) => [key, optionalNumber(values[key]) ?? null])
            .filter(([, value]) => quota || value !== null);
        if (limits.length === 0) throw new Error("Set at least one limit.");
        await send("PATCH", "/quotas", { ...entity, limits: Object.fromEntries(limits) });
        toast("Saved the quota");
        await refresh();
    },
});

/** @param {() => Promise<void>} refresh @param {Quota} quota */
const removeQuota = (refresh, quota) => confirmChange({
    title: "Remove quota",
    fields: () => h("p", {}, `Lifts the limits of ${nameOf(quota)}. A less specific quota may apply instead.`),
    action: "Remove",
    isDestructive: true,
    submit: () => {
        const limits = Object.fromEntries(Object.keys(quota.limits).map(key => [key, null]));
        return send("PATCH", "/quotas", { ...quota, limits }).then(refresh);
    },
});

/** @type {Column<Quota>[]} */
const LIMIT_COLUMNS = LIMITS.map(({ key, title, format }) =>
    [title, ({ limits }) => key in limits ? format(limits[key]) : muted("–"), "number"]);

const SORTS = {
    User: "user", "Client id": "client_id", "IP address": "ip",
    ...Object.fromEntries(LIMITS.map(({ key, title }) => [title, key])),
};

/** @param {AbortSignal} lifetime */
export function quotaList(lifetime) {
    /** @type {PagedList<Quota>} */
    const list = new PagedList(lifetime, "/quotas", {}, { sorts: SORTS });
    const refresh = () => list.poll.refresh();
    return () => {
        const permission = needs(clusterOperations(), "AlterConfigs");
        return [
            h("div.toolbar", {},
                list.search("Search quotas"),
                button("Add quota", () => editQuota(refresh), { class: "primary", ...permission })),
            list.view(quotas => list.table(quotas, nameOf, [
                ["User", each => nameCell(each.user)],
                ["Client id", each => nameCell(each.clientId)],
                ["IP address", each => nameCell(each.ip)],
                ...LIMIT_COLUMNS,
                ["Actions", each => [
                    button("Edit", () => editQuota(refresh, each),
                        { ...permission, "aria-label": `Edit ${nameOf(each)}` }),
                    button("Remove", () => removeQuota(refresh, each),
                        { class: "danger", ...permission, "aria-label": `Remove ${nameOf(each)}` }),
                ], "number"],
            ]), empty("No quotas", "A quota limits the traffic of a user, a client id or an address.")),
        ];
    };
}
