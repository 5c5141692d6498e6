// The list of nodes on the first page.
import { sparklines } from '../samples/sparklines.js';
import { perSecond } from '../samples/units.js';
import { withQuery } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { count, size, unknown } from '../shared/format.js';
import { list } from '../shared/list.js';
import { badge, meter, stateBadge } from '../shared/widgets.js';

/**
 * @typedef {object} Node
 * @property {number} nodeId
 * @property {string} presence
 * @property {boolean} isController
 * @property {number} leads
 * @property {number} replicas
 * @property {string | null} failure Why it does not respond.
 * @property {{ address: string, rack: string, version: string, isDraining: boolean, isBeingRemoved: boolean }} described
 * @property {Status | null} status
 */

/**
 * @typedef {object} Status
 * @property {number} logBytes
 * @property {number} diskFreeBytes
 * @property {number} diskTotalBytes
 * @property {number} uptime
 * @property {number} partitionsQuarantined
 * @property {Scrub | null} [scrub]
 */

/**
 * @typedef {object} Scrub
 * @property {number} period In seconds; 0 if the cycle is turned off.
 * @property {number} cycleAge
 * @property {number} damagedReplicas
 * @property {{ topic: string, partition: number, detail: string, isQuarantined: boolean }[]} damage The first few.
 */

/** @param {number} id */
export const nodeAddress = id => withQuery('/console/node', { id });

/** @param {Node} node */
export const nodeState = ({ presence, described }) =>
    [stateBadge(presence), described.isDraining && badge('warn', 'Draining'), described.isBeingRemoved && badge('warn', 'Leaving')];

/** @param {Node} node */
function disk({ nodeId, status }) {
    if (!status) return unknown;
    const used = status.diskTotalBytes - status.diskFreeBytes;
    const kind = used > 0.9 * status.diskTotalBytes ? 'warn' : 'note';
    return h('span.gauge', meter(`Used disk of node ${nodeId}`, used, status.diskTotalBytes, kind), `${size(status.diskFreeBytes)} free`);
}

/** @param {AbortSignal} signal */
export function nodeList(signal) {
    const rates = sparklines('node', 'recordsIn', signal, () => nodes.redraw());

    /** @type {import('../shared/list.js').Column<Node>[]} */
    const columns = [
        ['Node', node => [h('a', { href: nodeAddress(node.nodeId) }, `Node ${node.nodeId}`),
            node.isController && h('span.tag', 'controller')], 'nowrap', node => node.nodeId],
        ['State', nodeState, '', node => node.presence],
        ['Address', ({ described }) => [h('code', described.address || unknown), described.rack && h('span.tag', described.rack)], 'roomy',
            node => node.described.address],
        ['Writes', ({ nodeId }) => rates.cell(`${nodeId}`, perSecond(rates.latest(`${nodeId}`))), 'number.wide'],
        ['Leads', node => count(node.leads), 'number', node => node.leads],
        ['Replicas', node => count(node.replicas), 'number.wide', node => node.replicas],
        ['Logs', ({ status }) => size(status && status.logBytes), 'number.wide', ({ status }) => status && status.logBytes],
        ['Disk', disk, 'nowrap', ({ status }) => status && status.diskFreeBytes],
        ['Version', node => node.described.version.split('+')[0] || unknown, 'roomy', node => node.described.version],
    ];
    const nodes = list({
        noun: 'node', id: 'nodes', columns,
        text: ({ nodeId, presence, described }) => `node ${nodeId} ${presence} ${described.address} ${described.rack} ${described.version}`,
        onShown: shown => rates.load(shown.filter(node => node.status).map(node => `${node.nodeId}`)),
    });
    return nodes;
}
