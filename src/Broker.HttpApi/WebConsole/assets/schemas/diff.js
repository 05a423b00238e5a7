/** @typedef {{ kind: "same" | "added" | "removed" | "skipped", text: string }} Line */

/** Bounds the time and memory of a comparison. A larger change shows as all lines removed and added. */
const MAX_CELLS = 4_000_000;
const CONTEXT = 3;

/** @param {Line["kind"]} kind @param {string[]} texts @returns {Line[]} */
const linesOf = (kind, texts) => texts.map(text => ({ kind, text }));

/** By the longest common subsequence. @param {string[]} before @param {string[]} after @returns {Line[]} */
function align(before, after) {
    const width = after.length + 1;
    if ((before.length + 1) * width > MAX_CELLS) return [...linesOf("removed", before), ...linesOf("added", after)];

    const common = new Uint16Array((before.length + 1) * width);
    for (let i = before.length - 1; i >= 0; i--) {
        for (let j = after.length - 1; j >= 0; j--) {
            const cell = i * width + j;
            common[cell] = before[i] === after[j]
                ? common[cell + width + 1] + 1
                : Math.max(common[cell + width], common[cell + 1]);
        }
    }

    /** @type {Line[]} */
    const lines = [];
    let [i, j] = [0, 0];
    while (i < before.length && j < after.length) {
        if (before[i] === after[j]) {
            lines.push({ kind: "same", text: before[i++] });
            j++;
        } else if (common[(i + 1) * width + j] >= common[i * width + j + 1]) {
            lines.push({ kind: "removed", text: before[i++] });
        } else {
            lines.push({ kind: "added", text: after[j++] });
        }
    }
    return [...lines, ...linesOf("removed", before.slice(i)), ...linesOf("added", after.slice(j))];
}

/**
 * The changed lines with a few around them. Empty if nothing changed.
 * @param {string[]} before @param {string[]} after @returns {Line[]}
 */
export function difference(before, after) {
    const shorter = Math.min(before.length, after.length);
    let [head, tail] = [0, 0];
    while (head < shorter && before[head] === after[head]) head++;
    while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
    if (head === before.length && head === after.length) return [];

    const all = [
        ...linesOf("same", before.slice(0, head)),
        ...align(before.slice(head, before.length - tail), after.slice(head, after.length - tail)),
        ...linesOf("same", before.slice(before.length - tail)),
    ];
    const isShown = all.map((_, index) =>
        all.slice(Math.max(0, index - CONTEXT), index + CONTEXT + 1).some(line => line.kind !== "same"));
    return all.flatMap((line, index) =>
        isShown[index] ? [line] : index === 0 || isShown[index - 1] ? linesOf("skipped", ["…"]) : []);
}
