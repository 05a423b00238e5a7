import { get, restartReads, send, statusOf } from "../core/api.js";
import { h, redraw } from "../core/dom.js";
import { count, duration, sentence } from "../core/format.js";
import { Poll } from "../core/poll.js";
import { failure } from "../ui/states.js";
import { badge, brokerName, button, figures, muted } from "../ui/widgets.js";
import { segments } from "./router.js";

/** @typedef {{ id: number, state: "running" | "starting" | "stopped", isolated: boolean, error: ?string }} Broker */
/**
 * @typedef {{ state: "stopped" | "running" | "verifying", acknowledged: number, readBack: number, lost: number,
 *     slowestWriteMs: number, error: ?string }} Load
 */
/** @typedef {(label: string, route: string, props?: object) => import("../core/dom.js").View} Command */

/** @param {Broker} broker @param {Command} command */
function brokerControls({ id, state, isolated, error }, command) {
    const tone = state === "stopped" ? "bad" : state === "running" && !isolated ? "good" : "warn";
    return h("div.dev-broker", {},
        h("div.row", {}, brokerName(id), badge(isolated && state !== "stopped" ? "Isolated" : sentence(state), tone)),
        h("div.row", {}, [state === "stopped" ? "Start" : "Kill", isolated ? "Heal" : "Isolate", "Restart"].map(label =>
            command(label, `brokers/${id}/${label.toLowerCase()}`, { "aria-label": `${label} broker ${id}` }))),
        failure(error));
}

/** @param {Load} load @param {Command} command */
const loadControls = (load, command) => h("div.dev-load", {},
    figures({
        Acknowledged: count(load.acknowledged),
        "Read back": count(load.readBack),
        Lost: h("span", { class: load.lost ? "bad" : "good" }, count(load.lost)),
        "Slowest write": duration(load.acknowledged ? load.slowestWriteMs : null),
    }),
    h("div.row", {},
        load.state === "verifying" && badge("Rereading every record…", "warn"),
        load.state === "stopped" && load.acknowledged > 0 && command("Verify again", "load/verify"),
        command("Heal all", "heal"),
        load.state === "running"
            ? command("Stop load", "load/stop", { class: "primary" })
            : command("Start load", "load/start", { class: "primary" })));

let faulty = "";

/** Another broker takes over when the serving one fails. @param {{ brokers: Broker[], load: Load }} status */
function followFaults(status) {
    const now = status.brokers.filter(each => each.isolated || each.state === "stopped").map(each => each.id).join();
    if (now !== faulty) restartReads();
    faulty = now;
    return status;
}

/** The fault controls of `broker dev`. Other brokers have no such routes, and show nothing. */
export function devPanel() {
    const lifetime = new AbortController();
    const poll = new Poll(lifetime.signal, 500, signal => get("/dev", signal).then(followFaults, caught => {
        if ([401, 404].includes(statusOf(caught) ?? 0)) lifetime.abort();
        throw caught;
    }));
    const pending = new Set();
    /** @type {unknown} */
    let error;

    /** @type {Command} */
    const command = (label, route, props) => button(label, async () => {
        if (pending.has(route)) return;
        pending.add(route);
        redraw();
        error = await send("POST", `/dev/${route}`).then(() => undefined, caught => caught);
        pending.delete(route);
        poll.refresh();
    }, { ...props, "aria-disabled": `${pending.has(route)}` });

    return () => poll.data && h("details.dev", { open: ["", "raft"].includes(segments()[0]) },
        h("summary", {}, "Development cluster ", muted("Start a load, break a broker, and watch Raft recover.")),
        h("div.stack", { class: poll.error && "stale" },
            loadControls(poll.data.load, command),
            h("div.columns", {}, poll.data.brokers.map(broker => brokerControls(broker, command))),
            failure(error ?? poll.data.load.error)));
}
