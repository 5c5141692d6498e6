// The limits and the use of each prefix, and the dialogs that change them.
import { ask } from '../shared/api.js';
import { h, icon } from '../shared/dom.js';
import { capital, count, counted, size } from '../shared/format.js';
import { list } from '../shared/list.js';
import { onCluster, permitted } from '../shared/permissions.js';
import { settingInWords, sizeField } from '../shared/quantities.js';
import { badge, check, confirm, empty, field, heading, input, meter, refreshed, table, warnings } from '../shared/widgets.js';
import { settingsTabs } from './settings-tabs.js';

/**
 * @typedef {object} Limits
 * @property {string} prefix
 * @property {number | null} partitionsMax
 * @property {number | string | null} bytesMax A new value is text, which keeps all its digits.
 * @property {number | null} replicasMin
 * @property {boolean} allowsMemoryDurability
 */
/** @typedef {{ limits: Limits, topics: number, partitions: number, bytes: number, fewestReplicas: number, memoryTopics: number }} Usage */
/** @typedef {{ usage: Usage, exceeded: string[] }} Row */
/** @typedef {() => Promise<unknown>} Changed */

/** @type {(prefix: string) => Limits} */
const noLimits = prefix => ({ prefix, partitionsMax: null, bytesMax: null, replicasMin: null, allowsMemoryDurability: true });

/** @param {HTMLElement} button */
const changingLimits = button => permitted(button, onCluster('alterConfigs'));

/** @type {(limits: Limits) => Record<string, string>} */
const inWords = ({ partitionsMax, bytesMax, replicasMin, allowsMemoryDurability }) => ({
    'Partitions at most': partitionsMax === null ? 'no limit' : count(partitionsMax),
    'Size at most': bytesMax === null ? 'no limit' : settingInWords('limit.bytes', `${bytesMax}`),
    'Replicas at least': replicasMin === null ? 'no limit' : count(replicasMin),
    'Topics in memory': allowsMemoryDurability ? 'allowed' : 'refused',
});

/** @type {(before: Limits, after: Limits) => string[]} */
function loweredSafety(before, after) {
    const lowered = [];
    const replicas = after.replicasMin ?? 1;
    if (replicas < (before.replicasMin ?? 1)) lowered.push(`Topics may then have ${counted(replicas, 'replica')}`);
    if (after.allowsMemoryDurability && !before.allowsMemoryDurability) lowered.push('Topics may then have durability=memory');
    return lowered;
}

/** @type {(body: Limits, changed: Changed) => Promise<import('../shared/widgets.js').Step>} */
async function planStep(body, changed) {
    /** @type {{ before: Limits, usage: Usage | null, warning: string | null }} */
    const { before, usage, warning } = await ask('POST limit-plan', {}, { body });
    const [now, then] = [inWords(before), inWords(body)];
    const titles = Object.keys(then).filter(title => now[title] !== then[title]);
    if (!titles.length) throw new Error('No limit would change.');
    const removes = JSON.stringify(body) === JSON.stringify(noLimits(body.prefix));
    const sentences = [...warning ? [capital(warning)] : [], ...loweredSafety(before, body)];

    /** @type {import('../shared/list.js').Column<string>[]} */
    const columns = [['Limit', title => title], ['Now', title => now[title]], ['Then', title => then[title]]];
    return {
        title: `${removes ? 'Remove' : 'Set'} the limits of the prefix "${body.prefix}"?`,
        content: [
            table('The plan', columns, titles),
            usage && h('p', `It has ${counted(usage.topics, 'topic')} with ${counted(usage.partitions, 'partition')} `,
                `and ${size(usage.bytes)}. Existing topics and records stay.`),
            warnings(sentences),
            !removes && h('small', 'Once a limit is set, no node can be downgraded to 0.6.0.'),
        ],
        verb: removes ? 'Remove limits' : 'Set limits',
        isDangerous: removes || sentences.length > 0,
        replaces: before,
        async act() {
            await ask('POST limit', {}, { body });
            await changed();
            return `${removes ? 'Removed' : 'Changed'} the limits of ${body.prefix}`;
        },
    };
}

