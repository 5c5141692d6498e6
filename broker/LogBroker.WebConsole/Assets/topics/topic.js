// One topic: its heading and tabs, its partitions and its settings.
import { ask, pause, topicAddress } from '../shared/api.js';
import { dataAge } from '../shared/data-age.js';
import { h, update } from '../shared/dom.js';
import { count, counted, size, unknown } from '../shared/format.js';
import { list } from '../shared/list.js';
import { onTopic, permitted } from '../shared/permissions.js';
import { transferButton } from '../cluster/leaders.js';
import { overviewView } from './overview.js';
import { partitionActions } from './partition-dialogs.js';
import { produceView } from '../records/produce.js';
import { recordView } from '../records/record.js';
import { recordsView } from '../records/records.js';
import { settingColumns, settingText } from '../settings/settings.js';
import { tableView } from '../records/table.js';
import { changeSetting, deleteTopic } from './topic-dialogs.js';
import { partialSum, recordCount } from './topic-figures.js';
import { heading, links, notice, refreshed, replicas, section, stateBadge } from '../shared/widgets.js';

const localAndArchived = (local, archived) => (archived ? `${size(local)} local · ${size(archived)} archived` : size(local));

function partitionState({ state, progress, figures }) {
    if (state === 'online' && !figures) return 'unknown';
    return progress.some(replica => !replica.isInSync) ? 'under-replicated' : state;
}

function partitionsView({ topic, signal }) {
    const leader = one => h('div.toolbar', `Node ${one.leaderNodeId}`, transferButton(topic, one, view.reload));
    const columns = [
        ['Partition', one => h('a', { href: topicAddress(topic, 'records', { partition: one.partition }) }, `Partition ${one.partition}`),
            'nowrap', one => one.partition],
        ['State', one => [stateBadge(partitionState(one)), one.detail && h('small', one.detail)], '', partitionState],
        ['Leader', one => (one.leaderNodeId ? leader(one) : 'none'), 'nowrap', one => one.leaderNodeId],
        ['Replicas', replicas, 'wide'],
        ['Epoch', one => count(one.leaderEpoch), 'number.roomy', one => one.leaderEpoch],
        ['Log start', ({ figures }) => count(figures?.logStartOffset), 'number.wide', ({ figures }) => figures?.logStartOffset],
        ['End', ({ figures }) => count(figures?.highWatermark), 'number', ({ figures }) => figures?.highWatermark],
        ['Size', ({ figures }) => localAndArchived(figures?.sizeBytes, figures?.archivedBytes), 'number.wide',
            ({ figures }) => figures?.sizeBytes],
    ];
    const text = one => `partition ${one.partition} ${one.state} node ${one.leaderNodeId} ${one.detail}`;
    const partitions = list({ noun: 'partition', id: 'partitions', sort: 'partition', columns, text, tools: partitionActions(topic) });
    const view = refreshed(signal, () => ask('GET partitions', { topic }, { signal }), partitions.of);
    return view;
}

function topicSettingsView({ topic, signal, describe }) {
    const changed = () => Promise.all([view.reload(), describe()]);
    const change = entry => permitted(h('button.small',
        { 'aria-label': `Change ${entry.key}`, onclick: () => changeSetting(topic, entry, changed) }, 'Change'),
    onTopic('alterConfigs', topic));
    const settings = list({ noun: 'setting', columns: [...settingColumns, ['Action', change, 'number']], text: settingText });
    const view = refreshed(signal, () => ask('GET topic', { topic }, { signal }), known => [
        known.config.length ? settings.of(known.config)
            : h('p', 'You have no permission to see the settings of this topic.'),
        !known.summary.isInternal && section('Delete this topic',
            h('div', permitted(h('button.caution', { onclick: () => deleteTopic(known) }, 'Delete topic…'), onTopic('delete', topic)))),
    ]);
    return view;
}

const tabs = {
    overview: ['Overview', overviewView],
    records: ['Records', recordsView],
    table: ['Table', tableView],
    partitions: ['Partitions', partitionsView],
    produce: ['Produce', produceView],
    settings: ['Settings', topicSettingsView],
};

function mirrorNotice({ mirror }) {
    return mirror && notice(mirror.isStale || mirror.problem ? 'warn' : 'note',
        h('p', `A mirror of ${mirror.source}. It refuses producers until it is promoted.`),
        h('p', `Lag: ${mirror.lag}.`),
        mirror.problem ? h('p', mirror.problem) : null);
}

/**
 * @param {{ keyIds: boolean, valueIds: boolean, content: boolean }} enforcement
 * @returns {string} Empty for a topic that takes any bytes.
 */
function enforcementFact({ keyIds, valueIds, content }) {
    const checks = [keyIds && 'key ids', valueIds && 'value ids', content && 'content'].filter(Boolean);
    return checks.length ? `enforces its schema (${checks.join(', ')})` : '';
}

function factsOf(summary) {
    const records = recordCount(summary, counted(summary.records, 'record'), 'at most');
    const bytes = partialSum(summary, localAndArchived(summary.bytes, summary.archivedBytes));
    return [
        records === unknown ? 'number of records unknown' : records,
        bytes !== unknown && bytes,
        counted(summary.partitions, 'partition') + (summary.uncounted ? `, ${count(summary.uncounted)} not reporting` : ''),
        counted(summary.replicas, 'replica'),
        enforcementFact(summary.enforcement),
    ].filter(Boolean).join(' · ');
}

export function topicView(context) {
    const { topic, tab, signal } = context;
    const view = tab === 'record' ? recordView : Object.hasOwn(tabs, tab) && tabs[tab][1];
    if (!view) return null;
    const [facts, mirror] = [h('p.facts', '\u00a0'), h('div')];
    const age = dataAge(signal);
    let isDenied = false;

    // When this fails, the tab fails too, and says why.
    async function describe() {
        try {
            const { summary } = await ask('GET topic', { topic }, { signal });
            age.loaded();
            update(facts, factsOf(summary));
            update(mirror, mirrorNotice(summary));
            return summary;
        } catch (error) {
            isDenied = error.code === 'NOT_AUTHORIZED';
            if (error.isUnanswered) age.unanswered(error);
            return null;
        }
    }

    async function keepDescribing() {
        for (await pause(3000); !signal.aborted && !isDenied; await pause(3000)) await describe();
    }
    const described = describe();
    described.then(keepDescribing);
    return [
        heading(topic, { above: ['Topics', '/console/topics'], below: facts }),
        mirror,
        links('tabs', 'Topic', Object.entries(tabs).map(([name, [title]]) =>
            [title, topicAddress(topic, name), name === (tab === 'record' ? 'records' : tab)])),
        view({ ...context, summary: described, describe }),
    ];
}
