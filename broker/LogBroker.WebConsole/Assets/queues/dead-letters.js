// The dead letters of a queue.
import { nameOf } from '../dead-letters/letter.js';
import { letterTable, placeOf } from '../dead-letters/letter-table.js';
import { redrive, redriving } from '../dead-letters/redrive.js';
import { ask, topicAddress } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { count, counted, unknown } from '../shared/format.js';
import { refreshed } from '../shared/widgets.js';

/**
 * @param {string} queue
 * @param {AbortSignal} signal
 * @param {() => Promise<unknown>} changed Called after a redrive.
 * @param {(pending: string) => void} onCounted
 * @returns {HTMLElement}
 */
export function deadLetters(queue, signal, changed, onCounted) {
    const reload = () => Promise.all([list.reload(), changed()]);

    /** @param {import('../dead-letters/letter-table.js').Letters} found */
    function draw(found) {
        const { topic, letters } = found;
        if (!topic) return h('p', 'The queue has no dead-letter topic, so it drops dead records.');
        if (!letters.length) return h('p', 'None to redrive in ', h('a', { href: topicAddress(topic) }, topic), '.');
        const all = h('button', { onclick: () => redrive(queue, null, reload) }, 'Redrive all…');
        return letterTable(found, redriving(all, queue, topic), one => redriving(h('button.small', {
            'aria-label': `Redrive ${nameOf(one.origin)}`,
            onclick: () => redrive(queue, { place: placeOf(topic, one), origin: one.origin }, reload),
        }, 'Redrive…'), queue, topic));
    }

    /** @param {import('../dead-letters/letter-table.js').Letters & { ofEarlierQueues: number }} found */
    const drawWithSkipped = found => [draw(found), found.ofEarlierQueues > 0 && h('p',
        `Skipped ${counted(found.ofEarlierQueues, 'dead letter')} of a deleted queue that had the same name. To get them, add `,
        h('code', '--include-earlier'), ' to ', h('code', 'logbroker queue peek --dead'),
        ' or ', h('code', 'logbroker queue redrive'), '.')];

    async function load() {
        try {
            const found = await ask('GET dead-letters', { queue }, { signal });
            onCounted(count(found.pending) + (found.hasMorePending ? '+' : ''));
            return found;
        } catch (error) {
            onCounted(unknown);
            throw error;
        }
    }
    const list = refreshed(signal, load, drawWithSkipped);
    return list;
}
