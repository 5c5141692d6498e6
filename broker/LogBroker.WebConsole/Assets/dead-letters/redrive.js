// The dialog that redrives a queue's dead letters.
import { ask } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { count, counted } from '../shared/format.js';
import { onGroup, onTopic, permitted } from '../shared/permissions.js';
import { check, confirm, notice } from '../shared/widgets.js';

/** @typedef {import('./letter.js').Place} Place */
/** @typedef {import('../shared/widgets.js').Step} Step */

/**
 * Disables a button without the permissions of a redrive, which stores its progress beside the dead letters.
 * @type {(button: HTMLElement, queue: string, deadLetterTopic: string) => HTMLElement}
 */
export const redriving = (button, queue, deadLetterTopic) =>
    permitted(button, onGroup('read', queue), onTopic('read', deadLetterTopic), onTopic('write', `${deadLetterTopic}.replays`));

/**
 * @param {string} queue
 * @param {{ only: Place | null, count: number | null }} chosen One dead letter, or at most a number of them, or all.
 * @param {() => Promise<unknown>} [changed]
 * @returns {Omit<Step, 'title'>}
 */
function redriveStep(queue, chosen, changed) {
    return {
        content: [
            h('p', `A redriven record is delivered again, with no failed attempts, by the queue ${queue} only.`),
            check('If the original is gone, write a copy that every group and queue of its topic gets (not if it is compacted)',
                { name: 'copy' }),
        ],
        verb: 'Redrive',
        unknownOutcome: [h('strong', 'Records may have been redriven. '),
            'A second redrive continues, and may deliver some of them twice.'],
        async act(values) {
            const body = { ...chosen, copy: 'copy' in values };
            const { redriven, copied, notFinished, gone, ofEarlierQueues } = await ask('POST redrive', { queue }, { body });
            if (changed) await changed();
            if (redriven + copied + notFinished + gone === 0) {
                const orEarlier = ', or belongs to a deleted queue that had the same name (logbroker queue redrive --include-earlier)';
                throw new Error(`${chosen.only ? 'This' : 'Each'} dead letter was already redriven${ofEarlierQueues ? orEarlier : ''}.`);
            }
            const done = `Redrove ${counted(redriven + copied, 'record')}`;
            if (!gone && !notFinished) return done;
            throw new Error(`${done}. Not redriven: ${count(gone)} no longer in the log, ${count(notFinished)} still in the queue.`);
        },
    };
}

/** @type {(queue: string, changed?: () => Promise<unknown>) => Promise<Step>} */
async function planOfAll(queue, changed) {
    const plan = await ask('GET redrive', { queue });
    if (plan.isComplete && !plan.count) return { title: 'Nothing to redrive', content: h('p', `${queue} has no pending dead letters.`) };
    const step = redriveStep(queue, { only: null, count: plan.isComplete ? plan.count : null }, changed);
    if (plan.isComplete) return { ...step, title: `Redrive ${counted(plan.count, 'dead letter')} of ${queue}?` };
    const unknown = notice('warn', `Their number is unknown: the count ran out of time after ${counted(plan.count, 'dead letter')}.`);
    return { ...step, title: `Redrive all dead letters of ${queue}?`, content: [unknown, step.content] };
}

/**
 * @param {string} queue
 * @param {{ place: Place, origin: Place } | null} letter Null for all.
 * @param {() => Promise<unknown>} [changed]
 */
export function redrive(queue, letter, changed) {
    if (letter) {
        const { topic, partition, offset } = letter.origin;
        const step = redriveStep(queue, { only: letter.place, count: null }, changed);
        confirm({ ...step, title: `Redrive ${topic}/${partition} at ${offset}?` });
    } else {
        confirm({ title: `Redrive the dead letters of ${queue}`, load: () => planOfAll(queue, changed) });
    }
}
