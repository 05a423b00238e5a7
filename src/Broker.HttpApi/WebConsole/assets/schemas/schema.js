import { get, path } from "../core/api.js";
import { h } from "../core/dom.js";
import { Poll } from "../core/poll.js";
import { highlightJson, indentJson, isJson } from "../messages/json.js";
import { sortedTable } from "../ui/sorting.js";
import { loaded } from "../ui/states.js";
import { numeric, table } from "../ui/table.js";
import { badge, button, card, download, heading, link, muted } from "../ui/widgets.js";

/**
 * @typedef {{ subject: string, version: number }} Use
 * @typedef {{ id: number, type: string, schema: string, references: (Use & { name: string })[] }} Schema
 */

const MAX_HIGHLIGHTED = 100_000;

/** @type {Record<string, string[]>} The label and the file extension. */
const TYPES = { AVRO: ["Avro", "avsc"], PROTOBUF: ["Protobuf", "proto"], JSON: ["JSON Schema", "json"] };

/** @param {?string} type */
export const typeName = type => type === null ? "–" : TYPES[type]?.[0] ?? type;

/** @param {Use} use */
const useLink = ({ subject, version }) => link(path`/schemas/${subject}/${version}`, subject);

/** One property or statement per line, whatever the layout that was registered. @param {Schema} schema */
export const schemaLines = ({ schema }) => (isJson(schema) ? indentJson(schema) : schema.trimEnd()).split(/\r?\n/);

/** @param {Schema} schema */
export function schemaCard(schema) {
    const { id, type, references, schema: text } = schema;
    const content = text.length < MAX_HIGHLIGHTED && isJson(text) ? highlightJson(text) : text;
    return card("Schema", [
        h("pre", { tabindex: 0 }, content),
        references.length > 0 && table(references, each => each.name, [
            ["Reference", each => each.name, "mono"],
            ["Subject", useLink],
            numeric("Version", each => each.version),
        ]),
    ], [
        badge(typeName(type)),
        muted(`Id ${id}`),
        button("Download", () => download([text], `schema-${id}.${TYPES[type]?.[1] ?? "txt"}`)),
    ]);
}

/** The schema that a record names. @param {AbortSignal} lifetime @param {string} id */
export function schemaPage(lifetime, id) {
    /** @type {Poll<{ schema: Schema, versions: Use[] }>} */
    const poll = new Poll(lifetime, 30_000, signal => get(path`/schemas/${id}`, signal));
    return () => [
        heading(`Schema ${id}`, null, link("/schemas", "Schemas")),
        loaded(poll, ({ schema, versions }) => [
            sortedTable("uses", versions, each => `${each.version} ${each.subject}`, [
                ["Subject", useLink],
                numeric("Version", each => each.version),
            ]),
            schemaCard(schema),
        ]),
    ];
}
