// The difference between two texts, line by line.

/** @typedef {{ sign: ' ' | '-' | '+', text: string }} DiffLine */

/** Beyond this many pairs of lines, the differing middle is shown as removed and added as a whole. */
const pairsMax = 16000000;

/** @type {(sign: DiffLine['sign'], lines: string[]) => DiffLine[]} */
const signed = (sign, lines) => lines.map(text => ({ sign, text }));

/**
 * Keeps a longest common subsequence.
 * @param {string[]} before
 * @param {string[]} after
 */
function aligned(before, after) {
    const width = after.length + 1;
    const common = new Uint16Array((before.length + 1) * width);
    for (let i = before.length - 1; i >= 0; i--) {
        for (let j = after.length - 1; j >= 0; j--) {
            const at = i * width + j;
            common[at] = before[i] === after[j] ? common[at + width + 1] + 1 : Math.max(common[at + width], common[at + 1]);
        }
    }

    /** @type {DiffLine[]} */
    const lines = [];
    let [i, j] = [0, 0];
    while (i < before.length && j < after.length) {
        if (before[i] === after[j]) {
            lines.push({ sign: ' ', text: before[i++] });
            j++;
        } else if (common[(i + 1) * width + j] >= common[i * width + j + 1]) {
            lines.push({ sign: '-', text: before[i++] });
        } else {
            lines.push({ sign: '+', text: after[j++] });
        }
    }
    return [...lines, ...signed('-', before.slice(i)), ...signed('+', after.slice(j))];
}

/**
 * @param {string[]} before
 * @param {string[]} after
 */
export function diffLines(before, after) {
    const shorter = Math.min(before.length, after.length);
    let [head, tail] = [0, 0];
    while (head < shorter && before[head] === after[head]) head++;
    while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
    const [removed, added] = [before, after].map(lines => lines.slice(head, lines.length - tail));
    const middle = removed.length * added.length <= pairsMax ? aligned(removed, added) : [...signed('-', removed), ...signed('+', added)];
    return [...signed(' ', after.slice(0, head)), ...middle, ...signed(' ', after.slice(after.length - tail))];
}
