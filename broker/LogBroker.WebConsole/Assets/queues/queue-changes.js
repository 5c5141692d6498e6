// The dialogs that change a queue's settings or topics, and that delete it.
import { ask, go } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { onGroup, permitted } from '../shared/permissions.js';
import { settingField, settingInWords } from '../shared/quantities.js';
import { check, confirm, field, input, table, warnings } from '../shared/widgets.js';
import { deadLetterKey, topicNames } from './new-queue.js';

/** @typedef {{ key: string, value: string, isDefault: boolean }} Setting */
/** @typedef {{ topics: string[], settings: Setting[] }} Definition */
/** @typedef {{ set?: Record<string, string>, unset?: string[], addTopics?: string[], removeTopics?: string[] }} Update */
/** @typedef {[what: string, before: string, after: string]} Change */
/** @typedef {() => Promise<unknown>} Changed */

/** @type {Record<string, string>} A key that is missing here has no button; the broker chooses queue.id. */
const explanations = {
    'share.delivery.count.limit': 'The attempts before a job is dead, or -1 for no limit.',
    'share.record.lock.duration.ms': 'How long the jobs of an unreachable worker wait.',
    'share.partition.max.record.locks': 'The jobs of one partition that all workers together may hold.',
    'share.auto.offset.reset': 'Where an added topic starts: earliest, latest, or a duration such as by_duration:PT1H.',
    'share.isolation.level': 'read_committed, or read_uncommitted to deliver the records of open and aborted transactions.',
    'share.renew.acknowledge.enable': 'Whether Kafka\'s clients may renew a lock: true or false.',
    'share.session.timeout.ms': 'How long a Kafka client stays a member without a heartbeat.',
    'share.heartbeat.interval.ms': 'How often Kafka\'s clients send a heartbeat.',
    [deadLetterKey]: 'The topic of the jobs that have failed or expired.',
    'errors.deadletterqueue.copy.record.enable': 'true: a dead letter has its record. false: it only says where that is.',
    'queue.order': 'One job at a time for each key or partition, or none. Fixed while the queue has topics.',
    'queue.schedule': 'Whether the header deliver-at is obeyed: true or false. Fixed while the queue has topics.',
    'queue.expiry': 'Whether the header expires-at is obeyed: true or false.',
    'queue.ttl.ms': 'How long after it is due a job expires.',
    'queue.filter': 'Only the records that match this query are delivered.',
    'queue.backoff.ms': 'The wait before the second attempt. It then doubles.',
    'queue.backoff.max.ms': 'The longest wait before an attempt.',
};

/** @type {import('../shared/list.js').Column<Change>[]} */
const changeColumns = [['Setting', one => h('code', one[0]), 'name'], ['Now', one => one[1], 'name'], ['Then', one => one[2], 'name']];

/** @type {(before: Definition, after: Definition) => Change[]} */
function changesOf(before, after) {
    /** @type {(queue: Definition) => Record<string, string>} */
    const inWords = queue => ({
        topics: queue.topics.join(', ') || 'none',
        ...Object.fromEntries(queue.settings.map(({ key, value }) => [key, settingInWords(key, value)])),
    });
    const [now, then] = [inWords(before), inWords(after)];
    return Object.keys(then).filter(key => now[key] !== then[key]).map(key => [key, now[key], then[key]]);
}

/** @type {(queue: string, body: Update, changed: Changed) => Promise<import('../shared/widgets.js').Step>} */
async function planStep(queue, body, changed) {
    /** @type {{ update: Update, before: Definition, after: Definition, warnings: string[] }} */
    const plan = await ask('POST queue-change-plan', { queue }, { body });
    const changes = changesOf(plan.before, plan.after);
    if (!changes.length) throw new Error('Nothing would change.');
    const isDangerous = plan.warnings.length > 0;
    return {
        title: `Change the queue ${queue}?`,
        content: [table('The plan', changeColumns, changes), warnings(plan.warnings)],
        verb: isDangerous ? 'Change anyway' : 'Change',
        isDangerous,
        replaces: plan.before,
        async act() {
            await ask('POST queue-change', { queue }, { body: plan.update });
            await changed();
            return `Changed the queue ${queue}`;
        },
    };
}

/** @type {(queue: string, setting: Setting, changed: Changed) => HTMLElement | null} */
export function settingButton(queue, { key, value }, changed) {
    if (!explanations[key]) return null;

    /** @type {(values: Record<string, string>) => Update} */
    function updateOf(values) {
        if ('drops' in values) return { set: { [key]: '' } };
        return values.value.trim() ? { set: { [key]: values.value.trim() } } : { unset: [key] };
    }
    const hint = `Now: ${settingInWords(key, value)}. Empty: the value that a new queue has.`;
    const onclick = () => confirm({
        title: `Change ${key} of ${queue}`,
        content: [
            h('p', explanations[key]),
            settingField('New value', key, { name: 'value', value, hint }),
            key === deadLetterKey && check('No dead-letter topic: drop dead jobs', { name: 'drops' }),
        ],
        plan: (/** @type {Record<string, string>} */ values) => planStep(queue, updateOf(values), changed),
    });
    return permitted(h('button.small', { 'aria-label': `Change ${key}`, onclick }, 'Change'), onGroup('alterConfigs', queue));
}

/** @type {(queue: string, changed: Changed) => HTMLElement} */
export function topicsButton(queue, changed) {
    const title = `Change the topics of ${queue}`;
    async function load() {
        /** @type {{ definition: Definition }} */
        const { definition: { topics } } = await ask('GET queue', { queue });
        return {
            title,
            content: [
                topics.length > 0 && h('fieldset', h('legend', 'Keep reading'),
                    topics.map(topic => h('div', check(topic, { name: `keep ${topic}`, checked: true })))),
                field('Add topics', input({ name: 'added' }), 'Separated by commas.'),
            ],
            plan: (/** @type {Record<string, string>} */ values) => planStep(queue,
                { addTopics: topicNames(values.added), removeTopics: topics.filter(topic => !(`keep ${topic}` in values)) }, changed),
        };
    }
    return permitted(h('button', { onclick: () => confirm({ title, load }) }, 'Change topics…'), onGroup('read', queue));
}

/** @param {string} queue */
export function deleteButton(queue) {
    async function load() {
        /** @type {{ contents: string, queue: Definition }} */
        const plan = await ask('GET queue-deletion', { queue });
        return {
            title: `Delete ${queue}?`,
            content: [
                h('p', `This deletes ${plan.contents}. It cannot be undone.`),
                h('p', 'Its topics and dead letters stay. ',
                    'But nothing remembers which jobs are finished, and a worker that still runs may create the queue again.'),
                field('Type the name of the queue', input({ name: 'name', required: true })),
            ],
            verb: 'Delete',
            isDangerous: true,
            replaces: plan.queue,
            /** @param {Record<string, string>} values */
            async act(values) {
                if (values.name.trim() !== queue.trim()) throw new Error(`That is not the name. Type ${queue} to delete it.`);
                await ask('DELETE queue', { queue });
                go('/console/queues');
                return `Deleted ${queue}`;
            },
        };
    }
    const onclick = () => confirm({ title: `Delete ${queue}`, load });
    return permitted(h('button.caution', { onclick }, 'Delete queue…'), onGroup('delete', queue));
}
