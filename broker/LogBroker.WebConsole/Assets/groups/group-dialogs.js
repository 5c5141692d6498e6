// The dialogs that reset a group's offsets, or delete it.
import { ask, go } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { count, counted } from '../shared/format.js';
import { confirm, field, input, notice, select, table } from '../shared/widgets.js';

/** @typedef {{ topic: string, partition: number }} Partition */
/** @typedef {Partition & { before: number, after: number }} Change */

/** @param {Partition} one */
const nameOf = ({ topic, partition }) => `${topic}/${partition}`;

/** @param {Change} change */
function effectOf({ before, after }) {
    if (before < 0) return 'begins here';
    if (after === before) return 'stays';
    return after < before ? `reads ${count(before - after)} again` : `skips ${count(after - before)}`;
}

/**
 * @param {string} group
 * @param {Change[]} plan
 * @param {() => Promise<unknown>} changed
 */
function showPlan(group, plan, changed) {
    confirm({
        title: `Reset ${group} like this?`,
        content: table('The plan', [
            ['Partition', nameOf, 'name'],
            ['Now', (/** @type {Change} */ one) => count(one.before), 'number'],
            ['Then', (/** @type {Change} */ one) => count(one.after), 'number'],
            ['Effect', effectOf],
        ], plan),
        verb: 'Reset offsets',
        isDangerous: true,
        async act() {
            await ask('POST reset', { group }, { body: plan });
            await changed();
            return `Reset ${counted(plan.length, 'partition')}`;
        },
    });
}

/**
 * @param {{ group: string, members: unknown[], partitions: Partition[] }} description
 * @param {() => Promise<unknown>} changed
 */
export function resetOffsets({ group, members, partitions }, changed) {
    const topics = [...new Set(partitions.map(one => one.topic))];
    confirm({
        title: `Reset the offsets of ${group}`,
        content: [
            members.length > 0 && notice('warn', `The group has ${counted(members.length, 'member')}. Only an empty group can be reset.`),
            field('To', input({ name: 'to', value: 'start', required: true }),
                'start, end, an offset, -100 before the end, 2026-02-14 08:30 in UTC, or @-1h for an hour ago'),
            field('In', select({ name: 'topic' }, [['', 'All its topics'], ...topics.map(topic => [topic, topic])])),
        ],
        verb: 'Show the plan',
        isDangerous: false,
        async act(/** @type {Record<string, string>} */ { to, topic }) {
            const plan = await ask('GET reset', { group, to, topic });
            if (!plan.length) throw new Error('The group has committed nothing. Choose a topic.');
            setTimeout(showPlan, 0, group, plan, changed);
        },
    });
}

/** @param {string} group */
export function deleteGroup(group) {
    confirm({
        title: `Delete ${group}?`,
        content: h('p', 'This deletes its committed offsets. The records stay.'),
        verb: 'Delete',
        isDangerous: true,
        async act() {
            await ask('DELETE group', { group });
            go('/console/groups');
            return `Deleted ${group}`;
        },
    });
}
