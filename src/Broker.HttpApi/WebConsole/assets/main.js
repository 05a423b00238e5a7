import { onWarning, statusOf } from "./core/api.js";
import { h, mount } from "./core/dom.js";
import { devPanel } from "./shell/dev.js";
import { currentPage } from "./shell/router.js";
import { session, signInPage } from "./shell/session.js";
import { handleShortcut } from "./shell/shortcuts.js";
import { sidebar } from "./shell/sidebar.js";
import { sso } from "./shell/sso.js";
import { loaded } from "./ui/states.js";
import { button, toast } from "./ui/widgets.js";

const dev = devPanel();
const mustSignIn = () => statusOf(session.error) === 401 || (sso.error && session.data && !session.data.authenticated);

onWarning(text => toast(`Warning: ${text}`, "lasting", 20000));
document.addEventListener("keydown", handleShortcut);
mount(document.createElement("div"), () => mustSignIn() ? signInPage() : h("div.shell", {},
    button("Skip to content", () => document.querySelector("main")?.focus(), { class: "skip" }),
    sidebar(),
    h("div.content", {},
        dev(),
        h("main", { tabindex: -1 }, session.data ? currentPage() : loaded(session, () => null)))));
