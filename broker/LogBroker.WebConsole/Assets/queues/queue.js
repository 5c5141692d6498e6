// One work queue: why it delivers nothing, its counts over time, partitions, workers and dead letters.
import { historySection, namesOrNone } from '../samples/history.js';
import { isBehind, lagPredicate } from '../samples/lag.js';
import { units } from '../samples/units.js';
import { ask, topicAddress } from '../shared/api.js';
import { visible } from '../shared/bytes.js';
import { deadLetters } from './dead-letters.js';
import { fill, h, update } from '../shared/dom.js';
import { count, counted, duration, unknown } from '../shared/format.js';
import { list } from '../shared/list.js';
import { cancelButton } from './cancel-jobs.js';
import { deleteButton, settingButton, topicsButton } from './queue-changes.js';
import { filterButton, purgeButton } from './queue-dialogs.js';
import { queueBadge, reasonOf, states } from './queue-state.js';
import { heading, notice, refreshed, section, stats } from '../shared/widgets.js';

/** @typedef {import('./queue-state.js').Counts} Counts */
/** @typedef {import('../samples/lag.js').Lag} Lag */
/** @typedef {{ topic: string, partition: number, blockedBy: string, detail: string, start: number, counts: Counts | null }} Partition */
/** @typedef {import('../shared/list.js').Column<Partition & { lag: Lag | null }>} PartitionColumn */
/** @typedef {{ id: string, protocol: string, clientId: string, host: string, held: number }} Worker */
/** @typedef {{ key: string, value: string, isDefault: boolean }} Setting */
/**
 * @typedef {object} Queue
 * @property {{ settings: Setting[], topics: string[], filter: string | null }} definition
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
    }, nameOf(one)), 'name', nameOf],
    ['State', one => queueBadge(one.blockedBy, one.counts, one.lag), '', one => one.blockedBy],
    ['Start', one => count(one.start), 'number.roomy', one => one.start],
    ...states.map(/** @returns {PartitionColumn} */ ([state, title]) =>
        [title, ({ counts }) => count(counts && counts[state]), state === 'ready' ? 'number' : 'number.wide',
            ({ counts }) => counts && counts[state]]),
];

/** @type {import('../shared/list.js').Column<Worker>[]} */
const workerColumns = [
    ['Worker', one => [visible(one.clientId), h('small', h('code', visible(one.id)))], 'name', one => one.clientId],
    ['Protocol', one => (one.protocol === 'kafka' ? 'Kafka' : 'gRPC'), '', one => one.protocol],
    ['Address', one => h('code', one.host), 'wide', one => one.host],
    ['Held', one => count(one.held), 'number', one => one.held],
];

