// One node: its state, its charts and its connections.
import { connectionList } from '../connections/connections.js';
import { historySection } from '../samples/history.js';
import { nodeMeasures, trafficCharts } from '../samples/traffic-charts.js';
import { ask, withQuery } from '../shared/api.js';
import { h, update } from '../shared/dom.js';
import { count, duration, size } from '../shared/format.js';
import { heading, notice, refreshed, section, stats } from '../shared/widgets.js';
import { drainButton } from './leaders.js';
import { nodeState } from './nodes.js';

/** @param {import('./nodes.js').Status | null} status */
function scrubbing(status) {
    if (!status?.scrub) return null;
    const { period, cycleAge, damagedReplicas, damage } = status.scrub;
    return h('div.stack',
        stats(['Scrub cycle age', duration(cycleAge)], ['Scrub period', period ? duration(period) : 'off'],
            ['Damaged replicas', count(damagedReplicas)], ['Quarantined', count(status.partitionsQuarantined)]),
        damage.map(({ topic, partition, detail, isQuarantined }) => notice(isQuarantined ? 'bad' : 'warn',
            h('strong', `${topic}/${partition} is damaged, and ${isQuarantined ? 'quarantined' : 'still serves'}`), h('small', detail))));
}

/** @param {import('./nodes.js').Node} node */
function summary(node) {
    const { address, rack, version } = node.described;
    const facts = [address, rack && `rack ${rack}`, version && `version ${version.split('+')[0]}`, node.isController && 'controller'];
    return [
        h('p.facts', facts.filter(Boolean).join(' · ')),
        h('div', node.failure && notice('bad', `Node ${node.nodeId} does not respond: ${node.failure}`)),
        stats(['State', nodeState(node)], ['Leads', `${count(node.leads)} of ${count(node.replicas)} replicas`],
            ['Logs on disk', size(node.status && node.status.logBytes)], ['Up for', duration(node.status && node.status.uptime)]),
        h('div', scrubbing(node.status)),
    ];
}

/** @param {{ query: URLSearchParams, signal: AbortSignal }} context */
export function nodeView({ query, signal }) {
    if (!/^[1-9]\d{0,8}$/.test(query.get('id') || '')) return null;
    const id = Number(query.get('id'));
    const [details, draining] = [h('div.stack'), h('div')];

    /** @param {{ nodes: import('./nodes.js').Node[] }} cluster */
    function draw({ nodes }) {
        const node = nodes.find(one => one.nodeId === id);
        if (!node) return notice('bad', `There is no node ${id}. The nodes are ${nodes.map(one => one.nodeId).join(', ')}.`);
        if (!details.firstChild && node.status) {
            details.append(
                historySection(trafficCharts, load => Promise.all([load({ kind: 'node', measures: nodeMeasures, node: id })]), signal),
                section('Connections', connectionList(signal, id)));
        }
        update(draining, nodes.length > 1 && drainButton(id, node.described.isDraining, view.reload));
        return summary(node);
    }
    const view = refreshed(signal, () => ask('GET cluster', {}, { signal }), draw);
    const actions = [draining, h('a.button', { href: withQuery('/console/settings', { node: id }) }, 'Settings of this node')];
    return [heading(`Node ${id}`, { above: ['Cluster', '/console/cluster'], below: null, actions }), view, details];
}
