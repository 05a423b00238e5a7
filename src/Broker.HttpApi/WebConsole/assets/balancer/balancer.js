/** @import { Move } from "./moves.js" */
import { get, path, send } from "../core/api.js";
import { h, redraw } from "../core/dom.js";
import { bytes, count, plural, sentence } from "../core/format.js";
import { Poll } from "../core/poll.js";
import { clusterOperations } from "../shell/session.js";
import { confirmChange } from "../ui/confirm.js";
import { openDialog } from "../ui/dialog.js";
import { input } from "../ui/forms.js";
import { sortedTable } from "../ui/sorting.js";
import { failure, loaded, loading } from "../ui/states.js";
import { numeric } from "../ui/table.js";
import { badge, brokerName, button, figures, heading, link, meter, muted, needs } from "../ui/widgets.js";
import { moveList } from "./moves.js";

/**
 * @typedef {{ id: number, rack: ?string, alive: boolean, draining: boolean, maintenance: boolean, replicas: number,
 *     leaders: number, bytes: number, bytesPerSecond: number, diskUsed: number }} Load
 * @typedef {{ state: keyof typeof TONES, message: string, plannedMoves: number, plannedBytes: number,
 *     pinnedPartitions: number, brokers: Load[], running: Move[], planned: Move[], recent: Move[] }} Status
 * @typedef {() => Promise<void>} Refresh
 */

const TONES = /** @type {const} */ ({
    Disabled: "plain", Paused: "warn", Balanced: "good", Waiting: "plain", Moving: "good", Stuck: "bad",
});

const CHANGES = {
    Pause: { change: { paused: true }, effect: "Starts no moves and replaces no voters. Running moves finish." },
    Resume: { change: { paused: false }, effect: "Starts the planned moves." },
    Disable: { change: { enabled: false }, effect: "Stops balancing until you enable it. Running moves finish." },
    Enable: { change: { enabled: true }, effect: "Moves replicas and leaders from now on. Preview shows the plan." },
};

/** @param {string} title @param {string} effect @param {string} action @param {() => Promise<void>} submit */
const confirm = (title, effect, action, submit) =>
    confirmChange({ title, fields: () => h("p", {}, effect), action, submit });

/** Shows the text between backticks as code. @param {string} text */
const withCommands = text => sentence(text).split("`").map((part, index) => index % 2 ? h("code", {}, part) : part);

/** @param {Status["state"]} state @param {Refresh} refresh */
function controls(state, refresh) {
    /** @type {(keyof typeof CHANGES)[]} */
    const names = state === "Disabled" ? ["Enable"] : [state === "Paused" ? "Resume" : "Pause", "Disable"];
    return names.map(name => {
        const { change, effect } = CHANGES[name];
        const submit = () => send("PATCH", "/balancer", change).then(refresh);
        return button(`${name} balancer`, () => confirm(`${name} the balancer`, effect, name, submit),
            needs(clusterOperations(), "AlterConfigs"));
    });
}

/** A preview plans afresh, so it is loaded once and not polled. @param {AbortSignal} lifetime */
function preview(lifetime) {
    /** @type {Status | undefined} */
    let status;
    /** @type {unknown} */
    let error;
    get("/balancer/preview", lifetime).then(result => status = result, caught => error = caught).then(redraw);
    const moves = moveList("Moves", "Nothing needs to move.");
    openDialog("Preview", close => () => [
        status
            ? h("div.stack", {},
                muted(`${plural(status.plannedMoves, "move")}, ${bytes(status.plannedBytes)} to copy. None started.`),
                moves(status.planned))
            : failure(error) || loading(),
        h("div.row.end", {}, button("Close", close)),
    ], "wide");
}

/** @param {Refresh} refresh */
const unpin = refresh => confirmChange({
    title: "Unpin a topic",
    fields: () => [
        h("p", {}, "The balancer leaves manually placed partitions alone. This lets it move those of one topic."),
        input("Topic", "topic", { required: true }),
    ],
    action: "Unpin",
    submit: ({ topic }) => send("DELETE", path`/balancer/pins/${topic}`).then(refresh),
});

