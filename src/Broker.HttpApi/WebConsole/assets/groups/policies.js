/** @import { Values } from "../ui/forms.js" */
/** @import { Queue } from "./queue.js" */
import { path, send } from "../core/api.js";
import { h } from "../core/dom.js";
import { count } from "../core/format.js";
import { confirmChange } from "../ui/confirm.js";
import { durationInput, durationText, numberInput, optionalDuration, select } from "../ui/forms.js";
import { review } from "../ui/review.js";
import { empty } from "../ui/states.js";
import { table } from "../ui/table.js";
import { button, muted, needs, toast } from "../ui/widgets.js";
import { nameOf } from "./names.js";

/**
 * @typedef {Record<string, any>} Policies By the field names of the HTTP API. A number is null while it is off.
 *
 * @typedef {object} Kind How a type of value is shown and edited.
 * @property {(value: any) => string} text Its text in a form. Without a value, that of the default.
 * @property {(text: string, label: string) => unknown} parse
 * @property {(value: any) => string} show
 * @property {(label: string, name: string, text: string) => import("../core/dom.js").View} field
 */

/** @type {Kind} */
const DURATION = {
    text: ms => ms == null ? "" : durationText(ms),
    parse: (text, label) => optionalDuration(text, label) ?? 0,
    show: ms => ms == null ? "Off" : durationText(ms),
    field: (label, name, value) => durationInput(label, name, { value, placeholder: "Off; 30s, 5m, 7d…" }),
};

/** An empty value is the default, and 0 is off. @type {Kind} */
const TIMEOUT = {
    text: ms => ms === 0 ? "0" : DURATION.text(ms),
    parse: (text, label) => optionalDuration(text, label) ?? -1,
    show: ms => ms == null ? "30m for AMQP 0-9-1" : DURATION.show(ms || null),
    field: (label, name, value) => durationInput(label, name, { value, placeholder: "Default; 5m, 2h, or 0 for off" }),
};

/** @type {Kind} */
const LIMIT = {
    text: jobs => `${jobs ?? ""}`,
    parse: text => text ? Number(text) : -1,
    show: jobs => jobs == null ? "Off" : count(jobs),
    field: (label, name, value) => numberInput(label, name, { value, placeholder: "Off" }),
};

/** @param {Values} labels By value; the first is the default. @param {Kind["parse"]} parse @returns {Kind} */
const choice = (labels, parse) => ({
    text: value => `${value ?? Object.keys(labels)[0]}`,
    parse,
    show: value => labels[value],
    field: (label, name, text) => select(label, name, labels, text),
});

const FLAG = choice({ false: "Off", true: "On" }, text => text === "true");
const OVERFLOW = choice({ reject: "Refuse new jobs", "drop-oldest": "Drop the oldest" }, text => text);

/** @type {{ name: string, label: string, kind: Kind, effect: string, isOfTopic?: boolean }[]} */
const POLICIES = [
    {
        name: "maxLength", label: "Length limit per partition", kind: LIMIT, isOfTopic: true,
        effect: "The most waiting jobs in each partition.",
    },
    {
        name: "overflow", label: "At the length limit", kind: OVERFLOW, isOfTopic: true,
        effect: "Producers get an error, or the oldest jobs become dead letters.",
    },
    {
        name: "ttlMs", label: "Job TTL", kind: DURATION,
        effect: "A job becomes a dead letter this long after it was due.",
    },
    {
        name: "unusedExpiryMs", label: "Delete when unused for", kind: DURATION, isOfTopic: true,
        effect: "The queue is deleted with its jobs once it has had no consumer for this long.",
    },
    {
        name: "singleActiveConsumer", label: "Single active consumer", kind: FLAG,
        effect: "One consumer receives, and the others stand by.",
    },
    {
        name: "consumerTimeoutMs", label: "Consumer timeout", kind: TIMEOUT,
        effect: "An AMQP receiver loses its jobs if it leaves its oldest one unsettled for this long.",
    },
    {
        name: "retryOvertaking", label: "Overtake retries", kind: FLAG,
        effect: "Later jobs always pass a job without a group id that waits for its retry.",
    },
];

/** @param {boolean} ownsTopic */
const policiesOf = ownsTopic => POLICIES.filter(each => ownsTopic || !each.isOfTopic);

/** @param {Values} values @param {Policies} current */
export const policyFields = (values, current = {}, ownsTopic = true) => [
    h("div.pair", {},
        policiesOf(ownsTopic).map(({ name, label, kind }) => kind.field(label, name, kind.text(current[name])))),
    !!values.unusedExpiryMs
        && h("p.warn", {}, "A queue that has no consumer for that long is deleted, even if it still has jobs."),
];

/**
 * Only what the user has changed, so that a request needs no other permission, and does not undo another user's
 * change.
 * @param {Values} values @param {Policies} current @returns {Policies}
 */
export const changedPolicies = (values, current = {}) => Object.fromEntries(POLICIES
    .filter(({ name, kind }) => name in values && values[name] !== kind.text(current[name]))
    .map(({ name, label, kind }) => [name, kind.parse(values[name], label)]));

/** @param {Queue} queue @param {Policies} current @param {() => unknown} saved */
const edit = (queue, current, saved) => confirmChange({
    title: `Edit the policies of ${nameOf(queue)}`,
    fields: values => [
        h("p", {}, "Changes apply immediately, also to the jobs that are already waiting."),
        ...policyFields(values, current, queue.ownsTopic),
    ],
    action: "Save",
    dryRun: async (values, signal) => {
        const queueChange = changedPolicies(values, current);
        return Object.keys(queueChange).length === 0
            ? { isBlocked: true }
            : review(signal, { action: "configure", kind: "queue", name: queue.id, queueChange });
    },
    submit: async values => {
        await send("PATCH", path`/queues/${queue.id}`, changedPolicies(values, current));
        toast("Updated the policies");
        await saved();
    },
});

/** @param {Queue} queue @param {() => unknown} saved */
export function policyList(queue, saved) {
    const { policies, ownsTopic, operations } = queue;
    if (!policies) return empty("Requires the DescribeConfigs permission");
    return [
        h("div.toolbar", {}, button("Edit policies", () => edit(queue, policies, saved),
            { class: "primary", ...needs(operations, "AlterConfigs") })),
        table(policiesOf(ownsTopic), each => each.name, [
            ["Policy", each => each.label, "words"],
            ["Value", ({ name, kind }) => kind.show(policies[name]), "words"],
            ["Effect", each => muted(each.effect)],
        ]),
    ];
}