/** @type {import('../shared/list.js').Column<Setting>[]} */
const settingColumns = [
    ['Key', one => h('code', one.key), 'name', one => one.key],
    ['Value', one => [h('code', one.value), one.isDefault && h('span.tag', 'default')], 'name', one => one.value],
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

/**
 * @param {Queue} queue
 * @param {Lag | null} lag
 * @param {string} pendingLetters
 */
function summary({ definition, partitions, total, isComplete }, lag, pendingLetters) {
    const hasCounts = isComplete || partitions.some(one => one.counts);
    const bounded = (/** @type {string} */ figure) => (isComplete ? figure : `≥ ${figure}`);
    const sum = (/** @type {number} */ value) => (hasCounts ? bounded(count(value)) : unknown);
    return [
        h('div.findings', blockers(partitions),
            lag && isBehind(lag) && notice(lag.trend === 'failing' ? 'bad' : 'warn', h('strong', `The queue ${lagPredicate(lag)}`)),
            total.expired > 0 && notice('bad', h('strong', `${counted(total.expired, 'unfinished record')} deleted from the log`),
                h('small', 'With the topic setting retention.queues=wait, retention waits for the queue.')),
            total.invalidSchedules > 0 && notice('warn',
                h('strong', `${counted(total.invalidSchedules, 'record')} with an unreadable deliver-at header`),
                h('small', 'Such a record is a dead letter. Write milliseconds since 1970, or ISO 8601 with an offset.'))),
        definition.filter && h('p', 'Delivers only records that match ', h('code', visible(definition.filter))),
        stats(['Unfinished', sum(total.unfinished)], ['Oldest ready', hasCounts ? bounded(duration(total.oldestReadyAge)) : unknown],
            ['Accepted in total', sum(total.accepted)], ['Dead in total', sum(total.dead)], ['Pending dead letters', pendingLetters],
            ...(total.cancelled > 0 ? [['Cancelled', sum(total.cancelled)]] : []),
            ...(definition.filter || total.filtered > 0 ? [['Filtered out', sum(total.filtered)]] : []),
            ...(definition.filter ? [['Not examined yet', sum(total.unexamined)]] : [])),
    ];
}

/** @type {import('../samples/history.js').Chart[]} */
const charts = [
    { title: 'Unfinished records', unit: units.records, lines: states.map(([state, title]) => [state, title, state]) },
    {
        title: 'Records per second',
        unit: units.recordRate,
        lines: [['in', 'Written', 'recordsIn'], ['accepted', 'Accepted', 'accepted'], ['dead', 'Dead', 'dead']],
    },
];

/** @param {{ query: URLSearchParams, signal: AbortSignal }} context */
export function queueView({ query, signal }) {
    const name = query.get('name');
    if (!name) return null;
    const [details, tables, settings] = [h('div.stack'), h('div.stack'), h('div')];
    const partitions = list({
        noun: 'partition', id: 'partitions', columns: partitionColumns, text: nameOf, none: () => h('p', 'None yet.'),
    });
    const workers = list({
        noun: 'worker', id: 'workers', columns: workerColumns, text: one => `${one.clientId} ${one.id} ${one.host}`,
        none: () => h('p', 'None now.'),
    });
    const reload = () => view.reload();
    const settingList = list({
        noun: 'setting', id: 'settings', text: one => `${one.key} ${one.value}`,
        columns: [...settingColumns, ['Action', one => settingButton(name, one, reload), 'number']],
        tools: [topicsButton(name, reload), deleteButton(name)],
    });

    /** @type {Queue | undefined} */
    let shown;
    let pendingLetters = unknown;

    /** @param {string} figure */
    function onCounted(figure) {
        pendingLetters = figure;
        view.redraw();
    }
    const history = () => historySection(charts, load => Promise.all([
        load({ kind: 'queue', names: [name], measures: [...states.map(([state]) => state), 'accepted', 'dead'] }),
        load({ kind: 'topic', names: namesOrNone(shown ? shown.definition.topics : []), measures: ['recordsIn'] }),
    ]), signal);
    const load = () => Promise.all([ask('GET queue', { queue: name }, { signal }), ask('GET lag', { kind: 'queue', name }, { signal })]);

    /** @type {(loaded: [Queue, { total: Lag | null }], isOld: boolean) => unknown} */
    const draw = ([queue, lag], isOld) => {
        tables.classList.toggle('stale', isOld);
        shown = queue;
        if (!details.firstChild) {
            fill(details, history(), tables, section('Dead letters', deadLetters(name, signal, view.reload, onCounted)), settings);
        }
        update(tables, section('Partitions', partitions.of(queue.partitions.map(one => ({ ...one, lag: lag.total })))),
            section('Workers', workers.of(queue.workers)));
        update(settings, section('Settings', settingList.of(queue.definition.settings)));
        return summary(queue, lag.total, pendingLetters);
    };
    const view = refreshed(signal, load, draw);
    const actions = [filterButton(name, view.reload), cancelButton(name, view.reload), purgeButton(name, view.reload)];
    return [heading(visible(name), { above: ['Queues', '/console/queues'], actions }), view, details];
}
