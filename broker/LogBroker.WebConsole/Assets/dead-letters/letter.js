// The part of an open record that says why it is a dead letter, and what can be done about it.
import { ask, groupAddress, topicAddress, withQuery } from '../shared/api.js';
import { fill, h } from '../shared/dom.js';
import { counted } from '../shared/format.js';
import { onTopic, permitted } from '../shared/permissions.js';
import { badge, confirm, notice } from '../shared/widgets.js';
import { redrive, redriving } from './redrive.js';
import { replay, replaying } from './replay.js';

/** @typedef {{ topic: string, partition: number, offset: number }} Place */
/**
 * The original record of a dead letter, and its failure.
 * @typedef {Place & { group: string, queue: string | null, attempts: number, errorType: string, reason: string, details: string,
 *     deletedUntil: number | null }} Origin
 */

/** @param {Place} place */
export const nameOf = ({ topic, partition, offset }) => `${topic}/${partition} at ${offset}`;

/** @param {Place} place */
export const addressOf = ({ topic, partition, offset }) => topicAddress(topic, 'record', { partition, offset });

/** @type {(place: Place, origin: Origin) => void} */
function copy(place, origin) {
    confirm({
        title: `Copy this dead letter to ${origin.topic}?`,
        content: [
            notice('warn', h('strong', `Every group and queue that reads ${origin.topic} will get it, `),
                'also those that have already handled the original.'),
            h('p', 'The copy is a new record with the same key, value and headers, and never expires. The dead letter stays pending. ',
                origin.queue ? 'A redrive reaches only its own queue.' : 'A replay reaches only its own group.'),
        ],
        verb: 'Copy for all readers',
        isDangerous: true,
        act: async () => `Copied to ${nameOf({ ...await ask('POST dead-letter-copy', place), topic: origin.topic })}`,
    });
}

/**
 * @param {Place} place In the dead-letter topic.
 * @param {{ origin: Origin, hasRecord: boolean }} letter
 */
export function deadLetterPanel(place, { origin, hasRecord }) {
    const { queue, group, attempts } = origin;
    const owner = queue ? ['Queue ', h('a', { href: withQuery('/console/queue', { name: queue }) }, queue)]
        : ['Group ', h('a', { href: groupAddress(group) }, group)];
    if (origin.deletedUntil) {
        return h('div.dead-letter', h('div.summary',
            h('div', h('p.reason', origin.reason), h('p.faint', owner, ' never got these records, so there is nothing to replay.'))));
    }
    const state = h('p');
    const retry = queue
        ? redriving(h('button.primary', { onclick: () => redrive(queue, { place, origin }, loadState) }, 'Redrive in its queue…'),
            queue, place.topic)
        : replaying(h('button.primary', { onclick: () => replay(place, origin, loadState) }, 'Replay for its group…'), place.topic);
    const copyButton = h('button', { onclick: () => copy(place, origin) }, 'Copy to the topic…');

    async function loadState() {
        const { isPending, reason } = await ask('GET letter-state', place).catch(error => ({ isPending: null, reason: error.message }));
        retry.hidden = isPending === false;
        if (isPending === null) fill(state, h('small', 'Whether it is still pending is unknown', reason ? `: ${reason}` : '.'));
        else fill(state, isPending ? badge('warn', 'Pending') : badge('note', queue ? 'Already redriven' : 'Already replayed'));
    }
    loadState();
    return h('div.dead-letter',
        h('div.summary',
            h('div', h('p.reason', origin.reason || 'No reason was given.'),
                h('p.faint', owner, attempts > 0 ? ` gave up after ${counted(attempts, 'attempt')} on ` : ' could not deserialize ',
                    h('a', { href: addressOf(origin) }, `the original, ${nameOf(origin)}`), '. ', h('code', origin.errorType)),
                state),
            h('div.actions', retry,
                hasRecord && permitted(copyButton, onTopic('write', origin.topic)))),
        origin.details && h('div.viewer', h('pre', { tabindex: 0, role: 'group', 'aria-label': 'Stack trace' }, origin.details)));
}
