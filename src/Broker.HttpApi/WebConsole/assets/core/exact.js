/** @type {{ rawJSON?: (text: string) => object, isRawJSON?: (value: unknown) => boolean }} */
const { rawJSON, isRawJSON } = /** @type {any} */ (JSON);

/** @param {string} _name @param {unknown} value @param {{ source?: string }} [context] */
const keepDigits = (_name, value, context) =>
    typeof value === "number" && rawJSON && context?.source && context.source !== `${value}`
        ? rawJSON(context.source)
        : value;

/**
 * Parses JSON without rounding 64-bit numbers: JSON.stringify writes them back as they were. Browsers without
 * JSON.rawJSON round them.
 * @param {string} text @returns {any}
 */
export const parseExact = text => JSON.parse(text, keepDigits);

/** Whether a parsed value is an object or an array. @param {unknown} value @returns {value is Record<string, any>} */
export const isContainer = value => typeof value === "object" && value !== null && !isRawJSON?.(value);
