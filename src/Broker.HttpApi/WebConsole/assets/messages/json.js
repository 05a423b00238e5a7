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
 * Indents valid JSON token by token. Parsing it would round 64-bit numbers and drop duplicate keys.
 * @template T @param {string} text @param {(token: string, kind: string) => T} leaf
 */
function layOut(text, leaf) {
    let depth = 0;
    const newline = () => `\n${"  ".repeat(Math.min(depth, MAX_INDENT))}`;
    return [...text.match(TOKEN) ?? []].map((token, index, tokens) => {
        switch (token) {
            case "{": case "[": depth++; return token + newline();
            case "}": case "]": depth--; return newline() + token;
            case ",": return token + newline();
            case ":": return ": ";
        }
        return leaf(token, tokens[index + 1] === ":" ? "name" : token.startsWith('"') ? "string" : "literal");
    });
}

/** @param {string} text */
export const indentJson = text => layOut(text, token => token).join("");

/** @param {string} text */
export const highlightJson = text => layOut(text, (token, kind) => h("span", { class: `json-${kind}` }, token));
