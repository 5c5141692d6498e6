// The list of transactional ids, the page of one, and the abort of its transaction.
import { ask, topicAddress, withQuery } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { count, counted, duration, time, unknown } from '../shared/format.js';
import { list } from '../shared/list.js';
import { onTransactionalId, permitted } from '../shared/permissions.js';
import { zoneName } from '../shared/time-zone.js';
import { badge, confirm, empty, heading, notice, refreshed, section, stats, table } from '../shared/widgets.js';

/** @typedef {{ topic: string, partition: number }} Partition */
/**
 * @typedef {object} Transaction
 * @property {string} id
 * @property {string} state
 * @property {string} producerId
 * @property {number} producerEpoch
 * @property {number} timeout
 * @property {number | null} started
 * @property {number | null} age Null unless it is open.
 * @property {Partition[]} partitions
 */

/** @type {Record<string, [kind: string, title: string]>} */
const states = {
    empty: ['note', 'None yet'], ongoing: ['warn', 'Open'], prepareCommit: ['warn', 'Committing'], prepareAbort: ['warn', 'Aborting'],
    completeCommit: ['good', 'Committed'], completeAbort: ['note', 'Aborted'],
};

/** @param {Transaction} one */
const stateOf = one => badge(...states[one.state]);

/** @param {Partition} one */
const nameOf = one => `${one.topic}/${one.partition}`;

/** @type {(id: string, changed: () => Promise<unknown>) => unknown} */
function abortButton(id, changed) {
    async function load() {
        const { state, age, started, partitions } = await ask('GET transaction', { id });
        if (state !== 'ongoing') return { title: 'Nothing to abort', content: h('p', `${id} has no open transaction now.`) };
        return {
            title: `Abort the transaction of ${id}?`,
            content: [
                h('p', `It has been open for ${duration(age)}. Its records in ${counted(partitions.length, 'partition')} are discarded, `,
                    'and consumers of committed records continue.'),
                table('The plan', [['Partition', nameOf, 'name']], partitions),
                notice('warn', 'Its producer is fenced, and must be restarted.'),
            ],
            verb: 'Abort',
            isDangerous: true,
            async act() {
                await ask('DELETE transaction', { id, started });
                await changed();
                return `Aborted the transaction of ${id}`;
            },
        };
    }
    const onclick = () => confirm({ title: `Abort the transaction of ${id}`, load });
    return permitted(h('button.small.caution', { 'aria-label': `Abort ${id}`, onclick }, 'Abort…'), onTransactionalId('write', id));
}

/** @param {{ signal: AbortSignal }} context */
export function transactionsView({ signal }) {
    const reload = () => view.reload();

    /** @type {import('../shared/list.js').Column<Transaction>[]} */
    const columns = [
        ['Transactional id', one => h('a', { href: withQuery('/console/transaction', { id: one.id }) }, one.id), 'name', one => one.id],
        ['State', stateOf, '', one => states[one.state][1]],
        ['Open for', one => duration(one.age), 'number.wide', one => one.age],
        ['Timeout', one => duration(one.timeout), 'number.wide', one => one.timeout],
        ['Topics', one => [...new Set(one.partitions.map(({ topic }) => topic))].join(', ') || unknown, 'name.wide'],
        ['Action', one => one.state === 'ongoing' && abortButton(one.id, reload), 'number'],
    ];
    const none = () => empty('No transactional ids', 'An id that you may describe appears here when its producer starts.');
    const ids = list({ noun: 'transactional id', columns, text: one => one.id, sort: '-open-for', none });
    const view = refreshed(signal, () => ask('GET transactions', {}, { signal }), ids.of);
    return [heading('Transactions'), view];
}

/** @param {{ query: URLSearchParams, signal: AbortSignal }} context */
export function transactionView({ query, signal }) {
    const id = query.get('id');
    if (!id) return null;
    const reload = () => view.reload();
    const link = (/** @type {Partition} */ one) =>
        h('a', { href: topicAddress(one.topic, 'records', { partition: one.partition }) }, nameOf(one));
    const view = refreshed(signal, () => ask('GET transaction', { id }, { signal }), (/** @type {Transaction} */ one) => [
        h('div', one.state === 'ongoing' && notice('note', h('div.toolbar',
            'Consumers of committed records wait for this transaction in its partitions.', abortButton(id, reload)))),
        stats(['State', stateOf(one)], ['Open for', duration(one.age)], ['Timeout', duration(one.timeout)],
            ['Producer epoch', count(one.producerEpoch)]),
        section('Partitions',
            one.partitions.length ? table('Table of partitions', [['Partition', link, 'name']], one.partitions) : h('p', 'None now.'),
            h('small', 'Producer id ', h('code', one.producerId), '.',
                one.started !== null && ` Its latest transaction began at ${time(one.started)} ${zoneName()}.`)),
    ]);
    return [heading(id, { above: ['Transactions', '/console/transactions'] }), view];
}
