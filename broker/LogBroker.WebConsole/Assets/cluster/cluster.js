// The first page: health, the flow of records, charts, nodes, and how to connect.
import { historySection } from '../samples/history.js';
import { nodeMeasures, trafficCharts, trafficMeasures } from '../samples/traffic-charts.js';
import { ask, topicAddress } from '../shared/api.js';
import { h, update } from '../shared/dom.js';
import { capital, count, counted, duration, size, unknown } from '../shared/format.js';
import { list } from '../shared/list.js';
import { badge, heading, notice, refreshed, replicas, section, stateBadge, stats, table } from '../shared/widgets.js';
import { connecting } from './connect.js';
import { flowSection, lagNotice } from './flow.js';
import { nodeList } from './nodes.js';

const kinds = { critical: 'bad', warning: 'warn', note: 'note' };

function health({ findings, nodes }, isOld) {
    const isWell = !isOld && findings.every(finding => finding.severity === 'note');
    const open = nodes.flatMap(node => (node.status?.openPorts ?? []).map(port => `Node ${node.nodeId}: ${port}.`));
    return h('div.findings',
        isOld && notice('warn', h('strong', 'The health of the cluster is unknown.')),
        isWell && notice('good', h('strong', 'Healthy. '),
            nodes.length > 1 ? 'Every partition has a leader, and all replicas are in sync.' : 'Every partition is online.'),
        findings.map(({ severity, sentence, command }) =>
            notice(kinds[severity], h('strong', capital(sentence)), command && h('small', 'More: ', h('code', command)))),
        open.length > 0 && notice('note', h('strong', 'Open to other machines'), open.map(port => h('small', port))));
}

const troubleColumns = [
    ['Partition', one => h('a', { href: topicAddress(one.topic, 'partitions') }, `${one.topic}/${one.partition}`), 'name',
        one => `${one.topic}/${one.partition}`],
    ['State', one => stateBadge(one.state === 'online' ? 'under-replicated' : one.state), '', one => one.state],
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

function summary(cluster, isOld) {
    const answering = cluster.nodes.filter(node => node.status);
    const logBytes = answering.reduce((sum, node) => sum + node.status.logBytes, 0);
    return [
        health(cluster, isOld),
        stats(
            ['Nodes online', isOld ? unknown : `${answering.length} of ${cluster.nodes.length}`],
            ['Topics', h('a', { href: '/console/topics' }, count(cluster.topics))],
            ['Partitions', count(cluster.partitions)],
            ['Logs on disk', (answering.length < cluster.nodes.length ? '≥ ' : '') + size(logBytes)]),
    ];
}

/** A user who may not describe the whole cluster gets the totals of the topics and groups that it may describe. */
function clusterCharts(signal) {
    let isRefused = false;
    async function loadAll(load) {
        try {
            if (!isRefused) return [await load({ kind: 'node', measures: nodeMeasures })];
        } catch (error) {
            isRefused = error.code === 'NOT_AUTHORIZED';
            if (!isRefused) throw error;
        }
        return Promise.all([load({ kind: 'topic', measures: trafficMeasures }), load({ kind: 'group', measures: ['lag'] })]);
    }
    return historySection(trafficCharts, loadAll, signal);
}

export function clusterView({ signal, session }) {
    const load = () => ask('GET cluster', {}, { signal }).catch(error => {
        if (error.code !== 'NOT_AUTHORIZED') throw error;
        return { refusal: error.message };
    });
    const { section: connect, firstStep } = connecting(session.user, signal);
    const nodes = nodeList(signal);
    const troubled = list({ noun: 'partition', id: 'troubled', columns: troubleColumns, pageRows: 10, text: one => one.topic });
    const flow = refreshed(signal, () => ask('GET flow', {}, { signal }), loaded => [lagNotice(loaded), flowSection(loaded)]);
    const [activity, details] = [h('div.stack', flow, clusterCharts(signal)), h('div.stack')];
    let refused;
    function draw(cluster, isOld) {
        firstStep.hidden = cluster.topics !== 0;
        activity.hidden = cluster.topics === 0;
        if (cluster.refusal) {
            refused = cluster;
            return notice('note', h('strong', 'You may not see the whole cluster. '), 'This page shows what you may describe. ',
                h('a', { href: '/console/topics' }, 'Go to your topics'), h('small', cluster.refusal));
        }
        update(details,
            section('Nodes', nodes.of(cluster.nodes),
                h('small', 'Leads and replicas include internal topics. Cluster id: ', h('code', cluster.clusterId || unknown))),
            !cluster.moving && h('p.faint', 'Whether partitions are being moved is unknown: the list of moves could not be read.'),
            cluster.moving?.count > 0 && moves(cluster.moving));
        return [
            summary(cluster, isOld),
            cluster.troubled.length > 0 && section('Partitions that need attention', troubled.of(cluster.troubled),
                cluster.troubledCount > cluster.troubled.length
                    && h('small', `These are ${count(cluster.troubled.length)} of ${count(cluster.troubledCount)}.`)),
        ];
    }
    firstStep.hidden = true;
    return [heading('Cluster'), refreshed(signal, async () => refused ?? load(), draw), firstStep, activity, details, connect];
}
