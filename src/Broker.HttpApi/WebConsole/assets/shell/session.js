/** @import { Values } from "../ui/forms.js" */
import { checkCredentials, get, hasCredentials, setCredentials } from "../core/api.js";
import { fromText, toBase64 } from "../core/bytes.js";
import { h } from "../core/dom.js";
import { Poll } from "../core/poll.js";
import { collectStatistics } from "../overview/overview.js";
import { formView, openForm } from "../ui/dialog.js";
import { input, select } from "../ui/forms.js";
import { failure } from "../ui/states.js";
import { button, muted } from "../ui/widgets.js";
import { endSso, sso, startSso } from "./sso.js";

/**
 * @typedef {{ principal: string, authenticated: boolean, broker: number, operations: string[],
 *     canCreateTopics: boolean, schemaRegistry: boolean, version: string }} Session
 */

export const session = new Poll(new AbortController().signal, 3000, async signal => {
    /** @type {Session} */
    const current = await get("/session", signal);
    if (current.operations.includes("Describe")) collectStatistics();
    return current;
});

/** What the user may do on the cluster resource. @returns {string[]} */
export const clusterOperations = () => session.data?.operations ?? [];

export const hasSchemas = () => session.data?.schemaRegistry === true;

/** Reloading drops everything that the previous user could see. @param {string | null} authorization */
function switchUser(authorization) {
    endSso();
    setCredentials(authorization);
    location.reload();
}

const form = {
    title: "Sign in",
    action: "Sign in",
    fields: (/** @type {Values} */ { method }) => [
        sso.enabled && button("Use single sign-on", startSso, { class: "primary" }),
        failure(sso.error),
        sso.enabled && muted("Or use the same credentials as a Kafka client."),
        select("Method", "method", { password: "User name and password", token: "Bearer token" }),
        ...method === "token" ? [input("Token", "token", { type: "password", required: true })] : [
            input("User name", "user", { required: true, autofocus: true, autocomplete: "username" }),
            input("Password", "password", { type: "password", required: true, autocomplete: "current-password" }),
        ],
    ],
    submit: async (/** @type {Values} */ { token, user, password }) => {
        const authorization = token ? `Bearer ${token.trim()}` : `Basic ${toBase64(fromText(`${user}:${password}`))}`;
        await checkCredentials(authorization);
        switchUser(authorization);
    },
};
const inlineForm = formView(form);

export const signIn = () => openForm(form);

export const signOut = () => switchUser(null);

export const signInPage = () => h("main.card.sign-in", {},
    h("div.brand", {}, h("img", { src: "assets/logo.svg", alt: "" }), h("h1", {}, "Sign in to Broker")),
    hasCredentials()
        ? muted("Your credentials are no longer accepted. Sign in again.")
        : !sso.enabled && muted("Use the same credentials as a Kafka client."),
    inlineForm(),
    hasCredentials() && button("Forget credentials", signOut));
