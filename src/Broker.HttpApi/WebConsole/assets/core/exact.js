/** @type {{ rawJSON?: (text: string) => object, isRawJSON?: (value: unknown) => boolean }} */
const { rawJSON, isRawJSON } = /** @type {any} */ (JSON);

/** The broker escapes a digit, a letter or "=" only to mark bytes that would read as an amount, UUID or duration. */
const ESCAPED = /^"(?:\\u00[\dA-F]{2}){1,256}"$/;

/** @param {unknown} value @param {string} source */
const needsSource = (value, source) => typeof value === "number"
    ? source !== `${value}`
    : ESCAPED.test(source) && /[\w=]/.test(`${value}`);

/** @param {string} _name @param {unknown} value @param {{ source?: string }} [context] */
const keepSource = (_name, value, context) =>
    rawJSON && context?.source && needsSource(value, context.source) ? rawJSON(context.source) : value;

/**
 * Parses JSON so that JSON.stringify writes 64-bit numbers and escaped bytes back as they were. That needs a browser
 * with JSON.rawJSON.
 * @param {string} text @returns {any}
 */
export const parseExact = text => JSON.parse(text, keepSource);

/** Whether a parsed value is an object or an array. @param {unknown} value @returns {value is Record<string, any>} */
export const isContainer = value => typeof value === "object" && value !== null && !isRawJSON?.(value);
