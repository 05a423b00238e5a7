import { h } from "../core/dom.js";

const TOKEN = /"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:]+/g;
const MAX_INDENT = 32;

/** @param {string} text */
export function isJson(text) {
    try {
        JSON.parse(text);
        return true;
    } catch {
        return false;
    }
}

/**
 * Indents and colors valid JSON token by token. Parsing it would round 64-bit numbers and drop duplicate keys.
 * @param {string} text
 */
export function highlightJson(text) {
    let depth = 0;
    const newline = () => `\n${"  ".repeat(Math.min(depth, MAX_INDENT))}`;
    return [...text.match(TOKEN) ?? []].map((token, index, tokens) => {
        switch (token) {
            case "{": case "[": depth++; return token + newline();
            case "}": case "]": depth--; return newline() + token;
            case ",": return token + newline();
            case ":": return ": ";
        }
        const kind = tokens[index + 1] === ":" ? "name" : token.startsWith('"') ? "string" : "literal";
        return h("span", { class: `json-${kind}` }, token);
    });
}
