/** @import { Health } from "./health.js" */
import { brokerTable } from "../brokers/list.js";
import { get } from "../core/api.js";
import { h } from "../core/dom.js";
import { bytes, compact, duration } from "../core/format.js";
import { historyOf, remember } from "../core/history.js";
import { Poll } from "../core/poll.js";
import { chart } from "../ui/chart.js";
import { loaded } from "../ui/states.js";
import { brokerColor, heading } from "../ui/widgets.js";
import { healthView } from "./health.js";

/**
 * @typedef {{ leaders: number, replicas: number, connections: number, logBytes: number, diskTotalBytes: number,
 *     diskUsableBytes: number, traffic: Record<string, number>[] }} Usage
 * @typedef {{ id: number, address: ?string, rack: ?string, reachable: boolean, usage: ?Usage }} Broker
 * @typedef {{ time: number, metadataLeader: ?number, brokers: Broker[] }} Statistics
 */

const TRAFFIC = [
    { field: "recordsPerSecond", title: "Records in per second", format: compact },
    { field: "bytesInPerSecond", title: "Bytes in per second", format: bytes },
    { field: "bytesOutPerSecond", title: "Bytes out per second", format: bytes },
    { field: "produceP50Ms", title: "Produce latency, median", format: duration },
    { field: "produceP99Ms", title: "Produce latency, p99", format: duration },
];
const DISK = { field: "logBytes", title: "Log size on disk", format: bytes };

/** The browser keeps the samples, so a broker's lines outlive its process. @param {Statistics} statistics */
function rememberSamples(statistics) {
    for (const { id, usage } of statistics.brokers) {
        if (!usage) continue;
        remember(`${DISK.field} ${id}`, [{ time: statistics.time, value: usage.logBytes }]);
        for (const { field } of TRAFFIC) {
            remember(`${field} ${id}`, usage.traffic.map(sample => ({ time: sample.time, value: sample[field] })));
        }
    }
    return statistics;
}

/** @type {Poll<Statistics> | undefined} */
let collector;

/** Keeps sampling while other pages are open, so that the charts have no gaps. */
export const collectStatistics = () =>
    collector ??= new Poll(new AbortController().signal, 2000, signal => get("/stats", signal).then(rememberSamples));

/** @param {Statistics} statistics */
const charts = ({ brokers, time }) => h("div.columns", {}, [...TRAFFIC, DISK].map(({ field, title, format }) => chart(
    title,
    brokers.map(({ id }) => ({ name: `Broker ${id}`, style: brokerColor(id), points: historyOf(`${field} ${id}`) })),
    format,
    time)));

/** @param {AbortSignal} lifetime */
export function overviewPage(lifetime) {
    /** @type {Poll<Health>} */
    const health = new Poll(lifetime, 3000, signal => get("/health", signal));
    if (collector?.error) collector.refresh();
    return () => [
        heading("Overview"),
        loaded(health, healthView),
        loaded(collectStatistics(), data => [brokerTable(data), charts(data)]),
    ];
}
