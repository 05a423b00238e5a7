const strictUtf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** @param {string} text */
export const fromText = text => new TextEncoder().encode(text);

/** Null unless the bytes are UTF-8. @param {Uint8Array} bytes */
export function toText(bytes) {
    try {
        return strictUtf8.decode(bytes);
    } catch {
        return null;
    }
}

/** @param {string} text */
export function fromBase64(text) {
    const binary = atob(text);
    return new Uint8Array(binary.length).map((_, index) => binary.charCodeAt(index));
}

/** @param {Uint8Array} bytes */
export const toBase64 = bytes => btoa(Array.from(bytes, byte => String.fromCharCode(byte)).join(""));

/** @param {string} text */
export function fromHex(text) {
    const digits = text.replace(/\s/g, "");
    if (digits.length % 2 || /[^0-9a-f]/i.test(digits)) throw new Error("Use pairs of hex digits, such as 00 ff.");
    return Uint8Array.from(digits.match(/../g) ?? [], pair => parseInt(pair, 16));
}

/** @param {Uint8Array} bytes */
export const toHex = bytes => Array.from(bytes, byte => byte.toString(16).padStart(2, "0")).join(" ");

/** @param {Uint8Array} bytes */
export function hexDump(bytes) {
    const lines = [];
    for (let start = 0; start < bytes.length; start += 16) {
        const row = bytes.subarray(start, start + 16);
        const printable = String.fromCharCode(...row).replace(/[^ -~]/g, ".");
        lines.push(`${start.toString(16).padStart(8, "0")}  ${toHex(row).padEnd(47)}  ${printable}`);
    }
    return lines.join("\n");
}
