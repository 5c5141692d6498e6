// The fields for times and sizes. A number needs a unit, and the field shows how it was read.
import { fill, h } from './dom.js';
import { field, input } from './widgets.js';

/**
 * @typedef {object} Measure
 * @property {Record<string, number>} units By their names in lower case.
 * @property {[unit: string, factor: number][]} written The units that it is shown in, the largest first.
 * @property {(amount: bigint) => string} spell
 * @property {string} examples
 */

const [second, minute, hour, day] = [1000, 60 * 1000, 60 * 60 * 1000, 24 * 60 * 60 * 1000];
const longMax = 2n ** 63n - 1n;

/** @type {(amount: bigint, noun: string) => string} */
const counted = (amount, noun) => `${amount.toLocaleString('en-US')} ${noun}${amount === 1n ? '' : 's'}`;

/** @type {[noun: string, factor: number][]} */
const spelledTimes = [['day', day], ['hour', hour], ['minute', minute], ['second', second], ['millisecond', 1]];

/** @type {Measure} */
const times = {
    units: {
        ms: 1, s: second, sec: second, secs: second, m: minute, min: minute, mins: minute, h: hour, d: day,
        w: 7 * day, week: 7 * day, weeks: 7 * day,
        ...Object.fromEntries(spelledTimes.flatMap(([noun, factor]) => [[noun, factor], [`${noun}s`, factor]])),
    },
    written: [['d', day], ['h', hour], ['m', minute], ['s', second], ['ms', 1]],
    spell(milliseconds) {
        const parts = [];
        let rest = milliseconds;
        for (const [noun, factor] of spelledTimes) {
            if (rest >= factor) parts.push(counted(rest / BigInt(factor), noun));
            rest %= BigInt(factor);
        }
        return parts.join(' ') || '0 seconds';
    },
    examples: '30s, 15m, 12h or 30d',
};

/** @type {Measure} */
const sizes = {
    units: {
        b: 1, byte: 1, bytes: 1, kb: 1e3, mb: 1e6, gb: 1e9, tb: 1e12, k: 2 ** 10, m: 2 ** 20, g: 2 ** 30, t: 2 ** 40,
        kib: 2 ** 10, mib: 2 ** 20, gib: 2 ** 30, tib: 2 ** 40, pib: 2 ** 50,
    },
    written: [['TiB', 2 ** 40], ['GiB', 2 ** 30], ['MiB', 2 ** 20], ['KiB', 2 ** 10], ['B', 1]],
    spell(bytes) {
        const [unit, factor] = sizes.written.find(one => bytes >= one[1]) || ['B', 1];
        const rounded = (Number(bytes) / factor).toLocaleString('en-US', { maximumFractionDigits: 2 });
        return factor === 1 ? counted(bytes, 'byte') : `${rounded} ${unit} (${counted(bytes, 'byte')})`;
    },
    examples: '512KiB, 100MB or 2GiB',
};

/**
 * Reads "1.5h" or "1h 30m".
 * @type {(measure: Measure, text: string) => bigint}
 */
function amountOf(measure, text) {
    const parts = [...text.matchAll(/(\d+)(?:\.(\d+))?\s*([a-z]*)\s*/giy)];
    if (parts.map(part => part[0]).join('') !== text) throw new Error(`Write a number with a unit, as in ${measure.examples}.`);
    let sum = 0n;
    for (const [, whole, fraction = '', unit] of parts) {
        if (!unit) throw new Error(`${text} needs a unit, as in ${measure.examples}.`);
        if (measure === times && unit === 'M') throw new Error('M could mean minutes or months. Write m for minutes, or 30d for a month.');
        if (!Object.keys(measure.units).includes(unit.toLowerCase())) throw new Error(`${unit} is not a unit. Write ${measure.examples}.`);
        sum += BigInt(whole + fraction) * BigInt(measure.units[unit.toLowerCase()]) / 10n ** BigInt(fraction.length);
    }
    if (sum > longMax) throw new Error(`${text} is too large.`);
    return sum;
}

/**
 * The shortest exact form, such as 7d.
 * @type {(measure: Measure, amount: bigint) => string}
 */
function textOf(measure, amount) {
    const [unit, factor] = measure.written.find(one => amount >= one[1] && amount % BigInt(one[1]) === 0n) || measure.written.slice(-1)[0];
    return `${amount / BigInt(factor)}${unit}`;
}

