// Keys and values as text, JSON or hex.
import { h } from './dom.js';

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

/** Characters that would hide or reorder others are shown by their numbers. */
export const visible = text => text.replace(/[\0-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\u200b\u200e\u200f\u202a-\u202e\u2066-\u2069\ufeff]/g,
    found => `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`);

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

const token = /("[^"\\]*(?:\\.[^"\\]*)*"?)(\s*:)?|\{\s*\}|\[\s*\]|[{}[\],]|[^\s{}[\],"]+/g;
const depthMax = 40;
const colouredMax = 20000;

/**
 * Indents and colours JSON, or its beginning. It works on the tokens as they were written: parsing would round large numbers, sort
 * numeric keys and drop repeated ones.
 */
export function prettyJson(text) {
    const parts = [];
    let [plain, depth] = ['', 0];
    const newLine = () => '\n' + '  '.repeat(Math.min(depth, depthMax));
    for (const [whole, string, colon] of text.replace(/^\ufeff/, '').matchAll(token)) {
        if (whole === '{' || whole === '[') {
            depth++;
            plain += whole + newLine();
        } else if (whole === '}' || whole === ']') {
            depth--;
            plain += newLine() + whole;
        } else if (whole === ',') {
            plain += whole + newLine();
        } else if (parts.length >= colouredMax) {
            plain += visible(string ?? whole) + (colon ? ': ' : '');
        } else {
            parts.push(plain, h(colon ? 'span.key' : string ? 'span.string' : 'span.literal', visible(string ?? whole)));
            plain = colon ? ': ' : '';
        }
    }
    return [...parts, plain];
}
