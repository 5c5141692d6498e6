// One consumer group: members, lag, and the reset of its offsets.
import { groupDeadLetters } from '../dead-letters/letter-table.js';
import { historySection, namesOrNone } from '../samples/history.js';
import { heldBackNote, lagColumns } from '../samples/lag.js';
import { perSecond, units } from '../samples/units.js';
import { ask, topicAddress } from '../shared/api.js';
import { visible } from '../shared/bytes.js';
import { h } from '../shared/dom.js';
import { count, counted, duration, unknown } from '../shared/format.js';
import { kept } from '../shared/kept.js';
import { list } from '../shared/list.js';
import { onGroup, permitted } from '../shared/permissions.js';
import { deleteGroup, resetOffsets } from './group-dialogs.js';
import { deletedNotice, transactionNotices, unknownLagNotice } from './group-notices.js';
import { heading, meter, notice, refreshed, section, stateBadge, stats } from '../shared/widgets.js';
import { memberName, whyBehind } from './why-behind.js';

const nameOf = ({ topic, partition }) => `${topic}/${partition}`;

function listed(partitions) {
    const byTopic = Map.groupBy(partitions, one => one.topic);
    return [...byTopic].map(([topic, own]) => `${topic}: ${own.map(one => one.partition).join(', ')}`).join('; ') || 'none';
}

const memberColumns = [
    ['Member', one => [memberName(one), h('small', h('code', visible(one.memberId)))], 'name', memberName],
    ['State', one => stateBadge(one.state), '', one => one.state],
    ['Address', one => h('code', one.address), 'roomy', one => one.address],
    ['Partitions', one => [listed(one.held), one.revoking.length > 0 && h('small', `revoking ${listed(one.revoking)}`),
        one.state === 'waiting' && h('small', `target assignment: ${listed(one.target)}`), one.waitReason && h('small', one.waitReason)],
        '', one => one.held.length],
    ['Since heartbeat', one => duration(one.silence), 'number.wide', one => one.silence],
];

const nextRecords = one => topicAddress(one.topic, 'records', { partition: one.partition, from: Math.max(0, one.committed) });

const partitionColumns = [
    ['Partition', one => h('a', { href: nextRecords(one), title: 'The records that the group reads next' }, nameOf(one)), 'name', nameOf],
    ['Member', one => one.owner || unknown, 'wide', one => one.owner],
    ['Committed', one => count(one.committed), 'number.wide', one => one.committed],
    ['End', one => count(one.highWatermark), 'number.wide', one => one.highWatermark],
    ['Lag', one => [h('span.gauge', count(one.records), one.records != null && meter(`Lag of ${nameOf(one)}`, one.records, one.most)),
        heldBackNote(one.heldBack)], 'number', one => one.records],
    ['Lag in time', one => duration(one.time), 'number', one => one.time],
];

const topicColumns = [
    ['Topic', one => h('a', { href: topicAddress(one.topic, 'overview') }, one.topic), 'name', one => one.topic],
    ...lagColumns(one => count(one.lag.records)),
    ['Commits', one => perSecond(one.lag.rate), 'number.wide', one => one.lag.rate],
];

const charts = [
    { title: 'Lag', unit: units.records, lines: [['lag', 'Records', 'lag']] },
    { title: 'Records per second', unit: units.recordRate, lines: [['in', 'Written', 'recordsIn'], ['out', 'Committed', 'committed']] },
];

/** The trend comes from the last sample, and the figures from the description, which is newer. */
const withCurrent = (sampled, lag) =>
    (!sampled || lag?.records === 0 ? null
        : { ...sampled, records: lag?.records ?? sampled.records, seconds: lag?.time ?? sampled.seconds });

function partitionRows(partitions, members) {
    const most = partitions.reduce((max, one) => Math.max(max, one.records ?? 0), 0);
    const owners = new Map(members.map(member => [member.memberId, memberName(member)]));
    return partitions.map(one => ({ ...one, most, owner: owners.get(one.memberId) }));
}

/** The sum over the partitions whose figure is known. */
function sumOf(partitions, figure) {
    const known = partitions.filter(one => one[figure] != null);
    if (partitions.length && !known.length) return unknown;
    return (known.length < partitions.length ? '≥ ' : '') + count(known.reduce((sum, one) => sum + one[figure], 0));
}

export function groupView({ query, signal }) {
    const id = query.get('id');
    if (!id) return null;
    let known = { group: id, members: [], partitions: [] };
    let history;
    const deadLetters = groupDeadLetters(id, signal);
    const topicList = list({ noun: 'topic', id: 'topics', columns: topicColumns, sort: '-lag', pageRows: 20, text: one => one.topic });
    const partitionList = list({
        noun: 'partition', id: 'partitions', columns: partitionColumns, sort: 'partition', text: one => `${nameOf(one)} ${one.owner ?? ''}`,
        none: () => h('p', 'None is assigned or committed.'),
    });
    const memberList = list({
        noun: 'member', id: 'members', columns: memberColumns, text: one => `${memberName(one)} ${one.memberId} ${one.address}`,
        none: () => h('p', 'None now.'),
    });
    const loadHistories = load => Promise.all([
        load({ kind: 'group', names: [id], measures: ['lag', 'committed'] }),
        load({ kind: 'topic', names: namesOrNone([...new Set(known.partitions.map(one => one.topic))]), measures: ['recordsIn'] }),
    ]);
    const load = () => Promise.all([ask('GET group', { group: id }, { signal }), ask('GET lag', { kind: 'group', name: id }, { signal })]);
    const view = refreshed(signal, load, ([{ group, lag, transactions, deletedUnread }, sampled]) => {
        known = group;
        history ??= historySection(charts, loadHistories, signal);
        const partitions = lag?.partitions ?? group.partitions.map(one => ({ ...one, records: one.lag }));
        return [
            whyBehind(withCurrent(sampled.total, lag), group.members, partitions),
            h('div', group.waitingFor && notice('warn',
                h('strong', `The rebalance has waited for ${duration(group.waiting)}`),
                h('small', `It waits for ${visible(group.waitingFor)}.`))),
            h('div.findings', transactionNotices(transactions, partitions), deletedNotice(deletedUnread), unknownLagNotice(partitions)),
            stats(['State', stateBadge(group.state)], ['Members', count(group.members.length)],
                ['Lag in records', sumOf(partitions, 'records')], ['Lag in time', duration(lag?.time)],
                ...(partitions.some(one => one.heldBack) ? [['Held back', sumOf(partitions, 'heldBack')]] : [])),
            kept(deadLetters),
            kept(history),
            h('div', sampled.topics.length > 1 && section('Topics', topicList.of(sampled.topics))),
            section('Partitions', partitionList.of(partitionRows(partitions, group.members))),
            section('Members', memberList.of(group.members),
                h('small', `Node ${group.coordinatorNodeId} coordinates the group, and has seen ${counted(group.rebalances, 'rebalance')}.`,
                    group.assignor && ` Assignor: ${group.assignor}.`)),
        ];
    });
    const actions = [
        permitted(h('button', { onclick: () => resetOffsets(known, view.reload) }, 'Reset offsets…'), onGroup('read', id)),
        permitted(h('button.caution', { onclick: () => deleteGroup(id) }, 'Delete…'), onGroup('delete', id)),
    ];
    return [heading(visible(id), { above: ['Groups', '/console/groups'], actions }), view];
}
