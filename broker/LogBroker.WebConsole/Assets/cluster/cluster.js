import { ask, topicAddress } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { capital, count, counted, duration, size, unknown } from '../shared/format.js';
import { badge, heading, meter, notice, refreshed, replicas, section, stateBadge, stats, table } from '../shared/widgets.js';

const kinds = { critical: 'bad', warning: 'warn', note: 'note' };

function health({ findings, nodes }) {
    const isWell = findings.every(finding => finding.severity === 'note');
    const open = nodes.flatMap(node => (node.status?.openPorts ?? []).map(port => `Node ${node.nodeId}: ${port}.`));
    return h('div.findings',
        isWell && notice('good', h('strong', 'Healthy. '),
            nodes.length > 1 ? 'Every partition has a leader, and all replicas are in sync.' : 'Every partition is online.'),
        findings.map(({ severity, sentence, command }) =>
            notice(kinds[severity], h('strong', capital(sentence)), command && h('small', 'More: ', h('code', command)))),
        open.length > 0 && notice('note', h('strong', 'Open to other machines'), open.map(port => h('small', port))));
}

function disk({ nodeId, status }) {
    if (!status) return unknown;
    const used = status.diskTotalBytes - status.diskFreeBytes;
    const kind = used > 0.9 * status.diskTotalBytes ? 'warn' : 'note';
    return h('span.gauge', meter(`Used disk of node ${nodeId}`, used, status.diskTotalBytes, kind), `${size(status.diskFreeBytes)} free`);
}

const nodeColumns = [
    ['Node', node => [h('a', { href: `/console/settings?node=${node.nodeId}` }, `Node ${node.nodeId}`),
        node.isController && h('span.tag', 'controller')], 'nowrap'],
    ['State', node => [stateBadge(node.presence), node.described.isDraining && badge('warn', 'Draining'),
        node.described.isBeingRemoved && badge('warn', 'Leaving')]],
    ['Address', node => [h('code', node.described.address || unknown), node.described.rack && h('span.tag', node.described.rack)], 'wide'],
    ['Leads', node => count(node.leads), 'number'],
    ['Replicas', node => count(node.replicas), 'number.wide'],
    ['Logs', node => size(node.status?.logBytes), 'number.wide'],
    ['Disk', disk, 'nowrap'],
    ['Up for', node => duration(node.status?.uptime), 'number.roomy'],
    ['Version', node => node.described.version.split('+')[0] || unknown, 'roomy'],
];

const troubleColumns = [
    ['Partition', one => h('a', { href: topicAddress(one.topic, 'partitions') }, `${one.topic}/${one.partition}`), 'name'],
    ['State', one => stateBadge(one.state === 'online' ? 'under-replicated' : one.state)],
    ['Replicas', replicas, 'wide'],
    ['Why', one => one.detail || `node ${one.progress.filter(r => !r.isInSync).map(r => r.nodeId).join(' and ')} is not in sync`, 'wide'],
];

const moveColumns = [
    ['Partition', move => h('a', { href: topicAddress(move.topic, 'partitions') }, `${move.topic}/${move.partition}`), 'name'],
    ['Nodes', move => `${move.fromNodeIds.join(', ')} → ${move.toNodeIds.join(', ')}`, 'nowrap'],
    ['State', move => badge(move.state === 'waiting' ? 'warn' : 'note', capital(move.state))],
    ['Since', move => duration(move.timeInState), 'number.wide'],
    ['Left', move => size(move.bytesLeft), 'number'],
    ['Rate', move => `${size(move.bytesPerSecond)}/s`, 'number.wide'],
    ['Time left', move => duration(move.timeLeft), 'number.wide'],
    ['Why', move => move.reason, 'wide'],
];

function moves({ count: all, moves: shown, throttleBytesPerSecond: throttle }) {
    return section('Partitions being moved', table(counted(all, 'move'), moveColumns, shown),
        h('small', all > shown.length && `These are ${count(shown.length)} of ${count(all)}. `,
            throttle > 0 && `Each node copies at most ${size(throttle)}/s. `, 'More: ', h('code', 'logbroker cluster moves')));
}

function draw(cluster) {
    const answering = cluster.nodes.filter(node => node.status);
    return [
        health(cluster),
        stats(
            ['Nodes online', `${answering.length} of ${cluster.nodes.length}`],
            ['Topics', h('a', { href: '/console/topics' }, count(cluster.topics))],
            ['Partitions', count(cluster.partitions)],
            ['Logs on disk', size(answering.reduce((sum, node) => sum + node.status.logBytes, 0))]),
        section('Nodes', table('Table of nodes', nodeColumns, cluster.nodes),
            h('small', 'Leads and replicas include internal topics. Cluster id: ', h('code', cluster.clusterId || unknown))),
        cluster.moving?.count > 0 && moves(cluster.moving),
        cluster.troubled.length > 0 && section('Partitions that need attention',
            table(counted(cluster.troubled.length, 'partition'), troubleColumns, cluster.troubled)),
    ];
}

export function clusterView({ signal }) {
    const load = () => ask('GET cluster', {}, { signal }).catch(error => {
        if (error.code !== 'NOT_AUTHORIZED') throw error;
        return { refusal: error.message };
    });
    let refused;
    const view = refreshed(signal, async () => refused ?? load(), cluster => {
        if (!cluster.refusal) return draw(cluster);
        refused = cluster;
        return notice('note', h('strong', 'You may not see the whole cluster. '),
            h('a', { href: '/console/topics' }, 'Go to your topics'), h('small', cluster.refusal));
    });
    return [heading('Cluster'), view];
}
