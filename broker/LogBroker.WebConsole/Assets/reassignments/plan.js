// The dialog that plans a reassignment, and starts it.
import { ask, go } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { capital, count, counted, size } from '../shared/format.js';
import { confirm, field, input, table, warnings } from '../shared/widgets.js';

/** @typedef {{ topic: string, partition: number, fromNodeIds: number[], toNodeIds: number[] }} Move */
/** @typedef {{ replicas: number, leaders: number, sizeBytes: number }} Load */
/** @typedef {{ nodeId: number, before: Load, after: Load }} NodeShare */

/** @param {Move} move */
export const nameOf = move => `${move.topic}/${move.partition}`;

/** @param {Move} move */
export const nodesOf = move => [...new Set([move.fromNodeIds.join(', '), move.toNodeIds.join(', ')])].join(' → ');

/** @param {Move} move */
export const targetOf = ({ topic, partition, toNodeIds }) => ({ topic, partition, nodeIds: toNodeIds });

/** @type {(key: keyof Load, format: (value: number) => string) => (node: NodeShare) => string} */
const change = (key, format) => ({ before, after }) => [...new Set([format(before[key]), format(after[key])])].join(' → ');

/** @type {import('../shared/list.js').Column<NodeShare>[]} */
const nodeColumns = [
    ['Node', node => `Node ${node.nodeId}`, 'nowrap'],
    ['Replicas', change('replicas', count), 'number'],
    ['Leaders', change('leaders', count), 'number'],
    ['Size', change('sizeBytes', size), 'number.wide'],
];

/** @type {import('../shared/list.js').Column<Move & { bytesToCopy: number }>[]} */
const moveColumns = [['Partition', nameOf, 'name'], ['Nodes', nodesOf, 'nowrap'], ['To copy', move => size(move.bytesToCopy), 'number']];

const alreadyThere = 'The partitions are on these nodes already.';

/** @param {string} text */
function nodeIdsOf(text) {
    const ids = text.split(/[\s,]+/).filter(Boolean);
    if (ids.every(id => /^\d{1,9}$/.test(id))) return ids.map(Number);
    throw new Error(`The target nodes are "${text}". Write node ids with commas between them, as in 4, 5, 6.`);
}

/** @typedef {{ moves: Move[], nodes: NodeShare[], bytesToCopy: number, removesReplicas: boolean, warnings: string[] }} Plan */

/** @type {(planned: Plan, whyNothing: string) => import('../shared/widgets.js').Step} */
function planStep(planned, whyNothing) {
    const { moves, removesReplicas } = planned;
    if (!moves.length) return { title: 'Nothing to move', content: h('p', whyNothing) };
    const body = moves.map(targetOf);
    const partitions = counted(moves.length, 'partition');
    return {
        title: removesReplicas ? `Move ${partitions}, and remove replicas?` : `Move ${partitions}, and copy ${size(planned.bytesToCopy)}?`,
        content: [
            warnings(planned.warnings.map(capital), removesReplicas ? 'bad' : 'warn'),
            table('The plan', moveColumns, moves), table('The nodes before and after', nodeColumns, planned.nodes),
            h('p', !planned.warnings.length && 'The partitions stay available while they move. ',
                'A move can be cancelled until it is done.'),
        ],
        verb: removesReplicas ? 'Remove replicas' : 'Start moving',
        isDangerous: removesReplicas,
        replaces: [moves.map(move => [nameOf(move), move.fromNodeIds]), planned.warnings],

        // Balancing depends on the sizes, so new records alone could give other moves.
        planAgain: async () => planStep(await ask('POST reassignment-plan-again', {}, { body }), alreadyThere),
        async act() {
            await ask('POST reassignments', {}, { body });
            go('/console/reassignments');
            return `Moving ${partitions}`;
        },
    };
}

/** @param {Record<string, string>} values */
async function plan(values) {
    const body = {
        topic: values.topic.trim() || null, partition: values.partition ? Number(values.partition) : null,
        nodes: nodeIdsOf(values.nodes), replicas: Number(values.replicas),
    };
    const whyNothing = body.nodes.length ? alreadyThere : 'The nodes are balanced already.';
    return planStep(await ask('POST reassignment-plan', {}, { body }), whyNothing);
}

/** @param {string} topic Empty for all. */
export function planReassignment(topic) {
    confirm({
        title: 'Plan a reassignment',
        content: [
            h('div.pair', field('Topic', input({ name: 'topic', value: topic, placeholder: 'all' })),
                field('Partition', input({ name: 'partition', type: 'number', min: 0, max: 1000000, placeholder: 'all' }))),
            field('Target nodes', input({ name: 'nodes', placeholder: 'balance all nodes' }),
                'As in 4, 5, 6; the first is the preferred leader. Empty: the fewest moves that balance racks, bytes and leaders.'),
            field('Replicas', input({ name: 'replicas', type: 'number', min: 1, max: 1000 }),
                'Empty: one on each target node, or unchanged without target nodes.'),
        ],
        plan,
    });
}
