// The dialog that requests a replay of a group's dead letters. The group's application runs it, because only that has the handler.
import { resetPlan } from '../groups/group-dialogs.js';
import { ask, pause } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { capital, counted } from '../shared/format.js';
import { onGroup, onTopic, permitted } from '../shared/permissions.js';
import { confirm, notice, warnings } from '../shared/widgets.js';

/** @typedef {import('./letter.js').Place} Place */
/** @typedef {{ topic: string, group: string, dead: string }} Source */

const [pollMs, patienceSeconds] = [500, 15];

/**
 * Waits until the first pending dead letter is another one.
 * @param {Source} source
 * @param {unknown} first
 */
async function hasStarted(source, first) {
    for (const end = performance.now() + 1000 * patienceSeconds; performance.now() < end;) {
        await pause(pollMs);
        if (JSON.stringify((await ask('GET replay', { ...source, limit: 1 })).first) !== JSON.stringify(first)) return true;
    }
    return false;
}

/**
 * Disables a button without the permissions of a request for a replay, which is stored beside the dead letters.
 * @type {(button: HTMLElement, deadLetterTopic: string) => HTMLElement}
 */
export const replaying = (button, deadLetterTopic) =>
    permitted(button, onTopic('read', deadLetterTopic), onTopic('write', `${deadLetterTopic}.replays`));

/** @param {Source} source */
function otherClients(source) {
    const { group, topic } = source;
    async function load() {
        const planned = await ask('GET reset-to-originals', source);
        if (planned.changes.length) return resetPlan(group, planned);
        const content = [h('p', 'No original was found that the group has passed.'), warnings(planned.notices.map(capital))];
        return { title: 'Nothing to reset', content };
    }
    const reset = h('button.plain', { type: 'button', onclick: () => confirm({ title: `Reset ${group}`, load }) },
        'reset it to the original…');
    return h('p.faint', 'Without such an application, stop the group and ',
        permitted(reset, onGroup('read', group), onTopic('read', topic)),
        ' In each partition, it then reads all records again from the first one that has a pending dead letter.');
}

/**
 * @param {Place} place A dead letter.
 * @param {import('./letter.js').Origin} origin
 * @param {() => Promise<unknown>} [changed]
 */
export function replay(place, origin, changed) {
    const { topic, group } = origin;
    const source = { topic, group, dead: place.topic };
    async function load() {
        const { count, hasMore, first } = await ask('GET replay', source);
        if (!count) return { title: 'Nothing to replay', content: h('p', `All dead letters of ${group} from ${topic} were replayed.`) };
        const letters = (hasMore ? 'more than ' : '') + counted(count, 'dead letter');
        return {
            title: `Replay ${letters} for ${group}?`,
            content: [
                first.partition === place.partition && first.offset > place.offset && notice('note', 'This one was already replayed.'),
                h('p', `The handler of ${group} gets all its pending dead letters from ${topic} again. No other group sees them. `,
                    'A record that fails again becomes a new dead letter.'),
                h('p', 'The application of the group runs the replay. It needs ', h('code', 'AddLogBrokerReplay'), ' or ',
                    h('code', 'ReplayDeadLettersOnRequestAsync'), '.'),
                otherClients(source),
            ],
            verb: 'Replay',
            busy: 'Waiting for the application…',
            async act() {
                await ask('POST replay', source);
                if (!await hasStarted(source, first)) {
                    throw new Error(`No application has replayed a dead letter within ${patienceSeconds} s. `
                        + 'They stay pending, and are replayed when one with a replay starts.');
                }
                const left = (await ask('GET replay', source)).count;
                if (changed) await changed();
                if (!left) return `Replayed ${letters}`;
                return { kind: 'note', text: `The replay has started. Pending, or failed again: ${counted(left, 'dead letter')}` };
            },
        };
    }
    confirm({ title: `Replay for ${group}`, load });
}
