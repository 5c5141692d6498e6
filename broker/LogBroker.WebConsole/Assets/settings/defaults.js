// The cluster's defaults, and the dialog that changes one.
import { ask } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { count, counted } from '../shared/format.js';
import { list } from '../shared/list.js';
import { onCluster, permitted } from '../shared/permissions.js';
import { settingField, settingInWords } from '../shared/quantities.js';
import { confirm, heading, refreshed } from '../shared/widgets.js';
import { effectsPlan } from '../topics/topic-dialogs.js';
import { settingColumns, settingText } from './settings.js';
import { settingsTabs } from './settings-tabs.js';

/** @typedef {{ key: string, value: string, origin: string, documentation: string }} Default */
/** @typedef {import('../shared/list.js').Column<Default>} DefaultColumn */
/**
 * @typedef {object} Plan
 * @property {{ before: Default, after: Default }[]} changes
 * @property {string[]} topics The first of those that it changes.
 * @property {number} topicsTotal
 * @property {import('../topics/topic-dialogs.js').Effects} effects
 */

/** @param {Plan} plan */
function affected({ topics, topicsTotal }) {
    if (!topicsTotal) return 'No existing topic changes.';
    const more = topicsTotal > topics.length ? ` and ${count(topicsTotal - topics.length)} more` : '';
    return `It applies at once to ${counted(topicsTotal, 'topic')}${topics.length ? `: ${topics.join(', ')}${more}` : ''}.`;
}

/** @type {(entry: Default, changed: () => Promise<unknown>) => void} */
function change({ key, value, documentation }, changed) {
    /** @param {Record<string, string>} values */
    async function plan(values) {
        const body = { key, value: values.value.trim() || null };

        /** @type {Plan} */
        const planned = await ask('POST default-plan', {}, { body });
        if (!planned.changes.length) throw new Error('Nothing would change.');
        const [{ before, after }] = planned.changes;
        const shown = (/** @type {Default} */ entry) => [h('strong', settingInWords(key, entry.value)), ` (${entry.origin})`];
        const summary = [
            h('p', 'From ', shown(before), ' to ', shown(after), '. ', affected(planned)),
            body.value && h('small', 'Once a default is set, no node can be downgraded to 0.6.0.'),
        ];
        return {
            title: `Change the default of ${key}?`,
            ...planned.effects.isHarmless ? { content: summary, verb: 'Change' } : effectsPlan(summary, planned.effects),
            replaces: [before, planned.topics, planned.topicsTotal],
            async act() {
                await ask('POST default', {}, { body });
                await changed();
                return `Changed the default of ${key} to ${settingInWords(key, after.value)}`;
            },
        };
    }
    const hint = `Now: ${settingInWords(key, value)}. Empty: back to the nodes' configuration, or to the built-in value.`;
    confirm({
        title: `Change the default of ${key}`,
        content: [h('p', documentation), settingField('New value', key, { name: 'value', value, hint })],
        plan,
    });
}

/** @param {{ signal: AbortSignal }} context */
export function defaultsView({ signal }) {
    /** @type {DefaultColumn} */
    const action = ['Action', entry => permitted(
        h('button.small', { 'aria-label': `Change ${entry.key}`, onclick: () => change(entry, view.reload) }, 'Change'),
        onCluster('alterConfigs')), 'number'];
    const defaults = list({ noun: 'default', columns: [.../** @type {DefaultColumn[]} */ (settingColumns), action], text: settingText });
    const view = refreshed(signal, () => ask('GET defaults', {}, { signal }), defaults.of);
    const below = h('p.facts', 'A default applies to every topic that has no value of its own, and wins over the nodes\' configuration.');
    return [heading('The cluster\'s defaults', { below }), settingsTabs('defaults'), view];
}
