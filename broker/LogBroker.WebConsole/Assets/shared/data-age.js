// Says when a page's data is old: once for all its parts that refresh themselves, and next to a result that does not.
import { h, icon, update } from './dom.js';
import { duration, time } from './format.js';
import { onZoneChange, zoneName } from './time-zone.js';

/** A refresh takes a pause of 3 s, and up to 6 s more while another node hangs. */
const oldAfterMs = 10000;
const resultOldAfterMs = 60000;

/** @typedef {{ loadedAt: number, reason: string }} OldPart */

/** @type {Map<object, OldPart>} */
const oldParts = new Map();

/** The frame puts it above every view. */
export const ageNotice = h('div.data-age');

function draw() {
    const [oldest] = [...oldParts.values()].sort((a, b) => a.loadedAt - b.loadedAt);
    update(ageNotice, oldest && h('div.notice.bad', { role: 'alert' }, icon('bad'),
        h('div', h('strong', `This page shows old data, from ${time(oldest.loadedAt).slice(0, -4)} ${zoneName()}. `), oldest.reason)));
}

/**
 * Follows the age of one part of a page. Its data is old when a refresh gets no response, or when none has succeeded for some time.
 * @param {AbortSignal} signal
 * @param {() => void} [onOld]
 */
export function dataAge(signal, onOld) {
    const part = {};
    let loadedAt = 0;
    let timer = 0;

    /** @param {string} reason */
    function turnOld(reason) {
        if (signal.aborted || !loadedAt) return;
        clearTimeout(timer);
        oldParts.set(part, { loadedAt, reason });
        draw();
        onOld?.();
    }

    function forget() {
        clearTimeout(timer);
        if (oldParts.delete(part)) draw();
    }

    signal.addEventListener('abort', forget);
    onZoneChange(signal, draw);
    return {
        loaded() {
            forget();
            loadedAt = Date.now();
            timer = setTimeout(() => turnOld('No refresh has succeeded since.'), oldAfterMs);
        },

        /** @param {{ message: string }} error */
        unanswered: error => turnOld(error.message),
        get isOld() {
            return oldParts.has(part);
        },
    };
}

/**
 * A line that gives the age of a result that does not refresh itself, from a minute on.
 * @param {AbortSignal} signal
 */
export function resultAge(signal) {
    const element = h('div.faint');
    const readAt = Date.now();
    const timer = setInterval(() => {
        const minutes = Math.round((Date.now() - readAt) / 60000);
        update(element, `Read ${minutes < 60 ? `${minutes} min` : duration(60 * minutes)} ago. `,
            h('button.plain', { onclick: () => dispatchEvent(new Event('route')) }, 'Read again'));
    }, resultOldAfterMs);
    signal.addEventListener('abort', () => clearInterval(timer));
    return element;
}
