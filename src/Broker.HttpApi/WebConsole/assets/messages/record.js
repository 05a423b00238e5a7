import { fromBase64, fromText, toBase64, toHex, toText } from "../core/bytes.js";

/**
 * @typedef {{ bytes: Uint8Array<ArrayBuffer>, text: ?string }} Payload The text is null unless the bytes are UTF-8.
 * @typedef {{ partition: number, offset: number, timestamp: number, key: ?Payload, value: ?Payload,
 *     headers: { key: string, value: ?Payload }[] }} Message
 * @typedef {{ partition: number, offset: number, timestamp: number, key: ?string, keyEncoding: string, value: ?string,
 *     valueEncoding: string, headers: { key: string, value: ?string, encoding: string }[] }} ApiRecord
 */

/** @param {?string} data @param {string} encoding @returns {?Payload} */
function payload(data, encoding) {
    if (data === null) return null;
    const bytes = encoding === "base64" ? fromBase64(data) : fromText(data);
    return { bytes, text: toText(bytes) };
}

/** @param {ApiRecord} record @returns {Message} */
export const decode = record => ({
    ...record,
    key: payload(record.key, record.keyEncoding),
    value: payload(record.value, record.valueEncoding),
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
const payloadsOf = ({ key, value, headers }) =>
    [key, value, ...headers.map(header => header.value)].filter(each => each !== null);

/** @param {Message} message */
export const sizeOf = message => payloadsOf(message).reduce((sum, each) => sum + each.bytes.length, 0);

/** Binary formats such as Avro embed strings, so those are searched too. @param {Payload} payload */
export const lossyText = ({ bytes, text }) => text ?? new TextDecoder().decode(bytes);

/** @param {Message} message @param {string} filter In lower case. */
export const matches = (message, filter) => !filter
    || [...payloadsOf(message).map(lossyText), ...message.headers.map(header => header.key)]
        .some(text => text.toLowerCase().includes(filter));

/** @param {Payload} payload */
export const isBinary = ({ bytes, text }) => text === null || bytes.subarray(0, 256).some(byte => byte < 9);

/** @param {Payload} payload @param {number} length In characters. */
export function excerpt(payload, length) {
    const text = isBinary(payload) ? toHex(payload.bytes.subarray(0, length)) : lossyText(payload);
    return text.length > length ? `${text.slice(0, length)}…` : text;
}
