// The dialogs that drain and undrain a node, and that transfer the leadership of a partition.
import { ask } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { counted } from '../shared/format.js';
import { onCluster, permitted } from '../shared/permissions.js';
import { check, confirm, field, notice, select, warnings } from '../shared/widgets.js';

/** @typedef {() => Promise<unknown>} Changed */
/** @typedef {{ leaderNodeId: number, replicaNodeIds: number[], nodes: { down: number[], drained: number[], unknown: string[] } }} Led */

/** @type {(node: number, changed: Changed) => void} */
function drain(node, changed) {
    async function load() {
        /** @type {{ moving: number | null, warnings: string[] }} */
        const plan = await ask('GET drain', { node });
        const moving = plan.moving === null ? 'its partitions' : counted(plan.moving, 'partition');
        return {
            title: `Drain node ${node}?`,
            content: [
                h('p', `Other replicas take over the leadership of ${moving}, internal ones included. No records move. `,
                    'The node remains a follower and a voter, and stays drained across restarts.'),
                warnings(plan.warnings),
            ],
            verb: plan.warnings.length ? 'Drain anyway' : 'Drain',
            isDangerous: plan.warnings.length > 0,
            replaces: plan.warnings,
            async act() {
                await ask('POST drain', { node });
                await changed();
                return `Node ${node} is draining`;
            },
        };
    }
    confirm({ title: `Drain node ${node}`, load });
}

/** @type {(node: number, changed: Changed) => void} */
function undrain(node, changed) {
    confirm({
        title: `Undrain node ${node}?`,
        content: h('p', 'It gradually takes back the partitions whose preferred leader it is.'),
        verb: 'Undrain',
        async act() {
            await ask('DELETE drain', { node });
            await changed();
            return `Node ${node} may lead again`;
        },
    });
}

/** @type {(node: number, isDraining: boolean, changed: Changed) => HTMLElement} */
export function drainButton(node, isDraining, changed) {
    const onclick = () => (isDraining ? undrain(node, changed) : drain(node, changed));
    return permitted(h('button', { onclick }, isDraining ? 'Undrain…' : 'Drain…'), onCluster('alter'));
}

/** @type {(led: Led, node: number, prefer: boolean) => string | null} */
function whyItWillNotStay({ replicaNodeIds: [preferred], nodes }, node, prefer) {
    if (nodes.drained.includes(node)) return `Node ${node} is drained, so it passes the leadership on within seconds`;
    if (prefer || node === preferred) return null;
    const isAway = nodes.down.includes(preferred) || nodes.drained.includes(preferred);
    return `The leadership returns to the preferred leader, node ${preferred}, ${isAway ? 'when that may lead again' : 'within seconds'}`;
}

/** @type {(topic: string, partition: number, changed: Changed) => void} */
function transfer(topic, partition, changed) {
    const name = `${topic}/${partition}`;
    const title = `Transfer the leadership of ${name}`;

    /** @type {() => Promise<Led>} */
    const describe = () => ask('GET leader', { topic, partition });

    /** @param {Record<string, string>} values */
    async function plan(values) {
        const led = await describe();
        const node = Number(values.node);
        if (led.nodes.down.includes(node)) throw new Error(`Node ${node} is down. Choose another replica.`);
        const prefer = 'prefer' in values && led.replicaNodeIds[0] !== node;
        const caveat = whyItWillNotStay(led, node, prefer);
        return {
            title: `Let node ${node} lead ${name}?`,
            content: [
                h('p', 'No records are lost or moved, and clients switch to the new leader. ',
                    prefer && `Node ${node} replaces node ${led.replicaNodeIds[0]} as the preferred leader.`),
                warnings([...led.nodes.unknown, ...caveat ? [caveat] : []]),
            ],
            verb: 'Transfer',
            replaces: led.replicaNodeIds,
            async act() {
                const leader = await ask('POST leader', { topic, partition, node, prefer });
                await changed();
                return leader === node ? `Node ${node} leads ${name}`
                    : { kind: 'bad', text: `Node ${leader} took over ${name} instead of node ${node}.` };
            },
        };
    }

    async function load() {
        const { leaderNodeId, replicaNodeIds, nodes } = await describe();
        if (!leaderNodeId) return { title, content: notice('bad', 'The partition has no leader that could pass it on.') };

        /** @param {number} node */
        const labelOf = node => [`Node ${node}`, node === replicaNodeIds[0] && 'preferred', nodes.down.includes(node) && 'down',
            nodes.drained.includes(node) && 'drained'].filter(Boolean).join(', ');
        const others = replicaNodeIds.filter(node => node !== leaderNodeId);
        return {
            title,
            content: [
                field('New leader', select({ name: 'node' }, others.map(node => [`${node}`, labelOf(node)])), `Now: node ${leaderNodeId}.`),
                check('Make it the preferred leader, so that it stays', { name: 'prefer', checked: true }),
            ],
            plan,
        };
    }
    confirm({ title, load });
}

/**
 * Returns nothing for a partition with one replica.
 * @type {(topic: string, row: { partition: number, replicaNodeIds: number[] }, changed: Changed) => HTMLElement | false}
 */
export function transferButton(topic, { partition, replicaNodeIds }, changed) {
    if (replicaNodeIds.length < 2) return false;
    const onclick = () => transfer(topic, partition, changed);
    const label = `Transfer the leadership of partition ${partition}`;
    return permitted(h('button.small', { 'aria-label': label, onclick }, 'Transfer…'), onCluster('alter'));
}
