// The dialogs that reset a group's offsets, or delete it.
import { ask, go } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { capital, count, counted } from '../shared/format.js';
import { positionHint, sentPosition } from '../shared/time-zone.js';
import { confirm, field, input, notice, select, table, warnings } from '../shared/widgets.js';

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

/** @type {import('../shared/list.js').Column<Change>[]} */
const planColumns = [
    ['Partition', nameOf, 'name'], ['Now', one => count(one.before), 'number'], ['Then', one => count(one.after), 'number'],
    ['Effect', effectOf],
];

/**
 * @param {string} group
 * @param {{ changes: Change[], notices: string[] }} planned
 * @param {() => Promise<unknown>} [changed]
 * @returns {import('../shared/widgets.js').Step}
 */
export function resetPlan(group, { changes: plan, notices }, changed) {
    return {
        title: `Reset ${group} like this?`,
        content: [
            warnings(notices.map(capital)),
            table('The plan', planColumns, plan),
        ],
        verb: 'Reset offsets',
        isDangerous: true,
        replaces: plan.map(one => [nameOf(one), one.before]),
        async act() {
            await ask('POST reset', { group }, { body: plan });
            if (changed) await changed();
            return `Reset ${counted(plan.length, 'partition')}`;
        },
    };
}

/**
 * @param {{ group: string, members: unknown[], partitions: Partition[] }} description
 * @param {() => Promise<unknown>} changed
 */
export function resetOffsets({ group, members, partitions }, changed) {
    const topics = [...new Set(partitions.map(one => one.topic))];

    // A topic's name has no slash.
    const scopes = topics.flatMap(topic => [[topic, `${topic}, all partitions`],
        ...partitions.filter(one => one.topic === topic).map(one => [nameOf(one), nameOf(one)])]);
    confirm({
        title: `Reset the offsets of ${group}`,
        content: [
            members.length > 0 && notice('warn', `The group has ${counted(members.length, 'member')}. Only an empty group can be reset.`),
            field('To', input({ name: 'to', value: 'start', required: true }), positionHint()),
            field('In', select({ name: 'scope' }, [['', 'All its topics'], ...scopes])),
        ],
        async plan({ to, scope }) {
            const [topic, partition] = scope.split('/');
            const planned = await ask('GET reset', { group, to: sentPosition(to), topic, partition });
            if (!planned.changes.length) throw new Error('The group has committed nothing. Choose a topic.');
            return resetPlan(group, planned, changed);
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
