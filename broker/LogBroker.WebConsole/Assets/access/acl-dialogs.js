// The dialogs that add, change and delete ACLs.
import { ask } from '../shared/api.js';
import { fill, h } from '../shared/dom.js';
import { capital, counted } from '../shared/format.js';
import { check, confirm, field, input, notice, select, table } from '../shared/widgets.js';
import { changingAccess, resources, sentenceOf, userOf } from './rules.js';

/** @typedef {import('./rules.js').Rule} Rule */
/** @typedef {import('../shared/widgets.js').Step} Step */
/** @typedef {() => Promise<unknown>} Changed */
/** @typedef {{ resource: string, operations: string[], producer: string[], consumer: string[] }} Choices */

/** @type {(add: Rule[], remove: Rule[], warning: string | null, changed: Changed) => Step} */
function planStep(add, remove, warning, changed) {
    const kept = new Set(add.map(sentenceOf));
    const lines = [...[...kept].map(text => ['Add', text]), ...remove.map(sentenceOf).filter(t => !kept.has(t)).map(t => ['Delete', t])];
    const cell = (/** @type {number} */ i) => (/** @type {string[]} */ line) => line[i];
    const verb = !add.length ? 'Delete' : remove.length ? 'Change' : 'Add';
    const acls = counted(remove.length || add.length, 'ACL');
    return {
        title: `${verb} ${acls}?`,
        content: [
            table('The plan', [['Change', cell(0)], ['ACL', cell(1), 'name']], lines), warning && notice('warn', capital(warning)),
            h('p', 'It applies to open connections within a second.'),
        ],
        verb,
        isDangerous: !add.length,
        async act() {
            const { deleted } = await ask('POST acls', {}, { body: { add, delete: remove } });
            await changed();
            if (!add.length && !deleted) throw new Error('Nothing was deleted, because this ACL no longer exists.');
            return `${verb.replace(/e?$/, 'ed')} ${acls}`;
        },
    };
}

/** @type {(values: Record<string, string>, operations: string[]) => Rule[]} */
function rulesOf({ user, permission, resource, name = '', pattern = 'literal', host, group = '' }, operations) {
    if (!operations.length) throw new Error('No operation is chosen. Tick at least one.');
    const shared = { principal: user.trim(), permission, host: host.trim() || '*' };
    const rules = operations.map(operation => ({ ...shared, operation, resource, name, pattern }));
    return group ? [...rules, { ...shared, operation: 'read', resource: 'group', name: group, pattern: 'literal' }] : rules;
}

/** @type {(choices: Choices[], user: string, old: Rule | null, changed: Changed) => Step} */
function form(choices, user, old, changed) {
    const given = old || { permission: 'allow', resource: 'topic', name: '', pattern: 'literal', host: '*', operation: '' };
    const resource = select({ name: 'resource', value: given.resource, onchange: () => showOperations([]) },
        Object.entries(resources).map(([id, title]) => [id, capital(title)]));
    const name = input({ name: 'name', value: given.resource === 'cluster' ? '' : given.name, required: true, placeholder: '* for all' });
    const pattern = select({ name: 'pattern', value: given.pattern }, [['literal', 'The whole name'], ['prefixed', 'A prefix']]);
    const group = input({ name: 'group', placeholder: 'none' });
    const [operations, groupField] = [h('fieldset'), field('Consumer group', group, 'A consumer also needs Read on its group.')];

    /** @param {string[]} ticked */
    function showOperations(ticked) {
        const [{ operations: all, producer, consumer }] = choices.filter(one => one.resource === resource.value);

        /** @type {(title: string, needed: string[]) => unknown} */
        const role = (title, needed) =>
            needed.length > 0 && h('button.small', { type: 'button', onclick: () => tick(needed) }, title);
        fill(operations, h('legend', 'Operations'),
            h('div.operations', all.map(value => check(capital(value), { value, checked: ticked.includes(value) }))),
            h('div.toolbar', role('For a producer', producer), role('For a consumer', consumer)));
        name.disabled = pattern.disabled = resource.value === 'cluster';
        groupField.hidden = group.disabled = resource.value !== 'topic' || old !== null;
    }

    /** @param {string[]} needed */
    function tick(needed) {
        for (const box of operations.querySelectorAll('input')) box.checked = box.checked || needed.includes(box.value);
    }
    showOperations([given.operation]);
    return {
        title: old ? 'Change an ACL' : 'New ACL',
        content: [
            h('div.pair', field('User', input({ name: 'user', value: user, required: true, placeholder: '* or Group:NAME' })),
                field('Permission', select({ name: 'permission', value: given.permission }, [['allow', 'Allow'], ['deny', 'Deny']]))),
            h('div.pair', field('Resource', resource), field('Match', pattern)),
            field('Name', name), operations,
            h('div.pair', field('Host', input({ name: 'host', value: given.host === '*' ? '' : given.host, placeholder: 'any' }),
                'An IP address. The ACL applies only to clients at that address, and to browsers that sign in from it.'), groupField),
        ],
        async plan(values) {
            const add = rulesOf(values, [...operations.querySelectorAll(':checked')].map(box => box.value));
            const planned = await ask('POST acl-plan', {}, { body: { add, delete: [] } });
            return planStep(planned.add, old ? [old] : [], planned.warning, changed);
        },
    };
}

/** @type {(user: string, changed: Changed) => void} */
export const addAcl = (user, changed) =>
    confirm({ title: 'New ACL', load: async () => form(await ask('GET acl-choices'), user, null, changed) });

/** @type {(rule: Rule, changed: Changed) => unknown} */
export function aclActions(rule, changed) {
    const load = async () => form(await ask('GET acl-choices'), userOf(rule), rule, changed);
    const change = () => confirm({ title: 'Change an ACL', load });
    const remove = () => confirm(planStep([], [rule], null, changed));
    return h('div.actions',
        changingAccess(h('button.small', { 'aria-label': `Change ${sentenceOf(rule)}`, onclick: change }, 'Change…')),
        changingAccess(h('button.small.caution', { 'aria-label': `Delete ${sentenceOf(rule)}`, onclick: remove }, 'Delete…')));
}
