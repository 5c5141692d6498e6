// Rates, sizes and latencies, as figures and on the axes of charts.
import { size, unknown } from '../shared/format.js';

/** @typedef {import('../shared/chart.js').Unit} Unit */

const whole = new Intl.NumberFormat('en-US', { maximumFractionDigits: 0 });
const small = new Intl.NumberFormat('en-US', { maximumSignificantDigits: 2 });

/** @param {number} value */
const rounded = value => (value >= 10 ? whole : small).format(value);

/** @param {number | null | undefined} value */
export const perSecond = value => (value == null ? unknown : `${rounded(value)}/s`);

/** @param {number} bytes */
export const bytesPerSecond = bytes => `${size(bytes)}/s`;

/** @type {Unit['axis']} */
function binaryAxis(max) {
    const power = Math.min(4, Math.floor(Math.log2(Math.max(1, max)) / 10));
    return [1024 ** power, ' ' + ['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]];
}

/** @type {Record<'records' | 'recordRate' | 'bytes' | 'seconds', Unit>} */
export const units = {
    records: { format: whole.format, axis: () => [1, ''] },
    recordRate: { format: rounded, axis: () => [1, ''] },
    bytes: { format: size, axis: binaryAxis },
    seconds: {
        format: value => (value < 1 ? `${rounded(value * 1000)} ms` : `${rounded(value)} s`),
        axis: max => (max < 0.8 ? [0.001, ' ms'] : [1, ' s']),
    },
};
