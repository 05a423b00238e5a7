/** @import { Content } from "../core/dom.js" */
/** @import { Values } from "./forms.js" */
/** @import { Change } from "./review.js" */
import { h, mount, redraw } from "../core/dom.js";
import { input, valuesOf } from "./forms.js";
import { dryRun } from "./review.js";
import { failure } from "./states.js";
import { button } from "./widgets.js";

/**
 * Opens a modal dialog. The browser traps the focus, closes on Escape and restores the focus.
 * @param {string} title @param {(close: () => void) => () => Content} createView
 */
export function openDialog(title, createView, className = "") {
    const element = document.createElement("dialog");
    Object.assign(element, { className, ariaLabel: title });
    const view = createView(() => element.close());
    element.onclose = mount(element, () => [h("h2", {}, title), view()].flat());
    element.showModal();
    return element;
}

/**
 * @typedef {object} Form
 * @property {string} title
 * @property {(values: Values) => Content} fields
 * @property {string | ((values: Values) => string)} action The label of the submit button.
 * @property {(values: Values) => Promise<"keep open" | void>} submit
 * @property {(values: Values) => boolean} [confirmed] Marks a destructive action, and enables it.
 * @property {(values: Values) => Change | undefined} [change] Shows the broker's dry run of this change. A
 *     destructive action waits for it.
 */

/**
 * A form that keeps its input when the request fails.
 * @param {Omit<Form, "title">} form @param {() => void} [close]
 */
export function formView({ fields, action, submit, confirmed, change }, close) {
    const review = dryRun();
    /** @type {Values} */
    let values = {};
    /** @type {unknown} */
    let error;
    let isBusy = false;

    /** @param {Event} event */
    function oninput(event) {
        values = valuesOf(event);
        redraw();
    }

    /** @param {Event} event */
    async function onsubmit(event) {
        event.preventDefault();
        if (isBusy) return;
        isBusy = true;
        error = undefined;
        oninput(event);
        try {
            if (await submit(values) !== "keep open") close?.();
        } catch (caught) {
            error = caught;
        }
        isBusy = false;
        redraw();
    }

    /** @param {Change} [proposed] */
    const reviewed = proposed => proposed && !error && review.view(proposed);

    const isDisabled = () => confirmed !== undefined && (!confirmed(values) || review.isPending());

    return () => h("form.stack", { oninput, onsubmit },
        h("div.stack", {}, fields(values)),
        reviewed(change?.(values)),
        failure(error),
        h("div.row.end", {},
            close && button("Cancel", close),
            h("button.primary",
                { class: confirmed && "danger", disabled: isDisabled(), "aria-disabled": `${isBusy}` },
                typeof action === "string" ? action : action(values))));
}

/** @param {Form} form */
export const openForm = form => openDialog(form.title, close => formView(form, close));

/**
 * @param {string} kind @param {string} name @param {string} consequence @param {() => Promise<void>} submit
 * @param {Change} [change]
 * @param {() => import("../core/dom.js").Child} [option] A further field.
 */
export const confirmDeletion = (kind, name, consequence, submit, change, option) => openForm({
    title: `Delete ${kind} ${name}`,
    fields: () => [
        h("p", {}, consequence, " This cannot be undone."), option?.(), input("Type its name to confirm", "name"),
    ],
    action: "Delete",
    confirmed: values => values.name === name,
    change: () => change,
    submit,
});
