// The operations on a topic's partitions: add some, move them, or purge their records.
import { planReassignment } from '../reassignments/plan.js';
import { ask, go } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { count, counted } from '../shared/format.js';
import { onCluster, onTopic, permitted } from '../shared/permissions.js';
import { positionHint, sentPosition } from '../shared/time-zone.js';
import { confirm, field, input, notice, select, table, warnings } from '../shared/widgets.js';

/** @typedef {{ partition: number, start: number, before: number, records: number }} Range */

/** @type {import('../shared/list.js').Column<Range>[]} */
const rangeColumns = [
    ['Partition', one => `${one.partition}`],
    ['Deleted offsets', one => `${count(one.start)} to ${count(one.before - 1)}`],
    ['Records', one => count(one.records), 'number'],
];

/** The heading's counts change too. */
const redraw = () => go(location.pathname + location.search);

/** @typedef {{ topicId: string, ranges: Range[], starts: number[], warnings: string[] }} Purge */

/** @type {(topic: string, plan: Purge) => import('../shared/widgets.js').Step} */
function purgePlan(topic, plan) {
    const { topicId, ranges } = plan;
    if (!ranges.length) throw new Error('There are no records before this position.');
    const records = counted(ranges.reduce((sum, one) => sum + one.records, 0), 'record');
    return {
        title: `Delete ${records} of ${topic}?`,
        content: [
            table('The plan', rangeColumns, ranges), warnings(plan.warnings),
            h('p', 'No group or queue can read them afterwards. This cannot be undone.'),
        ],
        verb: 'Delete records',
        isDangerous: true,
        replaces: [topicId, plan.starts],
        async act() {
            const before = Object.fromEntries(ranges.map(one => [one.partition, one.before]));
            await ask('POST purge', { topic }, { body: { topicId, before } });
            redraw();
            return `Deleted ${records} of ${topic}`;
        },
    };
}

/** @type {(topic: string, partitions: number) => import('../shared/widgets.js').Step} */
const purge = (topic, partitions) => ({
    title: `Purge ${topic}`,
    content: [
        field('Delete the records before', input({ name: 'before', value: 'end', required: true }), positionHint()),
        field('In', select({ name: 'partition' },
            [['', 'All partitions'], ...Array.from({ length: partitions }, (_, i) => [`${i}`, `Partition ${i}`])])),
    ],
    plan: async ({ before, partition }) => purgePlan(topic, await ask('GET purge', { topic, partition, before: sentPosition(before) })),
});

/** @type {(topic: string, partitions: number) => import('../shared/widgets.js').Step} */
const addPartitions = (topic, partitions) => ({
    title: `Add partitions to ${topic}`,
    content: field('New total', input({ name: 'total', type: 'number', min: partitions + 1, value: partitions + 1, required: true }),
        `It has ${counted(partitions, 'partition')} now.`),
    async plan({ total }) {
        const plan = await ask('GET more-partitions', { topic, total });
        return {
            title: `Go from ${count(plan.before)} to ${counted(Number(total), 'partition')}?`,
            content: [
                notice('warn', h('strong', 'Keys may map to other partitions from now on. '),
                    'Records stay where they are, so the order of a key holds only among its earlier records, and among its later ones. ',
                    'Partitions cannot be removed.'),
                warnings(plan.warnings),
            ],
            verb: 'Add partitions',
            replaces: plan.before,
            async act() {
                await ask('POST more-partitions', { topic, total });
                redraw();
                return `${topic} has ${counted(Number(total), 'partition')}`;
            },
        };
    },
});

/** @param {string} topic */
export function partitionActions(topic) {
    /** @type {(title: string, form: typeof purge) => () => void} */
    const opening = (title, form) => () =>
        confirm({ title, load: async () => form(topic, (await ask('GET topic', { topic })).summary.partitions) });
    return h('div.toolbar',
        permitted(h('button', { onclick: opening(`Add partitions to ${topic}`, addPartitions) }, 'Add partitions…'),
            onTopic('alter', topic)),
        permitted(h('button', { onclick: () => planReassignment(topic) }, 'Reassign…'), onCluster('alter')),
        permitted(h('button.caution', { onclick: opening(`Purge ${topic}`, purge) }, 'Purge…'), onTopic('delete', topic)));
}