/** @type {(old: Limits | null, changed: Changed) => void} */
function edit(old, changed) {
    const shown = old ?? noLimits('');

    /** @type {(name: string, value: number | null, min: number) => HTMLElement} */
    const countInput = (name, value, min) => input({ name, value, type: 'number', min, max: 2 ** 31 - 1, placeholder: 'no limit' });
    confirm({
        title: old ? `Change the limits of the prefix ${old.prefix}` : 'New limits',
        content: [
            !old && field('Prefix', input({ name: 'prefix', required: true }), 'The beginning of the topics\' names, or * for all topics.'),
            h('div.pair',
                field('Partitions at most', countInput('partitions', shown.partitionsMax, 0)),
                field('Replicas at least', countInput('replicas', shown.replicasMin, 1))),
            sizeField('Size at most', {
                name: 'bytes', value: shown.bytesMax, placeholder: 'no limit',
                hint: 'Each partition counts once. Above it, producers are refused.',
            }),
            check('Allow topics with durability=memory', { name: 'memory', checked: shown.allowsMemoryDurability }),
        ],
        plan: (/** @type {Record<string, string>} */ values) => planStep({
            prefix: old ? old.prefix : values.prefix.trim(),
            partitionsMax: values.partitions ? Number(values.partitions) : null,
            bytesMax: values.bytes || null,
            replicasMin: values.replicas ? Number(values.replicas) : null,
            allowsMemoryDurability: 'memory' in values,
        }, changed),
    });
}

/** @type {(label: string, used: number, max: number | null, text: (amount: number) => string) => unknown} */
function gauge(label, used, max, text) {
    if (max === null) return text(used);
    return [text(used), h('small', ` of ${text(max)}`), h('small', meter(label, used, max, used > 0.9 * max ? 'warn' : 'note'))];
}

/** @param {Row} row */
function stateOf({ exceeded }) {
    if (exceeded.includes('bytes')) return badge('bad', 'Refuses producers');
    return exceeded.length ? badge('warn', `Breaks ${exceeded.join(', ')}`) : badge('good', 'Within its limits');
}

/** @param {Row} row */
const rulesOf = ({ usage: { limits } }) => [
    limits.replicasMin !== null && h('small', `At least ${counted(limits.replicasMin, 'replica')}`),
    !limits.allowsMemoryDurability && h('small', 'No topics in memory'),
];

/** @param {{ signal: AbortSignal }} context */
export function limitsView({ signal }) {
    const reload = () => view.reload();

    /** @param {Row} row */
    function actions({ usage: { limits } }) {
        const { prefix } = limits;
        const remove = () => confirm({ title: 'Remove limits', load: () => planStep(noLimits(prefix), reload) });
        return h('div.actions',
            changingLimits(h('button.small', { 'aria-label': `Change ${prefix}`, onclick: () => edit(limits, reload) }, 'Change…')),
            changingLimits(h('button.small.caution', { 'aria-label': `Remove ${prefix}`, onclick: remove }, 'Remove…')));
    }

    /** @type {import('../shared/list.js').Column<Row>[]} */
    const columns = [
        ['Prefix', row => [h('code.strong', row.usage.limits.prefix), h('small', stateOf(row)), rulesOf(row)], 'name',
            row => row.usage.limits.prefix],
        ['Topics', ({ usage }) => count(usage.topics), 'number.wide', ({ usage }) => usage.topics],
        ['Partitions', ({ usage: { limits, partitions } }) =>
            gauge(`Partitions of ${limits.prefix}`, partitions, limits.partitionsMax, count),
        'number', ({ usage }) => usage.partitions],
        ['Size', ({ usage: { limits, bytes } }) =>
            gauge(`Size of ${limits.prefix}`, bytes, limits.bytesMax === null ? null : Number(limits.bytesMax), size),
        'number', ({ usage }) => usage.bytes],
        ['Action', actions, 'number'],
    ];
    const none = () => empty('No limits', 'A limit bounds the partitions, bytes and settings of all topics whose names begin alike.');
    const prefixes = list({ noun: 'prefix', plural: 'prefixes', columns, text: row => row.usage.limits.prefix, none });
    const view = refreshed(signal, () => ask('GET limits', {}, { signal }), prefixes.of);
    const add = changingLimits(h('button.primary', { onclick: () => edit(null, reload) }, icon('plus'), 'New limits'));
    return [heading('Limits of prefixes', { actions: add }), settingsTabs('limits'), view];
}
