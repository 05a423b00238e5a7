import { hasCredentials } from "../core/api.js";
import { h, redraw } from "../core/dom.js";
import { button, muted } from "../ui/widgets.js";
import { segments } from "./router.js";
import { SECTIONS } from "./sections.js";
import { clusterOperations, hasSchemas, session, signIn, signOut } from "./session.js";
import { showShortcuts } from "./shortcuts.js";

const THEME = "broker.theme";
const { dataset } = document.documentElement;
dataset.theme = localStorage.getItem(THEME) ?? "";

const systemDark = matchMedia("(prefers-color-scheme: dark)");
systemDark.onchange = redraw;

const isDark = () => dataset.theme ? dataset.theme === "dark" : systemDark.matches;

function switchTheme() {
    dataset.theme = isDark() ? "light" : "dark";
    localStorage.setItem(THEME, dataset.theme);
    redraw();
}

const sections = () => SECTIONS
    .filter(({ name }) => name !== "schemas" || hasSchemas())
    .filter(({ needs }) => needs?.some(each => clusterOperations().includes(each)) ?? true);

export const sidebar = () => h("aside.sidebar", {},
    h("div.brand", {}, h("img", { src: "assets/logo.svg", alt: "" }), "Broker"),
    h("nav", { "aria-label": "Main" }, sections().map(({ name, label, icon }) =>
        h("a", { href: `#/${name}`, "aria-current": segments()[0] === name && "page" },
            h("svg", { viewBox: "0 0 20 20", "aria-hidden": "true" }, h("path", { d: icon })), label))),
    h("footer", {},
        button(isDark() ? "Light theme" : "Dark theme", switchTheme),
        button("Keyboard shortcuts", showShortcuts),
        hasCredentials() ? button("Sign out", signOut) : !session.data?.authenticated && button("Sign in", signIn),
        session.data && h("p", {}, session.data.principal, h("br"),
            muted(session.error ? "Disconnected" : `Connected to broker ${session.data.broker}`), h("br"),
            muted(`Version ${session.data.version}`))));
