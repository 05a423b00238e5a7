import { h } from "../core/dom.js";
import { openDialog } from "../ui/dialog.js";
import { table } from "../ui/table.js";
import { button } from "../ui/widgets.js";
import { SECTIONS } from "./sections.js";

const HELP = [
    ...SECTIONS.map(({ key, label }) => [`g ${key}`, `Go to ${label}`]),
    ["/", "Search or filter"],
    ["Esc", "Close a dialog"],
    ["?", "Show this list"],
];

let previousKey = "";

export const showShortcuts = () => openDialog("Keyboard shortcuts", close => () => [
    table(HELP, row => row[0], [["Keys", row => row[0], "mono"], ["Action", row => row[1]]]),
    h("div.row.end", {}, button("Close", close)),
]);

/** @param {KeyboardEvent} event */
export function handleShortcut(event) {
    const isTyping = event.target instanceof Element && event.target.closest("input, textarea, select, dialog");
    if (isTyping || event.ctrlKey || event.metaKey || event.altKey) return;

    const section = previousKey === "g" && SECTIONS.find(each => each.key === event.key);
    const search = document.querySelector("input[type=search]");
    previousKey = section ? "" : event.key;
    if (section) location.hash = `/${section.name}`;
    else if (event.key === "/" && search instanceof HTMLElement) search.focus();
    else if (event.key === "?") showShortcuts();
    else return;
    event.preventDefault();
}
