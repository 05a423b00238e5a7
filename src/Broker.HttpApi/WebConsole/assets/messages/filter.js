/** @import { Message, Payload } from "./record.js" */
import { isContainer, parseExact } from "../core/exact.js";
import { lossyText, payloadsOf } from "./record.js";

/** @typedef {{ inKey: boolean, path: string[], operator: string, operand: string }} Condition */

const CONDITION =
    /\s*([^\s=!<>~"]+)\s*(==?|!=|<=|>=|<|>|~)\s*("(?:[^"\\]|\\.)*"|[^\s"=<>~]+)(?:\s+and\s+(?=\S)|\s*$)/iy;
const INTEGER = /^-?\d+$/;
const NUMBER = /^-?\d+(\.\d+)?(e[-+]?\d+)?$/i;

/** @param {string} text @returns {Condition[]} */
function parseConditions(text) {
    const conditions = [];
    for (let position = 0; text.slice(position).trim(); position = CONDITION.lastIndex) {
        CONDITION.lastIndex = position;
        const match = CONDITION.exec(text);
        if (!match) {
            throw new Error(`Cannot read the field filter at "${text.slice(position).trim()}". `
                + "Write conditions such as total > 100 and customer.city = \"New York\".");
        }
        const [, field, operator, operand] = match;
        const path = field.split(/[.[\]]/).filter(Boolean);
        conditions.push({
            inKey: path[0] === "$key",
            path: ["$key", "$value", "$"].includes(path[0]) ? path.slice(1) : path,
            operator,
            operand: operand.startsWith('"') ? JSON.parse(operand) : operand,
        });
    }
    return conditions;
}

/** Text that is not JSON counts as one string. @param {?Payload} payload @returns {unknown} */
function documentOf(payload) {
    const text = payload && (payload.schema?.json ?? payload.text);
    if (text === null) return payload ? undefined : null;
    try {
        return parseExact(text);
    } catch {
        return text;
    }
}

/**
 * The text of the values at a path. A step that is not an index applies to every element of an array.
 * @param {unknown} value @param {string[]} path @returns {string[]}
 */
function select(value, path) {
    if (Array.isArray(value) && !INTEGER.test(path[0] ?? "")) return value.flatMap(each => select(each, path));
    if (path.length > 0) {
        return isContainer(value) && Object.hasOwn(value, path[0]) ? select(value[path[0]], path.slice(1)) : [];
    }
    if (value === undefined) return [];
    const text = JSON.stringify(value);
    return [text.startsWith('"') ? JSON.parse(text) : text];
}

/** Numbers compare by value, also in quotes, as Protobuf writes 64-bit ones. @param {string} a @param {string} b */
function compare(a, b) {
    /** @type {(text: string) => string | number | bigint} */
    const convert = [a, b].every(each => INTEGER.test(each)) ? BigInt
        : [a, b].every(each => NUMBER.test(each)) ? Number : String;
    return convert(a) < convert(b) ? -1 : Number(convert(a) > convert(b));
}

/** @param {string[]} found @param {string} operator @param {string} operand @returns {boolean} */
function holds(found, operator, operand) {
    if (operator === "!=") return found.length > 0 && !holds(found, "=", operand);
    if (operator === "~") return found.some(text => text.toLowerCase().includes(operand.toLowerCase()));
    const isOrder = !operator.startsWith("=");
    return found.filter(text => !isOrder || !NUMBER.test(operand) || NUMBER.test(text))
        .some(text => operator.includes("<=>"[compare(text, operand) + 1]));
}

/** @param {Message} message @param {string} text In lower case. */
const contains = (message, text) => [
    ...payloadsOf(message).map(payload => payload.schema?.json ?? lossyText(payload)),
    ...message.headers.map(header => header.key),
].some(each => each.toLowerCase().includes(text));

/**
 * Throws if the conditions are invalid.
 * @param {string} text Searched for in keys, values and headers. @param {string} fields Conditions on JSON fields.
 * @returns {(message: Message) => boolean}
 */
export function createFilter(text = "", fields = "") {
    const conditions = parseConditions(fields);
    return message => {
        if (text && !contains(message, text.toLowerCase())) return false;
        const value = conditions.length > 0 ? documentOf(message.value) : null;
        return conditions.every(({ inKey, path, operator, operand }) =>
            holds(select(inKey ? documentOf(message.key) : value, path), operator, operand));
    };
}
