/** @import { Content } from "../core/dom.js" */
/** @import { Message, Payload } from "./record.js" */
import { hexDump } from "../core/bytes.js";
import { h, redraw } from "../core/dom.js";
import { bytes, dateTime } from "../core/format.js";
import { openDialog } from "../ui/dialog.js";
import { LocalPages } from "../ui/paging.js";
import { table } from "../ui/table.js";
import { badge, button, card, download, muted } from "../ui/widgets.js";
import { highlightJson, isJson } from "./json.js";
import { excerpt, isBinary, lossyText } from "./record.js";

const MAX_SHOWN_BYTES = 100_000;

/** @param {?Payload} payload */
export function preview(payload, length = 200) {
    if (!payload?.bytes.length) return badge(payload ? "empty" : "null");
    return isBinary(payload) ? [badge("hex"), " ", excerpt(payload, length)] : excerpt(payload, length);
}

/** @param {string} title @param {?Payload} payload @param {string} fileName */
function payloadViewer(title, payload, fileName) {
    if (!payload?.bytes.length) return () => card(title, null, preview(payload));

    const isCut = payload.bytes.length > MAX_SHOWN_BYTES;
    const shown = isCut ? { bytes: payload.bytes.subarray(0, MAX_SHOWN_BYTES), text: null } : payload;
    const formats = Object.entries({
        ...shown.text !== null && isJson(shown.text) ? { JSON: highlightJson(shown.text) } : {},
        Text: lossyText(shown),
        Hex: hexDump(shown.bytes),
    });
    let selected = isBinary(payload) ? formats.length - 1 : 0;

    return () => card(title, [
        h("pre", { tabindex: 0 }, formats[selected][1]),
        isCut && muted(`Showing the first ${bytes(MAX_SHOWN_BYTES)}. Download it to see the rest.`),
    ], [
        muted(bytes(payload.bytes.length)),
        ...formats.map(([name], index) => button(name, () => {
            selected = index;
            redraw();
        }, { "aria-pressed": `${index === selected}` })),
        button("Download", () => download([payload.bytes], fileName)),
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
            ["Value", header => preview(header.value, 4000), "mono"],
        ])),
        h("div.row.end", {}, actions(close), button("Close", close)),
    ], "wide");
}