/**
 * @typedef {object} Options
 * @property {string} name The form's value of this name is the number of milliseconds or bytes, or empty for an empty field.
 * @property {string | number | null} [value] In milliseconds or bytes.
 * @property {boolean} [allowsForever] Takes "forever" for -1.
 * @property {Record<string, string>} [words] Further words, and the numbers that they stand for.
 * @property {boolean} [isRate] True for bytes a second.
 * @property {boolean} [required]
 * @property {string} [placeholder]
 * @property {string} [hint] Follows the examples.
 */

/** @type {(measure: Measure, label: string, options: Options) => HTMLElement & { control: HTMLInputElement }} */
function quantityField(measure, label, { name, value, allowsForever, words: more, isRate, required, placeholder, hint = '' }) {
    const words = Object.entries({ ...(allowsForever && { forever: '-1' }), ...more });
    const number = h('input', { type: 'hidden', name });
    const reading = h('small.reading', { 'aria-live': 'polite' });

    /** @type {(text: string) => [number: string, meaning: string]} */
    function read(text) {
        if (!text) return ['', ''];
        const word = words.find(one => one.includes(text.toLowerCase()));
        if (word) return [word[1], `Read as: ${word[0]}.`];
        const amount = amountOf(measure, isRate ? text.replace(/\s*\/s$/, '') : text);
        return [`${amount}`, `Read as: ${measure.spell(amount)}${isRate ? ' a second' : ''}.`];
    }

    function oninput() {
        let problem = '';
        try {
            const [amount, meaning] = read(control.value.trim());
            number.value = amount;
            fill(reading, meaning);
        } catch (error) {
            problem = /** @type {Error} */ (error).message;
            number.value = '';
            fill(reading, problem);
        }
        reading.classList.toggle('bad', Boolean(problem));
        control.setCustomValidity(problem);
    }

    /** @param {string} given */
    function shown(given) {
        const word = words.find(one => one[1] === given);
        if (word) return word[0];
        return /^\d+$/.test(given) ? textOf(measure, BigInt(given)) + (isRate ? '/s' : '') : given;
    }
    const control = input({ value: value === null || value === undefined ? '' : shown(`${value}`), required, placeholder, oninput });
    const examples = [isRate ? '500KiB/s or 50MiB/s' : measure.examples, ...words.map(([word]) => word)].join('; or ');
    const element = field(label, control, `As in ${examples}. ${hint}`.trim());
    element.firstChild.after(reading, number);
    oninput();
    return Object.assign(element, { control });
}

/** @type {(label: string, options: Options) => HTMLElement & { control: HTMLInputElement }} */
export const durationField = (label, options) => quantityField(times, label, options);

/** @type {(label: string, options: Options) => HTMLElement & { control: HTMLInputElement }} */
export const sizeField = (label, options) => quantityField(sizes, label, options);

/** The settings of topics, queues and the cluster for which -1 means no limit. */
const unlimitedKeys = [
    'retention.ms', 'retention.bytes', 'local.retention.ms', 'local.retention.bytes', 'table.ttl.ms', 'queue.ttl.ms',
    'offsets.retention.ms', 'node.replace.after.ms',
];

/** @param {string} key */
function measureOf(key) {
    if (key.endsWith('.ms')) return times;
    return key.endsWith('.bytes') ? sizes : null;
}

/**
 * The field for a setting: a time or a size if its key ends in .ms or .bytes, and else text.
 * @type {(label: string, key: string, options: Options) => HTMLElement}
 */
export function settingField(label, key, options) {
    const measure = measureOf(key);
    const { name, value, required, placeholder, hint } = options;
    if (!measure) return field(label, input({ name, value, required, placeholder }), hint);

    /** @type {Record<string, string>} */
    const words = key.startsWith('local.retention.') ? { 'as retention': '-2' } : {};
    return quantityField(measure, label, { allowsForever: unlimitedKeys.includes(key), words, ...options });
}

/**
 * A setting's value in words, such as "7 days".
 * @type {(key: string, value: string) => string}
 */
export function settingInWords(key, value) {
    const measure = measureOf(key);
    if (value === '-1' && unlimitedKeys.includes(key)) return 'forever';
    return measure && /^\d+$/.test(value) ? measure.spell(BigInt(value)) : value || 'empty';
}
