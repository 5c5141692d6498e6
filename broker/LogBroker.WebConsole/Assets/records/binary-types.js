// Numbers and UUIDs as big-endian bytes, for the record viewer and the form for a new record.
import { toHex } from '../shared/bytes.js';

/**
 * @typedef {object} BinaryType
 * @property {string} id As in the URL's keyType.
 * @property {string} title
 * @property {number} length In bytes.
 * @property {string} expected Completes "The key is not".
 * @property {(view: DataView) => string} read
 * @property {(view: DataView, text: string) => boolean} write False if the text is not of this type.
 */

/** @type {(text: string, bits: number) => boolean} */
const isInteger = (text, bits) => /^-?\d+$/.test(text) && BigInt.asIntN(bits, BigInt(text)) === BigInt(text);

/** @type {BinaryType[]} */
export const binaryTypes = [
    {
        id: 'int', title: 'Int', length: 4, expected: 'an int, from -2147483648 to 2147483647',
        read: view => `${view.getInt32(0)}`,
        write(view, text) {
            view.setInt32(0, Number(text));
            return isInteger(text, 32);
        },
    },
    {
        id: 'long', title: 'Long', length: 8, expected: 'a long, from -9223372036854775808 to 9223372036854775807',
        read: view => `${view.getBigInt64(0)}`,
        write(view, text) {
            if (isInteger(text, 64)) view.setBigInt64(0, BigInt(text));
            return isInteger(text, 64);
        },
    },
    {
        id: 'double', title: 'Double', length: 8, expected: 'a double such as 2.5 or 1e6',
        read: view => `${view.getFloat64(0)}`,
        write(view, text) {
            view.setFloat64(0, Number(text));
            return /^-?[\d.]+(e[-+]?\d+)?$/i.test(text) && isFinite(Number(text));
        },
    },
    {
        id: 'uuid', title: 'UUID', length: 16, expected: 'a UUID of 32 hex digits',
        read: view => toHex(new Uint8Array(view.buffer, view.byteOffset, 16)).replaceAll(' ', '')
            .replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-'),
        write(view, text) {
            const digits = text.replaceAll('-', '');
            if (!/^[0-9a-f]{32}$/i.test(digits)) return false;
            for (const half of [0, 1]) view.setBigUint64(8 * half, BigInt('0x' + digits.slice(16 * half, 16 * half + 16)));
            return true;
        },
    },
];

/** @type {(type: BinaryType, bytes: Uint8Array) => string} */
export const decode = (type, bytes) => type.read(new DataView(bytes.buffer, bytes.byteOffset, bytes.length));

/**
 * @param {BinaryType} type
 * @param {string} text
 * @param {string} what Names the text in an error: "key".
 */
export function encode(type, text, what) {
    const bytes = new Uint8Array(type.length);
    if (!type.write(new DataView(bytes.buffer), text.trim())) throw new Error(`The ${what} is not ${type.expected}.`);
    return bytes;
}
