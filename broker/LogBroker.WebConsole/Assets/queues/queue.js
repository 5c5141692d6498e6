// One work queue: why it delivers nothing, its counts over time, partitions, workers and dead letters.
import { ask, topicAddress } from '../shared/api.js';
import { chart } from '../shared/chart.js';
import { deadLetters } from './dead-letters.js';
import { fill, h, update } from '../shared/dom.js';
import { count, counted, duration } from '../shared/format.js';
import { queueBadge, reasonOf, states } from './queue-state.js';
import { heading, notice, refreshed, section, stats, table } from '../shared/widgets.js';

/** @typedef {import('./queue-state.js').Counts} Counts */
/** @typedef {{ topic: string, partition: number, blockedBy: string, detail: string, start: number, counts: Counts | null }} Partition */
/** @typedef {import('./queue-state.js').Column<Partition>} PartitionColumn */
/** @typedef {{ id: string, protocol: string, clientId: string, host: string, held: number }} Worker */
/** @typedef {{ key: string, value: string, isDefault: boolean }} Setting */
/**
 * @typedef {object} Queue
 * @property {{ settings: Setting[] }} definition
 * @property {Partition[]} partitions
 * @property {Worker[]} workers
 * @property {Counts} total
 * @property {boolean} isComplete False if the total lacks the counts of a partition.
 */

/** @param {Partition} one */
const nameOf = one => `${one.topic}/${one.partition}`;

/** @type {PartitionColumn[]} */
const partitionColumns = [
    ['Partition', one => h('a', {
        href: topicAddress(one.topic, 'records', { partition: one.partition, from: Math.max(0, one.start) }),
        title: 'The records from the first unfinished one on',
    }, nameOf(one)), 'name'],
    ['State', one => queueBadge(one.blockedBy, one.counts)],
    ['Start', one => count(one.start), 'number.roomy'],
    ...states.map(/** @returns {PartitionColumn} */ ([state, title]) =>
        [title, ({ counts }) => count(counts && counts[state]), state === 'ready' ? 'number' : 'number.wide']),
];

/** @type {import('./queue-state.js').Column<Worker>[]} */
const workerColumns = [
    ['Worker', one => [one.clientId, h('small', h('code', one.id))], 'name'],
    ['Protocol', one => (one.protocol === 'kafka' ? 'Kafka' : 'gRPC')],
    ['Address', one => h('code', one.host), 'wide'],
    ['Held', one => count(one.held), 'number'],
];

/** @type {import('./queue-state.js').Column<Setting>[]} */
const settingColumns = [
    ['Key', one => h('code', one.key), 'name'],
    ['Value', one => [h('code', one.value), one.isDefault && h('span.tag', 'default')], 'name'],
];

/** @param {Partition[]} partitions */
function blockers(partitions) {
    return [...new Set(partitions.map(one => one.blockedBy))].filter(reason => reason !== 'none').map(reason => {
        const [first, ...others] = partitions.filter(one => one.blockedBy === reason);
        const [kind, title] = reasonOf(reason);
        const more = others.length > 0 && ` and ${counted(others.length, 'other partition')}`;
        return notice(kind, h('strong', `${title}: ${nameOf(first)}`, more), h('small', first.detail));
    });
}

/** @param {Queue} queue */
function summary({ partitions, total, isComplete }) {
    const sum = (/** @type {number} */ value) => (isComplete ? '' : '≥ ') + count(value);
    return [
        h('div.findings', blockers(partitions),
            total.expired > 0 && notice('bad', h('strong', `${counted(total.expired, 'unfinished record')} deleted from the log`),
                h('small', 'With the topic setting retention.queues=wait, retention waits for the queue.')),
            total.invalidSchedules > 0 && notice('warn',
                h('strong', `${counted(total.invalidSchedules, 'record')} with an unreadable deliver-at header`),
                h('small', 'Such a record is due at once. The header must hold milliseconds since 1970, as text.'))),
        stats(['Unfinished', sum(total.unfinished)], ['Oldest ready', duration(total.oldestReadyAge)],
            ['Accepted', sum(total.accepted)], ['Dead', sum(total.dead)]),
    ];
}

/**
 * The charts of a queue. The broker keeps no history, so they start when the page is opened.
 * @param {AbortSignal} signal
 */
function history(signal) {
    const unfinished = chart('Unfinished records', states, signal);
    const finished = chart('Finished per second', [['accepted', 'Accepted'], ['dead', 'Dead']], signal);

    /** @type {{ at: number, total: Counts } | null} */
    let last = null;

    /** @param {Counts | null} total Null if it is unknown, which leaves a gap. So does a total that a reset has lowered. */
    function add(total) {
        const at = Date.now() / 1000;
        const rate = (/** @type {keyof Counts} */ key) =>
            (total && last && at > last.at && total[key] >= last.total[key] ? (total[key] - last.total[key]) / (at - last.at) : null);
        unfinished.add(at, states.map(([state]) => total && total[state]));
        finished.add(at, [rate('accepted'), rate('dead')]);
        last = total && { at, total };
    }
    return { element: h('div.charts', unfinished.element, finished.element), add };
}

/** @param {{ query: URLSearchParams, signal: AbortSignal }} context */
export function queueView({ query, signal }) {
    const name = query.get('name');
    if (!name) return null;

    // A refresh would replace the charts' canvases, so these parts are outside the refreshed element.
    const [details, tables, settings] = [h('div.stack'), h('div.stack'), h('div')];
    const charts = history(signal);

    /** @type {Queue | undefined} */
    let shown;
    const view = refreshed(signal, () => ask('GET queue', { queue: name }, { signal }), (/** @type {Queue} */ queue) => {
        const { partitions, workers, definition } = queue;
        if (!shown) fill(details, charts.element, tables, section('Dead letters', deadLetters(name, signal, view.reload)), settings);

        // After a failed refresh, the previous description is drawn again.
        charts.add(queue !== shown && queue.isComplete ? queue.total : null);
        tables.classList.toggle('stale', queue === shown);
        shown = queue;
        update(tables,
            section('Partitions', partitions.length ? table('Table of partitions', partitionColumns, partitions) : h('p', 'None yet.')),
            section('Workers', workers.length ? table('Table of workers', workerColumns, workers) : h('p', 'None now.')));
        update(settings, section('Settings', table('Table of settings', settingColumns, definition.settings)));
        return summary(queue);
    });
    return [heading(name, { above: ['Queues', '/console/queues'], below: null, actions: null }), view, details];
}
