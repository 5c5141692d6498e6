// The dialogs that change a topic's settings, or delete it.
import { ask, go } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { count, counted, size, span } from '../shared/format.js';
import { confirm, field, input, notice } from '../shared/widgets.js';

/** @typedef {import('../shared/widgets.js').Step} Step */
/** @typedef {{ key: string, value: string | null, isConfirmed?: boolean }} Change */
/**
 * @typedef {{
 *     records: number, expired: number, retentionMs: number, excessBytes: number, archived: number, compacts: boolean, offline: number
 * }} Loss
 */

/**
 * @param {string} topic
 * @param {Change} change
 * @param {Loss} loss
 * @param {Step['act']} act
 * @returns {Step}
 */
function lossPlan(topic, { key, value }, loss, act) {
    return {
        title: `Delete records of ${topic}?`,
        content: [
            h('p', `Setting ${key} to ${value ?? 'its default'} deletes records. This cannot be undone.`),
            loss.expired > 0 && notice('warn', `Up to ${count(loss.expired)} of ${counted(loss.records, 'record')} will be deleted: `
                + `those that were written more than ${span(loss.retentionMs)} ago.`),
            loss.excessBytes > 0 && notice('warn', `Up to ${size(loss.excessBytes)} of the oldest records will be deleted.`),
            loss.archived > 0 && notice('warn', `The archive will be deleted, with ${counted(loss.archived, 'record')} that no node has.`),
            loss.compacts && notice('warn',
                `Of ${counted(loss.records, 'record')}, compaction keeps only the newest of each key, and removes tombstones.`),
            loss.offline > 0 && notice('warn', `The records of ${counted(loss.offline, 'offline partition')} could not be counted.`),
        ],
        verb: 'Change and delete',
        isDangerous: true,
        act,
    };
}

/**
 * @param {string} topic
 * @param {{ key: string, value: string, documentation: string }} setting
 * @param {() => Promise<unknown>} changed
 */
export function changeSetting(topic, { key, value, documentation }, changed) {
    /**
     * @param {Change} body
     * @returns {Promise<Step | string>}
     */
    async function set(body) {
        const { loss } = await ask('POST topic-setting', { topic }, { body });
        if (loss) return lossPlan(topic, body, loss, () => set({ ...body, isConfirmed: true }));
        await changed();
        return `Changed ${key}`;
    }
    const unit = key.endsWith('.ms') ? 'Milliseconds, or with a unit: 12h, 7d. ' : '';
    confirm({
        title: `Change ${key} of ${topic}?`,
        content: [
            h('p', documentation),
            field('New value', input({ name: 'value', value }), `${unit}Now ${value}. Empty: back to the default.`),
        ],
        verb: 'Change',
        act: values => set({ key, value: values.value.trim() || null }),
    });
}

/** @param {{ summary: { name: string, partitions: number, bytes: number, archivedBytes: number }, topicId: string }} topic */
export function deleteTopic({ summary: { name, partitions, bytes, archivedBytes }, topicId }) {
    confirm({
        title: `Delete ${name}?`,
        content: [
            h('p', `This deletes ${counted(partitions, 'partition')} with ${size(bytes)} of records. It cannot be undone.`),
            archivedBytes > 0 && notice('warn', `Its ${size(archivedBytes)} in the archive are deleted too.`),
            field('Type the name of the topic', input({ name: 'name', required: true })),
        ],
        verb: 'Delete',
        isDangerous: true,
        async act(values) {
            if (values.name.trim() !== name) throw new Error(`That is not the name. Type ${name} to delete it.`);
            await ask('DELETE topic', { topic: name, id: topicId });
            go('/console/topics');
            return `Deleted ${name}`;
        },
    });
}
