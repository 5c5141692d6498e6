// The dialogs that change a topic's settings, or delete it.
import { ask, go } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { settingField, settingInWords } from '../shared/quantities.js';
import { confirm, field, input, warnings } from '../shared/widgets.js';

/** @typedef {import('../shared/widgets.js').Step} Step */
/** @typedef {{ deletions: string[], warnings: string[], isHarmless: boolean }} Effects What a change of settings does to records. */

/**
 * The parts of a plan that show the effects of a change of settings. A harmless change is made without showing its plan.
 * @type {(change: unknown, effects: Effects) => Pick<Step, 'content' | 'verb' | 'isDangerous' | 'isHarmless'>}
 */
export function effectsPlan(change, effects) {
    const deletes = effects.deletions.length > 0;
    return {
        content: [
            change,
            warnings(effects.deletions.map(text => `Deletes ${text}`), 'bad'),
            warnings(effects.warnings),
            h('p', deletes ? 'A deletion cannot be undone.' : 'Nothing is due for deletion now.'),
        ],
        verb: deletes ? 'Change and delete' : 'Change anyway',
        isDangerous: !effects.isHarmless,
        isHarmless: effects.isHarmless,
    };
}

/**
 * @param {string} topic
 * @param {{ key: string, value: string, documentation: string }} setting
 * @param {() => Promise<unknown>} changed
 */
export function changeSetting(topic, { key, value, documentation }, changed) {
    /** @param {Record<string, string>} values */
    async function plan(values) {
        const body = { key, value: values.value.trim() || null };
        const { topicId, before, after, effects } = await ask('POST topic-setting-plan', { topic }, { body });
        const inWords = (/** @type {string | null} */ text) => (typeof text === 'string' ? settingInWords(key, text) : 'its default');
        return {
            title: `Change ${key} of ${topic}?`,
            ...effectsPlan(h('p', 'From ', h('strong', inWords(before[key])), ' to ', h('strong', inWords(after)), '.'), effects),
            replaces: [topicId, before],
            async act() {
                await ask('POST topic-setting', { topic }, { body });
                await changed();
                return `Changed ${key} to ${inWords(after)}`;
            },
        };
    }
    const hint = `Now: ${settingInWords(key, value)}. Empty: back to the default.`;
    confirm({
        title: `Change ${key} of ${topic}`,
        content: [h('p', documentation), settingField('New value', key, { name: 'value', value, hint })],
        verb: 'Change',
        plan,
    });
}

/** @param {{ summary: { name: string } }} topic */
export function deleteTopic({ summary: { name } }) {
    async function load() {
        const plan = await ask('GET topic-deletion', { topic: name });
        return {
            title: `Delete ${name}?`,
            content: [
                h('p', `This deletes ${plan.contents}. It cannot be undone.`),
                warnings(plan.warnings),
                field('Type the name of the topic', input({ name: 'name', required: true })),
            ],
            verb: 'Delete',
            isDangerous: true,
            replaces: plan.topicId,
            /** @param {Record<string, string>} values */
            async act(values) {
                if (values.name.trim() !== name) throw new Error(`That is not the name. Type ${name} to delete it.`);
                await ask('DELETE topic', { topic: name, id: plan.topicId });
                go('/console/topics');
                return `Deleted ${name}`;
            },
        };
    }
    confirm({ title: `Delete ${name}`, load });
}
