/** @import { Content } from "../core/dom.js" */
/** @import { Values } from "./forms.js" */
import { h, mount, redraw } from "../core/dom.js";
import { readValues } from "./forms.js";
import { failure } from "./states.js";
import { button, toast } from "./widgets.js";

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
 * @typedef {object} Form A change to the cluster uses confirmChange instead.
 * @property {string} title
 * @property {(values: Values) => Content} fields
 * @property {string} action The label of the submit button.
 * @property {(values: Values, form: HTMLFormElement) => Promise<void>} submit
 * @property {(values: Values, form: HTMLFormElement) => void} [changed] Also called just before a submission.
 * @property {() => boolean} [isEnabled]
 * @property {() => boolean} [isDestructive]
 */

const LATE_ERROR_MS = 20_000;

/**
 * A form that keeps its input when the request fails.
 * @param {Omit<Form, "title">} form @param {() => void} [close]
 */
export function formView({ fields, action, submit, changed, isEnabled = () => true, isDestructive }, close) {
    /** @type {Values} */
    let values = {};
    /** @type {unknown} */
    let error;
    let isBusy = false;

    /** @param {HTMLFormElement} form */
    function read(form) {
        values = readValues(form);
        changed?.(values, form);
        redraw();
    }

    /** @param {Event & { currentTarget: HTMLFormElement }} event */
    function oninput({ currentTarget: form }) {
        error = undefined;
        read(form);

        // The redraw may add or remove fields.
        queueMicrotask(() => read(form));
    }

    /** @param {Event & { currentTarget: HTMLFormElement }} event */
    async function onsubmit(event) {
        event.preventDefault();
        const form = event.currentTarget;
        if (isBusy) return;
        read(form);
        if (!isEnabled()) return;
        isBusy = true;
        error = undefined;
        try {
            await submit(values, form);
            close?.();
        } catch (caught) {
            error = caught;
            if (close && !form.isConnected && caught instanceof Error) toast(caught.message, "lasting", LATE_ERROR_MS);
        }
        isBusy = false;
        redraw();
    }

    /** The second click of a double click was not aimed at what the first one has shown. @param {MouseEvent} event */
    const onclick = event => event.detail < 2;

    return () => h("form.stack", { oninput, onsubmit },
        h("div.stack", {}, fields(values)),
        failure(error),
        h("div.row.end", {},
            close && button("Cancel", close),
            h("button.primary",
                { class: isDestructive?.() && "danger", disabled: !isEnabled(), "aria-disabled": `${isBusy}`, onclick },
                action)));
}

/** @param {Form} form */
export function openForm(form) {
    const dialog = openDialog(form.title, close => formView(form, close));
    dialog.querySelector("form")?.dispatchEvent(new Event("input"));
    return dialog;
}
