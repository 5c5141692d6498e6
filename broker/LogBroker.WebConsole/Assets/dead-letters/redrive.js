// The dialog that redrives a queue's dead letters.
import { ask } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { count, counted } from '../shared/format.js';
import { check, confirm } from '../shared/widgets.js';

/** @typedef {import('./letter.js').Place} Place */

/**
 * @param {string} queue
 * @param {{ place: Place, origin: Place } | null} letter Null for all.
 * @param {() => Promise<unknown>} [changed]
 */
export function redrive(queue, letter, changed) {
    const origin = letter && letter.origin;
    confirm({
        title: origin ? `Redrive ${origin.topic}/${origin.partition} at ${origin.offset}?` : `Redrive all dead letters of ${queue}?`,
        content: [
            h('p', `A redriven record is delivered again, with no failed attempts, by the queue ${queue} only.`),
            check('If the original is gone, write a copy that every group and queue of its topic gets (not if it is compacted)', { name: 'copy' }),
        ],
        verb: 'Redrive',
        async act(values) {
            const body = { only: letter && letter.place, copy: 'copy' in values };
            const { redriven, copied, notFinished, gone, ofEarlierQueues } = await ask('POST redrive', { queue }, { body });
            if (changed) await changed();
            if (letter && redriven + copied + notFinished + gone === 0) {
                const orEarlier = ', or belongs to a deleted queue that had the same name (logbroker queue redrive --include-earlier)';
                throw new Error(`This dead letter was already redriven${ofEarlierQueues ? orEarlier : ''}.`);
            }
            const done = `Redrove ${counted(redriven + copied, 'record')}`;
            if (!gone && !notFinished) return done;
            throw new Error(`${done}. Not redriven: ${count(gone)} no longer in the log, ${count(notFinished)} still in the queue.`);
        },
    });
}
