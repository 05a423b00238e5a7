/** @import { Content } from "../core/dom.js" */
/** @import { Message, Payload } from "./record.js" */
import { path } from "../core/api.js";
import { hexDump } from "../core/bytes.js";
import { h, redraw } from "../core/dom.js";
import { bytes, dateTime } from "../core/format.js";
import { openDialog } from "../ui/dialog.js";
import { LocalPages } from "../ui/paging.js";
import { table } from "../ui/table.js";
import { badge, button, card, download, link, muted } from "../ui/widgets.js";
import { highlightJson, isJson } from "./json.js";
import { excerpt, isBinary, lossyText } from "./record.js";

const MAX_SHOWN_BYTES = 100_000;

/** @param {?Payload} payload */
export function preview(payload, length = 200, keepsLines = false) {
    if (!payload?.bytes.length) return badge(payload ? "empty" : "null");
    const text = keepsLines ? excerpt(payload, length) : excerpt(payload, length).replace(/[\r\n]\s*/g, " ");
    if (payload.error) return [badge("not decoded", "warn"), " ", text];
    const isHex = !payload.schema && isBinary(payload);
    return isHex ? [badge("hex"), " ", text] : text;
}

/** @param {string} title @param {?Payload} payload @param {string} fileName */
function payloadViewer(title, payload, fileName) {
    if (!payload?.bytes.length) return () => card(title, null, preview(payload));

    const { schema, error } = payload;
    const isLong = payload.bytes.length > MAX_SHOWN_BYTES;
    const isCut = isLong || (schema?.json.length ?? 0) > MAX_SHOWN_BYTES;
    const shown = isLong ? { bytes: payload.bytes.subarray(0, MAX_SHOWN_BYTES), text: null } : payload;
    const formats = Object.entries({
        ...schema ? { JSON: isCut ? schema.json.slice(0, MAX_SHOWN_BYTES) : highlightJson(schema.json) } : {},
        ...shown.text !== null && isJson(shown.text) ? { JSON: highlightJson(shown.text) } : {},
        Text: lossyText(shown),
        Hex: hexDump(shown.bytes),
    });
    let selected = !schema && isBinary(payload) ? formats.length - 1 : 0;

    return () => card(title, [
        error && h("p.warn", {}, `Not decoded: ${error}`),
        h("pre", { tabindex: 0 }, formats[selected][1]),
        isCut && muted(`Showing the first ${bytes(MAX_SHOWN_BYTES)}. Download it to see the rest.`),
    ], [
        schema && link(path`/schema/${schema.id}`, `Schema ${schema.id}`),
        schema?.message && muted(schema.message),
        muted(bytes(payload.bytes.length)),
        ...formats.map(([name], index) => button(name, () => {
            selected = index;
            redraw();
        }, { "aria-pressed": `${index === selected}` })),
        button("Download", () => download([payload.bytes], fileName)),
        schema && button("Download JSON", () => download([schema.json], `${fileName}.json`)),
    ]);
}

/** @param {Message} message @param {(close: () => void) => Content} actions */
export function showMessage({ partition, offset, timestamp, key, value, headers }, actions) {
    const keyViewer = payloadViewer("Key", key, `${partition}-${offset}.key`);
    const valueViewer = payloadViewer("Value", value, `${partition}-${offset}.value`);
    const pages = new LocalPages();
    openDialog(`Partition ${partition}, offset ${offset}`, close => () => [
        muted(dateTime(timestamp)),
        keyViewer(),
        valueViewer(),
        headers.length > 0 && pages.view(headers, page => table(page, header => page.indexOf(header), [
            ["Header", header => header.key, "mono"],
            ["Value", header => preview(header.value, 4000, true), "mono"],
        ])),
        h("div.row.end", {}, actions(close), button("Close", close)),
    ], "wide");
}
