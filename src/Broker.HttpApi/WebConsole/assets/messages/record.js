import { fromBase64, fromText, toBase64, toHex, toText } from "../core/bytes.js";

/**
 * @typedef {object} Payload
 * @property {Uint8Array<ArrayBuffer>} bytes
 * @property {?string} text Null unless the bytes are UTF-8.
 * @property {{ id: number, json: string, message?: string }} [schema] The payload as its schema decodes it.
 * @property {string} [error] Why a payload that starts like a schema id was not decoded.
 */

/**
 * @typedef {{ partition: number, offset: number, timestamp: number, key: ?Payload, value: ?Payload,
 *     headers: { key: string, value: ?Payload }[] }} Message
 * @typedef {{ partition: number, offset: number, timestamp: number,
 *     headers: { key: string, value: ?string, encoding: string }[], [field: string]: any }} ApiRecord
 */

/** The query parameters with which records arrive both decoded and as bytes. */
export const DECODED = { encoding: "schema", original: true };

/** @param {?string} data @param {string} encoding @returns {?Payload} */
function payload(data, encoding) {
    if (data === null) return null;
    const bytes = encoding === "base64" ? fromBase64(data) : fromText(data);
    return { bytes, text: toText(bytes) };
}

/** @param {ApiRecord} record @param {"key" | "value"} name @returns {?Payload} */
function part(record, name) {
    if (record[`${name}Encoding`] === "schema") {
        const bytes = fromBase64(record[`${name}Original`]);
        const json = JSON.stringify(record[name]);
        const schema = { id: record[`${name}SchemaId`], json, message: record[`${name}Message`] };
        return { bytes, text: toText(bytes), schema };
    }
    const plain = payload(record[name], record[`${name}Encoding`]);
    const hasId = plain?.bytes[0] === 0 && plain.bytes.length >= 5 && plain.bytes.subarray(1, 5).some(Boolean);
    return hasId ? { ...plain, error: record[`${name}Error`] } : plain;
}

/** @param {ApiRecord} record @returns {Message} */
export const decode = record => ({
    partition: record.partition,
    offset: record.offset,
    timestamp: record.timestamp,
    key: part(record, "key"),
    value: part(record, "value"),
    headers: record.headers.map(({ key, value, encoding }) => ({ key, value: payload(value, encoding) })),
});

/** @param {?Payload} payload */
const dataOf = payload => payload && (payload.text ?? toBase64(payload.bytes));

/** @param {?Payload} payload */
const encodingOf = payload => payload && (payload.text === null ? "base64" : "text");

/** The record in the form of the HTTP API. @param {Message} message */
export const encode = ({ partition, offset, timestamp, key, value, headers }) => ({
    partition,
    offset,
    timestamp,
    key: dataOf(key),
    keyEncoding: encodingOf(key),
    value: dataOf(value),
    valueEncoding: encodingOf(value),
    headers: headers.map(each => ({ key: each.key, value: dataOf(each.value), encoding: encodingOf(each.value) })),
});

/** @param {Message} message */
export const payloadsOf = ({ key, value, headers }) =>
    [key, value, ...headers.map(header => header.value)].filter(each => each !== null);

/** @param {Message} message */
export const sizeOf = message => payloadsOf(message).reduce((sum, each) => sum + each.bytes.length, 0);

/** Binary formats such as Avro embed strings, so those are searched too. @param {Payload} payload */
export const lossyText = ({ bytes, text }) => text ?? new TextDecoder().decode(bytes);

/** @param {Payload} payload */
export const isBinary = ({ bytes, text }) => text === null || bytes.subarray(0, 256).some(byte => byte < 9);

/** @param {Payload} payload @param {number} length In characters. */
export function excerpt(payload, length) {
    const text = payload.schema?.json
        ?? (isBinary(payload) ? toHex(payload.bytes.subarray(0, length)) : lossyText(payload));
    return text.length > length ? `${text.slice(0, length)}…` : text;
}