/** @param {Load} broker @param {Refresh} refresh */
function maintenanceButton({ id, maintenance }, refresh) {
    const label = maintenance ? "End maintenance" : "Start maintenance";
    const effect = maintenance
        ? "The broker leads partitions and receives replicas again."
        : "The broker gives up its leaderships and gets no new replicas. While it is down, it is not replaced.";
    const change = () => confirm(`${label} of broker ${id}`, effect, "Confirm",
        () => send(maintenance ? "DELETE" : "PUT", `/brokers/${id}/maintenance`).then(refresh));
    return button(label, change,
        { ...needs(clusterOperations(), "AlterConfigs"), "aria-label": `${label} of broker ${id}` });
}

/** @param {Load[]} brokers @param {Refresh} refresh */
const loadTable = (brokers, refresh) => sortedTable("brokers", brokers, broker => broker.id, [
    ["Broker", ({ id }) => link(`/brokers/${id}`, brokerName(id))],
    ["State", ({ alive, draining, maintenance }) => h("div.row", {},
        alive ? badge("Up", "good") : badge("Down", "bad"),
        draining && badge("Draining", "warn"),
        maintenance && badge("Maintenance", "warn"))],
    ["Rack", ({ rack }) => rack || muted("–")],
    numeric("Leaders", broker => broker.leaders),
    numeric("Replicas", broker => broker.replicas),
    numeric("Size", broker => broker.alive ? broker.bytes : null, bytes),
    numeric("Traffic", broker => broker.alive ? broker.bytesPerSecond : null,
        rate => rate === null ? bytes(rate) : `${bytes(rate)}/s`),
    ["Disk used", ({ diskUsed }) => h("div.row", {},
        meter(diskUsed, "Disk used"), muted(diskUsed ? `${Math.round(diskUsed * 100)} %` : "–"))],
    ["Actions", broker => maintenanceButton(broker, refresh), "number"],
]);

/** @param {Move} move @param {Refresh} refresh */
const cancelButton = ({ topic, partition }, refresh) => button("Cancel move",
    () => confirm(`Cancel the move of ${topic}-${partition}`,
        "The partition returns to its original replicas, and is pinned: the balancer leaves it there.",
        "Confirm", () => send("DELETE", path`/reassignments/${topic}/${partition}`).then(refresh)),
    { ...needs(clusterOperations(), "Alter"), "aria-label": `Cancel the move of ${topic}-${partition}` });

/** @param {AbortSignal} lifetime */
export function balancerPage(lifetime) {
    /** @type {Poll<Status>} */
    const poll = new Poll(lifetime, 2000, signal => get("/balancer", signal));
    const refresh = () => poll.refresh();
    const running = moveList("Running moves", "No replica is moving.",
        [["Actions", move => cancelButton(move, refresh), "number"]]);
    const planned = moveList("Planned moves", "No move is planned.");
    const recent = moveList("Finished moves", "None since the last change of the metadata leader.");
    return () => [
        heading("Balancer", poll.data && [
            button("Preview", () => preview(lifetime)),
            poll.data.pinnedPartitions > 0
                && button("Unpin a topic", () => unpin(refresh), needs(clusterOperations(), "Alter")),
            ...controls(poll.data.state, refresh),
        ]),
        loaded(poll, status => [
            figures({
                State: badge(status.state, TONES[status.state]),
                Running: count(status.running.length),
                Planned: count(status.plannedMoves),
                "Planned to copy": bytes(status.plannedBytes),
                "Pinned partitions": count(status.pinnedPartitions),
            }),
            status.state === "Stuck" ? failure(status.message) : h("p", {}, withCommands(status.message)),
            loadTable(status.brokers, refresh),
            running(status.running),
            planned(status.planned),
            recent(status.recent),
        ]),
    ];
}
