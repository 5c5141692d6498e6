// The dialog that requests a replay of a group's dead letters. The group's application runs it, because only that has the handler.
import { resetPlan } from '../groups/group-dialogs.js';
import { ask, pause } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { counted } from '../shared/format.js';
import { confirm, notice } from '../shared/widgets.js';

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

/** @type {(group: string, original: Place) => unknown} */
function otherClients(group, { topic, partition, offset }) {
    const reset = () => confirm({ title: `Reset ${group}`, load: () => resetPlan(group, { topic, partition, to: offset }) });
    return h('p.faint', 'Without such an application, stop the group and ', h('button.plain', { type: 'button', onclick: reset },
        'reset it to the original…'), ' It then reads all later records of that partition again.');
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
                otherClients(group, origin),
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
                return left ? `The replay has started. Pending, or failed again: ${counted(left, 'dead letter')}` : `Replayed ${letters}`;
            },
        };
    }
    confirm({ title: `Replay for ${group}`, load });
}
