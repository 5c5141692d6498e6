// The list of quotas, and the dialogs that change them.
import { ask } from '../shared/api.js';
import { h, icon } from '../shared/dom.js';
import { capital } from '../shared/format.js';
import { list } from '../shared/list.js';
import { onCluster, permitted } from '../shared/permissions.js';
import { sizeField } from '../shared/quantities.js';
import { confirm, empty, field, input, notice, refreshed, table } from '../shared/widgets.js';
import { accessHeading } from './rules.js';

/** @typedef {{ user: string | null, clientId: string | null, ip: string | null }} Entity An empty name stands for the default. */
/** @typedef {{ entity: Entity, limits: Record<string, { value: number, text: string }> }} Quota */
/** @typedef {{ key: string, before: string | null, after: string | null }} Change */
/** @typedef {() => Promise<unknown>} Changed */

/** @type {[key: keyof Entity, title: string][]} */
const parts = [['user', 'user'], ['clientId', 'client id'], ['ip', 'IP address']];

/** @type {Record<string, [title: string, example: string]>} */
const keys = {
    producer_byte_rate: ['Produce rate', '10MiB/s'], consumer_byte_rate: ['Consume rate', '10MiB/s'],
    request_percentage: ['Request time in %', '50'], connection_creation_rate: ['Connections a second', '20'],
    max_connections: ['Open connections', '100'],
};

/** @param {string} key */
const isByteRate = key => key.endsWith('_byte_rate');

/** @param {HTMLElement} button */
const changingQuotas = button => permitted(button, onCluster('alterConfigs'));

/** @param {string} key Kafka's tools can store one more. */
const titleOf = key => (key in keys ? keys[key][0] : key);

/** @param {Entity} entity */
const entityText = entity => parts.filter(([key]) => entity[key] !== null)
    .map(([key, title]) => (entity[key] ? `${title} ${entity[key]}` : `each ${title}`)).join(' with ');

/** @type {import('../shared/list.js').Column<Change>[]} */
const changeColumns = [['Limit', one => titleOf(one.key)], ['Now', one => one.before || 'none'], ['Then', one => one.after || 'none']];

/** @type {(entity: Entity, limits: Record<string, string>, changed: Changed) => Promise<import('../shared/widgets.js').Step>} */
async function planStep(entity, limits, changed) {
    const body = { ...entity, limits };

    /** @type {{ changes: Change[], now: unknown, warning: string | null }} */
    const { changes, now, warning } = await ask('POST quota-plan', {}, { body });
    if (!changes.length) throw new Error('No limit would change.');
    const onlyRemoves = changes.every(one => !one.after);
    return {
        title: `${onlyRemoves ? 'Remove' : 'Set'} limits of ${entityText(entity)}?`,
        content: [table('The plan', changeColumns, changes), warning && notice('warn', capital(warning)),
            h('p', 'Each node enforces a quota separately. The most specific quota wins.')],
        verb: onlyRemoves ? 'Remove limits' : 'Set limits',
        isDangerous: onlyRemoves,
        replaces: now,
        async act() {
            await ask('POST quota', {}, { body });
            await changed();
            return `Changed the quota of ${entityText(entity)}`;
        },
    };
}

/** @param {Record<string, string>} values */
function entityOf(values) {
    const [user, clientId, ip] = parts.map(([key]) => values[key].trim()).map(name => (name === '*' ? '' : name || null));
    if (user === null && clientId === null && ip === null) throw new Error('Name a user, a client id or an IP address.');
    return { user, clientId, ip };
}

/** @type {(old: Quota | null, changed: Changed) => void} */
function edit(old, changed) {
    /** @param {string} key */
    function shown(key) {
        if (!old || !old.limits[key]) return '';
        return isByteRate(key) ? `${Math.round(old.limits[key].value)}` : old.limits[key].text;
    }

    /** @type {(entry: [string, [string, string]]) => unknown} */
    function limitField([name, [title, example]]) {
        const options = { name, value: shown(name), placeholder: 'no limit' };
        return isByteRate(name) ? sizeField(title, { ...options, isRate: true, hint: name })
            : field(title, input(options), `${name}, as in ${example}`);
    }
    confirm({
        title: old ? `Change the quota of ${entityText(old.entity)}` : 'New quota',
        content: [
            !old && [h('div.triple', parts.map(([name, title]) => field(capital(title), input({ name })))),
                h('small', 'A user, a client id or both; or an IP address, for connections only. ',
                    '* is the default for each one without a quota.')],
            h('div.pair', Object.entries(keys).map(limitField)),
        ],
        plan(values) {
            // A shown limit is rounded, so only edited ones are sent.
            const edited = Object.keys(keys).map(key => [key, values[key].trim()]).filter(([key, text]) => text !== shown(key));
            return planStep(old ? old.entity : entityOf(values), Object.fromEntries(edited), changed);
        },
    });
}

/**
 * @param {Changed} changed
 * @returns {import('../shared/list.js').Column<Quota>[]}
 */
export function quotaColumns(changed) {
    /** @param {Quota} quota */
    function actions(quota) {
        const name = entityText(quota.entity);
        const load = () => planStep(quota.entity, Object.fromEntries(Object.keys(quota.limits).map(key => [key, ''])), changed);
        const remove = () => confirm({ title: 'Delete a quota', load });
        return h('div.actions',
            changingQuotas(h('button.small', { 'aria-label': `Change ${name}`, onclick: () => edit(quota, changed) }, 'Change…')),
            changingQuotas(h('button.small.caution', { 'aria-label': `Delete ${name}`, onclick: remove }, 'Delete…')));
    }
    return [
        ['Applies to', quota => capital(entityText(quota.entity)), 'name', quota => entityText(quota.entity)],
        ['Limits', quota => Object.keys(quota.limits).sort().map(key =>
            h('p', h('span.faint', titleOf(key)), ' ', quota.limits[key].text))],
        ['Action', actions, 'number'],
    ];
}

/** @param {import('./rules.js').Context} context */
export function quotasView({ signal }) {
    const reload = () => view.reload();
    const none = () => empty('No quotas', 'A quota limits the bytes, request time or connections of a user, a client id or an IP address.');
    const quotas = list({ noun: 'quota', columns: quotaColumns(reload), text: quota => entityText(quota.entity), none });
    const view = refreshed(signal, () => ask('GET quotas', {}, { signal }), quotas.of);
    const add = changingQuotas(h('button.primary', { onclick: () => edit(null, reload) }, icon('plus'), 'New quota'));
    return [accessHeading('quotas', add), view];
}
