// One consumer group: members, lag, and the reset of its offsets.
import { ask, topicAddress } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { count, counted, duration, unknown } from '../shared/format.js';
import { deleteGroup, resetOffsets } from './group-dialogs.js';
import { heading, meter, notice, refreshed, section, stateBadge, stats, table } from '../shared/widgets.js';

const nameOf = ({ topic, partition }) => `${topic}/${partition}`;

function listed(partitions) {
    const byTopic = Map.groupBy(partitions, one => one.topic);
    return [...byTopic].map(([topic, own]) => `${topic}: ${own.map(one => one.partition).join(', ')}`).join('; ') || 'none';
}

const memberColumns = [
    ['Member', one => [one.instanceId || one.clientId, h('small', h('code', one.memberId))], 'name'],
    ['State', one => stateBadge(one.state)],
    ['Address', one => h('code', one.address), 'roomy'],
    ['Partitions', one => [listed(one.held), one.revoking.length > 0 && h('small', `revoking ${listed(one.revoking)}`),
        one.state === 'waiting' && h('small', `target assignment: ${listed(one.target)}`), one.waitReason && h('small', one.waitReason)]],
    ['Since heartbeat', one => duration(one.silence), 'number.wide'],
];

function lagTable(partitions, members) {
    const most = partitions.reduce((max, one) => Math.max(max, one.records ?? 0), 0);
    const next = one => topicAddress(one.topic, 'records', { partition: one.partition, from: Math.max(0, one.committed) });
    const owner = one => members.find(member => member.memberId === one.memberId);
    return table('Table of partitions', [
        ['Partition', one => h('a', { href: next(one), title: 'The records that the group reads next' }, nameOf(one)), 'name'],
        ['Member', one => owner(one)?.instanceId || owner(one)?.clientId || unknown, 'wide'],
        ['Committed', one => count(one.committed), 'number.wide'],
        ['End', one => count(one.highWatermark), 'number.wide'],
        ['Lag', one => h('span.gauge', count(one.records), meter(`Lag of ${nameOf(one)}`, one.records ?? 0, most)), 'number'],
        ['Lag in time', one => duration(one.time), 'number'],
    ], partitions);
}

function blocker({ transactionalId, age, timeout, partitions }) {
    return notice('warn', h('strong', `Reading waits for the transaction of ${transactionalId}, open for ${duration(age)}`),
        h('small', `It has written to ${listed(partitions)}, and is aborted after ${duration(timeout)}.`));
}

export function groupView({ query, signal }) {
    const id = query.get('id');
    if (!id) return null;
    let known = { group: id, members: [], partitions: [] };
    const view = refreshed(signal, () => ask('GET group', { group: id }, { signal }), ({ group, lag, transactions }) => {
        known = group;
        const partitions = lag?.partitions ?? group.partitions.map(one => ({ ...one, records: one.lag }));
        return [
            h('div', group.waitingFor && notice('warn',
                h('strong', `The rebalance has waited for ${duration(group.waiting)}`), h('small', `It waits for ${group.waitingFor}.`))),
            h('div', transactions.map(blocker)),
            stats(['State', stateBadge(group.state)], ['Members', count(group.members.length)],
                ['Lag in records', count(lag?.records)], ['Lag in time', duration(lag?.time)]),
            section('Partitions', partitions.length ? lagTable(partitions, group.members) : h('p', 'None is assigned or committed.')),
            section('Members', group.members.length ? table('Table of members', memberColumns, group.members) : h('p', 'None now.'),
                h('small', `Node ${group.coordinatorNodeId} coordinates the group, and has seen ${counted(group.rebalances, 'rebalance')}.`,
                    group.assignor && ` Assignor: ${group.assignor}.`)),
        ];
    });
    const actions = [
        h('button', { onclick: () => resetOffsets(known, view.reload) }, 'Reset offsets…'),
        h('button.caution', { onclick: () => deleteGroup(id) }, 'Delete…'),
    ];
    return [heading(id, { above: ['Groups', '/console/groups'], actions }), view];
}
