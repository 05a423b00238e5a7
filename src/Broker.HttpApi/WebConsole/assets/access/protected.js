import { h } from "../core/dom.js";
import { badge, link, muted } from "../ui/widgets.js";

/** @typedef {{ name: string, prefixed: boolean }} Covering A protection that covers a topic or queue. */

/** @param {Covering[]} protections */
export const protectionStatus = protections => protections.length > 0 && h("div.row", {},
    link("/access/protections", badge("Protected", "good")),
    muted(`by ${protections.map(each => `the ${each.prefixed ? "prefix" : "name"} '${each.name}'`).join(" and ")}`));
