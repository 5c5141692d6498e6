// Keys and values as text, JSON or hex.
import { h } from './dom.js';

export { visible } from './dom.js';

export function fromBase64(text) {
    if (text == null) return null;
    const binary = atob(text);
    return new Uint8Array(binary.length).map((_, i) => binary.charCodeAt(i));
}

export function toBase64(bytes) {
    let binary = '';
    for (let at = 0; at < bytes.length; at += 8192) binary += String.fromCharCode(...bytes.subarray(at, at + 8192));
    return btoa(binary);
}

export const toHex = bytes => Array.from(bytes, byte => byte.toString(16).padStart(2, '0')).join(' ');

export const toText = bytes => new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes);

export function isText(bytes) {
    try {
        return !/[\0-\x08]/.test(new TextDecoder('utf-8', { fatal: true }).decode(bytes));
    } catch {
        return false;
    }
}

export function isJson(text) {
    try {
        JSON.parse(text.replace(/^\ufeff/, ''));
        return true;
    } catch {
        return false;
    }
}

export function hexDump(bytes) {
    const lines = [];
    for (let at = 0; at < bytes.length; at += 16) {
        const line = bytes.subarray(at, at + 16);
        const letters = String.fromCharCode(...line.map(byte => (byte >= 32 && byte < 127 ? byte : 46)));
        lines.push(`${at.toString(16).padStart(8, '0')}  ${toHex(line).padEnd(47)}  ${letters}`);
    }
    return lines.join('\n');
}

/** Replaces escapes of visible characters in JSON, or in its beginning. Many serializers escape all that is not ASCII. */
export function unescaped(json) {
    return json.replace(/\\u[dD][89abAB][\da-fA-F]{2}\\u[\da-fA-F]{4}|\\u[\da-fA-F]{4}|\\./g, escape => {
        const character = escape.length > 2 && JSON.parse(`"${escape}"`);
        return character && /^(?!["\\])[\p{L}\p{M}\p{N}\p{P}\p{S}]$/u.test(character) ? character : escape;
    });
}

const token = /("[^"\\]*(?:\\.[^"\\]*)*"?)(\s*:)?|\{\s*\}|\[\s*\]|[{}[\],]|[^\s{}[\],"]+/g;
const depthMax = 40;
const colouredMax = 20000;

/**
 * Indents and colours JSON, or its beginning. It works on the tokens as they were written: parsing would round large numbers, sort
 * numeric keys and drop repeated ones. A click on a field's name calls onField with its path, as a query writes it: ".items.sku".
 * @param {string} text
 * @param {(path: string) => void} [onField]
 */
export function prettyJson(text, onField) {
    const [parts, path] = [[], []];
    let [plain, depth] = ['', 0];
    const newLine = () => '\n' + '  '.repeat(Math.min(depth, depthMax));
    for (const [whole, string, colon] of unescaped(text).replace(/^\ufeff/, '').matchAll(token)) {
        if (whole === '{' || whole === '[') {
            depth++;
            if (depth >= 0) path[depth] = '';
            plain += whole + newLine();
        } else if (whole === '}' || whole === ']') {
            depth--;
            plain += newLine() + whole;
        } else if (whole === ',') {
            plain += whole + newLine();
        } else if (parts.length >= colouredMax) {
            plain += (string ?? whole) + (colon ? ': ' : '');
        } else {
            if (colon && depth >= 0) path[depth] = '.' + string.replace(/^"([\p{L}\p{N}_-]+)"$/u, '$1');
            const field = colon && onField && depth <= depthMax && path.slice(0, depth + 1).join('');
            const attributes = field ? { title: 'Show or hide as a column', onclick: () => onField(field) } : {};
            parts.push(plain, h(colon ? 'span.key' : string ? 'span.string' : 'span.literal', attributes, string ?? whole));
            plain = colon ? ': ' : '';
        }
    }
    return [...parts, plain];
}
