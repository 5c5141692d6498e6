// The dead letters of a queue, and their redrive.
import { ask, topicAddress } from '../shared/api.js';
import { visible } from '../shared/bytes.js';
import { h } from '../shared/dom.js';
import { count, counted, time, unknown } from '../shared/format.js';
import { check, confirm, refreshed, table } from '../shared/widgets.js';

/**
 * @typedef {object} Letter
 * @property {{ partition: number, offset: number, time: number, key: { text: string } | null }} record In the dead-letter topic.
 * @property {{ topic: string, partition: number, offset: number, attempts: number, errorType: string, reason: string }} origin
 */

/** @param {Letter} letter */
const nameOf = ({ origin }) => `${origin.topic}/${origin.partition} at ${origin.offset}`;

/**
 * @param {string} queue
 * @param {Letter | null} letter Null for all.
 * @param {() => Promise<unknown>} changed
 */
function redrive(queue, letter, changed) {
    confirm({
        title: letter ? `Redrive ${nameOf(letter)}?` : `Redrive all dead letters of ${queue}?`,
        content: [
            h('p', 'A redriven record is delivered again, with no failed attempts, by this queue only.'),
            check('If the original is gone, write a copy that all readers of its topic see', { name: 'copy' }),
        ],
        verb: 'Redrive',
        isDangerous: false,
        async act(/** @type {object} */ values) {
            const only = letter && { partition: letter.record.partition, offset: letter.record.offset };
            const body = { only, copy: 'copy' in values };
            const { redriven, copied, notFinished, gone } = await ask('POST redrive', { queue }, { body });
            await changed();
            const done = `Redrove ${counted(redriven + copied, 'record')}`;
            if (!gone && !notFinished) return done;
            throw new Error(`${done}. Not redriven: ${count(gone)} no longer in the log, ${count(notFinished)} still in the queue.`);
        },
    });
}

/**
 * @param {string} queue
 * @param {AbortSignal} signal
 * @param {() => Promise<unknown>} changed Called after a redrive.
 * @returns {HTMLElement}
 */
export function deadLetters(queue, signal, changed) {
    const start = (/** @type {Letter | null} */ letter) => redrive(queue, letter, () => Promise.all([list.reload(), changed()]));

    /** @param {{ topic: string | null, letters: Letter[], hasMore: boolean }} found */
    function draw({ topic, letters, hasMore }) {
        if (!topic) return h('p', 'The queue has no dead-letter topic, so it drops dead records.');
        const all = h('a', { href: topicAddress(topic) }, topic);
        if (!letters.length) return h('p', 'None to redrive in ', all, '.');
        const addressOf = (/** @type {Letter} */ { record: { partition, offset } }) => topicAddress(topic, 'record', { partition, offset });

        /** @type {import('./queue-state.js').Column<Letter>[]} */
        const columns = [
            ['Record', one => [h('a', { href: addressOf(one) }, nameOf(one)), h('small', time(one.record.time))], 'name'],
            ['Key', ({ record }) => (record.key ? h('code', visible(record.key.text)) : unknown), 'name.wide'],
            ['Reason', ({ origin }) => [visible(origin.reason), h('small', visible(origin.errorType))], 'name'],
            ['Attempts', ({ origin }) => count(origin.attempts), 'number.wide'],
            ['Action', one => h('button.small', { 'aria-label': `Redrive ${nameOf(one)}`, onclick: () => start(one) }, 'Redrive…')],
        ];
        return [
            table('Table of dead letters', columns, letters),
            h('div.toolbar', h('button', { onclick: () => start(null) }, 'Redrive all…'),
                h('span.faint', hasMore && 'The first ', counted(letters.length, 'dead letter'), ' in ', all)),
        ];
    }
    const list = refreshed(signal, () => ask('GET dead-letters', { queue }, { signal }), draw);
    return list;
}
