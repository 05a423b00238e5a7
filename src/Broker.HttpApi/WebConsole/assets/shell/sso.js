// Single sign-on: the authorization code flow with PKCE. The broker makes the calls to the identity provider.
import { beforeEachRequest, call, setCredentials, statusOf } from "../core/api.js";
import { redraw } from "../core/dom.js";

const PENDING = "broker.sso.pending";
const RENEWAL = "broker.sso.renewal";
const SIGNED_OUT = "broker.sso.signed-out";
const RETRY_MS = 5000;
const TIMEOUT_MS = 30_000;

const redirectUri = location.origin + location.pathname;

/** @type {{ enabled: boolean, error: unknown }} */
export const sso = { enabled: false, error: undefined };

/** @param {string} route @param {object} body */
const post = async (route, body) => (await call(`oidc/${route}`,
    { method: "POST", body: JSON.stringify(body), signal: AbortSignal.timeout(TIMEOUT_MS) })).json();

/** @param {string} key */
const stored = key => JSON.parse(sessionStorage.getItem(key) ?? "null");

/** @param {?string} refreshToken @param {number} delayMs */
function scheduleRenewal(refreshToken, delayMs) {
    if (refreshToken) sessionStorage.setItem(RENEWAL, JSON.stringify({ refreshToken, at: Date.now() + delayMs }));
    else sessionStorage.removeItem(RENEWAL);
}

/** @param {{ code?: string, verifier?: string, redirectUri?: string, refreshToken?: string }} grant */
async function redeem(grant) {
    const { token, expiresInMs, refreshToken } = await post("token", grant);
    setCredentials(`Bearer ${token}`);
    scheduleRenewal(refreshToken ?? grant.refreshToken, Math.max(1000, expiresInMs * 0.75));
}

export async function startSso() {
    try {
        const forceLogin = sessionStorage.getItem(SIGNED_OUT) !== null;
        const { url, state, verifier } = await post("start", { redirectUri, forceLogin });
        sessionStorage.setItem(PENDING, JSON.stringify({ state, verifier, hash: location.hash }));
        location.assign(url);
    } catch (error) {
        sso.error = error;
        redraw();
    }
}

/** The provider's own session outlasts this one, so the next sign-in asks it to show its form. */
export function endSso() {
    if (sso.enabled) sessionStorage.setItem(SIGNED_OUT, "true");
    sessionStorage.removeItem(RENEWAL);
}

/** Handles the provider's redirect, and returns to the page on which the sign-in started. */
async function finish() {
    const response = new URLSearchParams(location.search);
    if (!response.has("state") || !(response.has("code") || response.has("error"))) return;
    const pending = stored(PENDING);
    sessionStorage.removeItem(PENDING);
    history.replaceState(null, "", location.pathname + (pending?.hash ?? ""));
    if (pending?.state !== response.get("state")) throw new Error("This tab did not start that sign-in. Try again.");
    const code = response.get("code");
    if (code === null) {
        const cause = response.get("error_description") ?? response.get("error");
        throw new Error(`The identity provider refused the sign-in: ${cause}`);
    }
    await redeem({ code, verifier: pending.verifier, redirectUri });
    sessionStorage.removeItem(SIGNED_OUT);
}

async function renewIfDue() {
    const renewal = stored(RENEWAL);
    if (!renewal || Date.now() < renewal.at) return;
    await redeem({ refreshToken: renewal.refreshToken }).catch(error =>
        scheduleRenewal([401, 403].includes(statusOf(error) ?? 0) ? null : renewal.refreshToken, RETRY_MS));
}

// Steps run one at a time, because a provider may accept each refresh token only once.
let steps = finish().catch(error => {
    sso.error = error;
});
beforeEachRequest(() => steps = steps.then(renewIfDue));

// Without a response the other sign-in methods remain, and the session reports the outage.
call("oidc", {}).then(response => response.json()).then(({ enabled }) => {
    sso.enabled = enabled;
    redraw();
}, () => undefined);
