// The partitions that are moving between nodes, with their progress.
import { ask, topicAddress } from '../shared/api.js';
import { h, icon } from '../shared/dom.js';
import { capital, counted, duration, size, unknown } from '../shared/format.js';
import { list } from '../shared/list.js';
import { onCluster, permitted } from '../shared/permissions.js';
import { sizeField } from '../shared/quantities.js';
import { badge, confirm, empty, heading, meter, notice, refreshed, table } from '../shared/widgets.js';
import { nameOf, nodesOf, planReassignment, targetOf } from './plan.js';

/**
 * @typedef {object} Progress
 * @property {string} state
 * @property {string} reason
 * @property {boolean} hasEnded
 * @property {number} bytesLeft
 * @property {number | null} bytesToCopy
 * @property {number} bytesPerSecond
 * @property {number | null} timeLeft
 */
/** @typedef {import('./plan.js').Move & Progress} Move */
/** @typedef {{ summary: string, isFromController: boolean, moves: { move: Move, bytesToCopy: number | null }[] }} Report */

/** @type {Record<string, string>} */
const kinds = { waiting: 'warn', done: 'good', copying: 'good', changing: 'good' };

/** @param {Move} move */
function progress(move) {
    if (move.state !== 'copying') return move.bytesLeft ? `${size(move.bytesLeft)} left` : unknown;
    const all = Math.max(move.bytesToCopy || 0, move.bytesLeft);
    return [h('span.gauge', `${size(move.bytesLeft)} left`, meter(`Progress of ${nameOf(move)}`, all - move.bytesLeft, all)),
        h('small.wide', `${size(move.bytesPerSecond)}/s`, move.timeLeft !== null && `, about ${duration(move.timeLeft)}`)];
}

/** @type {(moves: Move[], changed: () => Promise<unknown>) => void} */
function cancel(moves, changed) {
    const nodes = (/** @type {Move} */ move) => move.fromNodeIds.join(', ');
    confirm({
        title: `Cancel ${counted(moves.length, 'move')}?`,
        content: [table('The plan', [['Partition', nameOf, 'name'], ['Stays on nodes', nodes]], moves),
            h('p', 'The partial copies on the target nodes are deleted.')],
        verb: 'Stop moving',
        isDangerous: true,
        async act() {
            const cancelled = await ask('DELETE reassignments', {}, { body: moves.map(targetOf) });
            await changed();
            if (!cancelled.moves.length) throw new Error('Nothing was cancelled, because no such move is running any more.');
            return `Cancelled ${counted(cancelled.moves.length, 'move')}`;
        },
    });
}

/** @param {() => Promise<unknown>} changed */
async function throttleForm(changed) {
    const current = async () => (await ask('GET reassignments')).throttleBytesPerSecond;
    const shown = (/** @type {number} */ rate) => (rate ? `${size(rate)}/s` : 'no limit');
    const hint = `Empty: no limit. Now: ${shown(await current())}.`;
    return {
        title: 'Throttle reassignments',
        content: sizeField('Copy rate of each node', { name: 'rate', isRate: true, placeholder: 'no limit', hint }),
        async plan(/** @type {Record<string, string>} */ { rate }) {
            if (rate === '0') throw new Error('The rate must be above 0. Leave it empty for no limit.');
            const now = await current();
            return {
                title: `Change the throttle from ${shown(now)} to ${shown(Number(rate))}?`,
                content: h('p', 'It applies to running and later moves. ',
                    'A partition that is written faster than this never finishes moving.'),
                verb: 'Set the throttle',
                replaces: now,
                async act() {
                    await ask('POST throttle', { rate });
                    await changed();
                    return `Throttle: ${shown(Number(rate))}`;
                },
            };
        },
    };
}

/** @param {Move} move */
const stateOf = move => [badge(kinds[move.state] || 'note', capital(move.state)), h('small', move.reason)];

/** @param {HTMLElement} button */
const altering = button => permitted(button, onCluster('alter'));

/** @param {{ signal: AbortSignal }} context */
export function reassignmentsView({ signal }) {
    const reload = () => view.reload();

    /** @type {import('../shared/list.js').Column<Move>[]} */
    const columns = [
        ['Partition', move => [h('a', { href: topicAddress(move.topic, 'partitions') }, nameOf(move)), h('div.narrow', stateOf(move))],
            'name', nameOf],
        ['Nodes', nodesOf, 'nowrap.wide'],
        ['State', stateOf, 'wide', move => move.state],
        ['Progress', progress, 'number', move => move.bytesLeft],
        ['Action', move => !move.hasEnded
            && altering(h('button.small', { 'aria-label': `Cancel ${nameOf(move)}`, onclick: () => cancel([move], reload) }, 'Cancel…')),
        'number'],
    ];
    const none = () => empty('No partition is moving', 'A reassignment balances the nodes, or puts a topic on the nodes that you choose.');
    const moves = list({ noun: 'move', columns, text: nameOf, none });
    const view = refreshed(signal, () => ask('GET reassignments', {}, { signal }), (/** @type {Report} */ report) => {
        const all = report.moves.map(({ move, bytesToCopy }) => ({ ...move, bytesToCopy }));
        const open = all.filter(move => !move.hasEnded);
        return [
            h('div', (open.length > 0 || report.summary.includes(';')) && notice(report.isFromController ? 'note' : 'warn',
                `${capital(report.summary)}. `,
                    open.length > 1 && altering(h('button.plain', { onclick: () => cancel(open, reload) }, 'Cancel all…')))),
            moves.of(all),
        ];
    });
    const throttle = () => confirm({ title: 'Throttle reassignments', load: () => throttleForm(reload) });
    const actions = [
        permitted(h('button', { onclick: throttle }, 'Throttle…'), onCluster('alterConfigs')),
        altering(h('button.primary', { onclick: () => planReassignment('') }, icon('plus'), 'Plan a reassignment')),
    ];
    return [heading('Reassignments', { actions }), view];
}
