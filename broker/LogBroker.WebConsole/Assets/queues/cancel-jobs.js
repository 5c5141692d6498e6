// The dialog that cancels jobs of a queue: some of the first ones, those with a key, or one at an offset.
import { ask } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { count, counted, unknown } from '../shared/format.js';
import { onGroup, permitted } from '../shared/permissions.js';
import { check, confirm, field, input, notice, select, table } from '../shared/widgets.js';

/** @typedef {{ text: string } | null} Preview */
/** @typedef {{ topic: string, partition: number, offset: number, record?: { key: Preview, value: Preview }, state?: string }} Job */
/** @typedef {{ jobs: Job[], unfinished: number, unknownPartitions: number, topics: string[] }} Listed */
/** @typedef {import('../shared/list.js').Column<Job>} JobColumn */

const previewCharsMax = 40;

/** @type {Record<string, string>} */
const stateNames = {
    ready: 'Ready', held: 'Held', scheduled: 'Scheduled', backingOff: 'Backing off', blockedByKey: 'Waits for its key',
    deadLettering: 'Dead',
};

/** @type {Record<string, string>} */
const reasons = { held: 'held by a worker', finished: 'finished already', notFound: 'after the end of the partition' };

/** @param {Job} job */
const nameOf = job => `${job.topic}/${job.partition}@${job.offset}`;

/** @param {Preview} shown */
function preview(shown) {
    if (!shown) return unknown;
    const characters = [...shown.text];
    return h('code', characters.length > previewCharsMax ? `${characters.slice(0, previewCharsMax).join('')}…` : shown.text);
}

/** @type {JobColumn} */
const recordColumn = ['Key and value', ({ record }) => record && [preview(record.key), h('small', preview(record.value))], 'name'];

/** @type {JobColumn[]} */
const choiceColumns = [
    ['Job', job => [check(nameOf(job), { name: nameOf(job) }), h('small', stateNames[job.state || ''])], 'name'],
    recordColumn,
];

/** @type {(queue: string, listed: Job[], values: Record<string, string>) => Promise<Job[]>} */
async function chosenJobs(queue, listed, values) {
    const ticked = listed.filter(job => nameOf(job) in values);
    if ([ticked.length, values.key, values.offset].filter(Boolean).length !== 1) {
        throw new Error('Tick jobs, name a key, or give an offset: one of the three.');
    }
    if (ticked.length) return ticked;
    if (values.offset && !values.partition) throw new Error('An offset needs its partition.');
    const place = { topic: values.topic, partition: Number(values.partition), offset: Number(values.offset) };
    const found = await ask('POST job-search', { queue }, { body: values.key ? { key: values.key } : { place } });
    if (!found.length) throw new Error(`No unfinished job has the key ${values.key}.`);
    return found;
}

/**
 * The search for a key also finds its finished jobs, so those are no failure there.
 * @type {(outcomes: { status: string, count: number }[], isByKey: boolean) => import('../shared/widgets.js').Outcome}
 */
function outcomeOf(outcomes, isByKey) {
    const cancelled = outcomes.find(one => one.status === 'cancelled')?.count ?? 0;
    const missed = outcomes.filter(({ status }) => status !== 'cancelled' && !(isByKey && cancelled && status === 'finished'));
    const done = `Cancelled ${counted(cancelled, 'job')}`;
    if (!missed.length) return done;
    const why = missed.map(one => `${count(one.count)} ${reasons[one.status] ?? 'with an unknown outcome'}`).join(', ');
    return { kind: 'bad', text: `${done}. Not cancelled: ${why}.` };
}

/** @type {(queue: string, jobs: Job[], key: string, changed: () => Promise<unknown>) => import('../shared/widgets.js').Step} */
function planStep(queue, jobs, key, changed) {
    /** @type {JobColumn} */
    const jobColumn = ['Job', nameOf, 'name'];
    return {
        title: key ? `Cancel up to ${counted(jobs.length, 'job')} with the key ${key}?` : `Cancel ${counted(jobs.length, 'job')}?`,
        content: [
            table('The plan', key ? [jobColumn] : [jobColumn, recordColumn], jobs),
            h('p', `No worker of ${queue} gets a cancelled job. One that a worker holds is not cancelled. `,
                'The records stay in their topics, and other queues and groups still get them.'),
        ],
        verb: jobs.length === 1 ? 'Cancel the job' : 'Cancel the jobs',
        isDangerous: true,
        async act() {
            const body = jobs.map(({ topic, partition, offset }) => ({ topic, partition, offset }));
            const outcomes = await ask('POST job-cancellation', { queue }, { body });
            await changed();
            return outcomeOf(outcomes, Boolean(key));
        },
    };
}

/** @type {(queue: string, changed: () => Promise<unknown>) => HTMLElement} */
export function cancelButton(queue, changed) {
    const title = `Cancel jobs of ${queue}`;
    async function load() {
        /** @type {Listed} */
        const { jobs, unfinished, unknownPartitions, topics } = await ask('GET jobs', { queue });
        const missing = unknownPartitions > 0 && notice('warn', `The jobs of ${counted(unknownPartitions, 'partition')} are unknown now.`);
        if (!jobs.length) return { title, content: missing || h('p', 'The queue has no unfinished job.') };
        return {
            title,
            content: [
                missing,
                table('Unfinished jobs', choiceColumns, jobs),
                unfinished > jobs.length && h('small', `The first ${count(jobs.length)} of ${count(unfinished)}.`),
                field('Or all jobs with the key', input({ name: 'key' })),
                h('div.triple',
                    field('Or one of topic', select({ name: 'topic' }, topics.map(topic => [topic, topic]))),
                    field('Partition', input({ name: 'partition', type: 'number', min: 0 })),
                    field('Offset', input({ name: 'offset', type: 'number', min: 0 }))),
            ],
            plan: async (/** @type {Record<string, string>} */ values) =>
                planStep(queue, await chosenJobs(queue, jobs, values), values.key, changed),
        };
    }
    return permitted(h('button', { onclick: () => confirm({ title, load }) }, 'Cancel jobs…'), onGroup('read', queue));
}
