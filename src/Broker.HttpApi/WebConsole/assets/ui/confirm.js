// Every change to the cluster is made through this dialog.

/** @import { Content } from "../core/dom.js" */
/** @import { Values } from "./forms.js" */
import { statusOf } from "../core/api.js";
import { h, redraw } from "../core/dom.js";
import { sentence } from "../core/format.js";
import { sleep } from "../core/poll.js";
import { openForm } from "./dialog.js";
import { checkbox, input } from "./forms.js";
import { failure } from "./states.js";
import { button, muted } from "./widgets.js";

/**
 * @typedef {object} Preview The result of a dry run.
 * @property {string[]} [discards] The data that would be lost.
 * @property {string[]} [warnings]
 * @property {?string} [refusal] Why the change cannot be made.
 * @property {boolean} [isBlocked] The change cannot be made, and the view says why.
 * @property {() => Content} [view]
 * @property {any} [result] Passed to submit, so that it can make exactly the previewed change.
 *
 * @typedef {object} Change
 * @property {string} title
 * @property {(values: Values) => Content} fields
 * @property {string} action The label of the submit button.
 * @property {(values: Values, signal: AbortSignal) => Promise<Preview>} [dryRun] Only a change that can discard no
 *     data may omit it.
 * @property {(values: Values, result: any) => Promise<unknown>} submit
 * @property {string} [typedName] The user must type it. Without it, the user accepts a loss with a checkbox.
 * @property {boolean} [isDestructive] Implied by a typed name and by a loss.
 */

const TYPING_PAUSE_MS = 300;
const TYPED_NAME = "confirmation";

/** The dry run of one set of values. Other values need another instance, so a late response cannot enable them. */
class DryRun {
    /** @type {Preview | undefined} */
    preview;
    /** @type {unknown} */
    error;
    isLossAccepted = false;
    #stopped = new AbortController();

    /** @param {Values} values @param {NonNullable<Change["dryRun"]>} run @param {number} delayMs */
    constructor(values, run, delayMs) {
        const { signal } = this.#stopped;
        this.values = values;
        sleep(delayMs).then(() => signal.aborted ? undefined : run(values, signal))
            .then(preview => this.preview = preview, error => this.error = error)
            .then(redraw);
    }

    stop() {
        this.#stopped.abort();
    }
}

/** @param {HTMLFormElement} form */
function firstMistake(form) {
    const field = /** @type {?HTMLInputElement} */ (form.querySelector(":is(input, textarea, select):invalid"));
    return field && `${field.ariaLabel}: ${field.validationMessage}`;
}

/** @param {unknown} error @returns {never} */
function explainUncertainty(error) {
    if (statusOf(error) !== 0) throw error;
    throw new Error("The broker did not respond, so the change may or may not have been made. Check before you retry.");
}

/**
 * Opens a dialog that cannot submit until the dry run of exactly its values has returned, and a loss is accepted.
 * @param {Change} change
 */
export function confirmChange({ title, fields, action, dryRun, submit, typedName, isDestructive = false }) {
    /** @type {DryRun | undefined} */
    let run;
    /** @type {?string} */
    let mistake = null;
    let isNamed = typedName === undefined;

    /** @param {Values | undefined} values @param {number} delayMs */
    function restart(values, delayMs) {
        run?.stop();
        run = values && dryRun && new DryRun(values, dryRun, delayMs);
        redraw();
    }

    /** @param {Values} all @param {HTMLFormElement} form */
    function changed({ [TYPED_NAME]: typed, ...values }, form) {
        isNamed = typed?.trim() === typedName?.trim();
        mistake = firstMistake(form);
        if (mistake) restart(undefined, 0);
        else if (JSON.stringify(values) !== JSON.stringify(run?.values)) restart(values, run ? TYPING_PAUSE_MS : 0);
    }

    const discardsData = () => Boolean(run?.preview?.discards?.length);

    function isEnabled() {
        if (!dryRun || !isNamed) return isNamed;
        if (!run?.preview || run.preview.refusal || run.preview.isBlocked) return false;
        return !discardsData() || typedName !== undefined || run.isLossAccepted;
    }

    /** @param {DryRun} shown */
    function outcome(shown) {
        if (shown.error) return failure(shown.error, button("Check again", () => restart(shown.values, 0)));
        if (!shown.preview) return muted("Checking what this would do…");
        const { discards = [], warnings = [], refusal, view } = shown.preview;
        return refusal ? failure(refusal) : [
            ...[view?.()].flat(),
            ...discards.map(text => h("p.bad", {}, `This discards data: ${text}`)),
            ...warnings.map(text => h("p.warn", {}, sentence(text))),
            discards.length > 0 && typedName === undefined && checkbox("Discard this data", checked => {
                shown.isLossAccepted = checked;
                redraw();
            }),
        ];
    }

    const dialog = openForm({
        title,
        action,
        changed,
        isEnabled,
        isDestructive: () => isDestructive || typedName !== undefined || discardsData(),
        fields: values => [
            h("div.stack", {}, fields(values)),
            dryRun && h("div.stack.preview", { "aria-live": "polite" }, run ? outcome(run) : muted(mistake)),
            typedName !== undefined && input("Type its name to confirm", TYPED_NAME),
        ],
        submit: async values => {
            try {
                await submit(values, run?.preview?.result);
            } catch (error) {
                // The cluster may have changed, also by a part of this request.
                restart(run?.values, TYPING_PAUSE_MS);
                explainUncertainty(error);
            }
        },
    });
    dialog.addEventListener("close", () => run?.stop());
}

/**
 * @param {string} kind @param {string} name @param {string} consequence
 * @param {Pick<Change, "dryRun" | "submit"> & { option?: Content }} change The option is a further field.
 */
export const confirmDeletion = (kind, name, consequence, { dryRun, submit, option }) => confirmChange({
    title: `Delete ${kind} ${name}`,
    fields: () => [h("p", {}, consequence, " This cannot be undone."), option].flat(),
    action: "Delete",
    typedName: name,
    dryRun,
    submit,
});
