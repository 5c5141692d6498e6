// The dialog that creates a queue, and its topics if they are missing.
import { readerAddress } from '../samples/lag.js';
import { ask, go } from '../shared/api.js';
import { h, icon } from '../shared/dom.js';
import { counted } from '../shared/format.js';
import { onGroup, permitted } from '../shared/permissions.js';
import { durationField, settingInWords } from '../shared/quantities.js';
import { confirm, field, input, select, warnings } from '../shared/widgets.js';

/** @typedef {{ newTopics: { name: string, partitions: number }[], warnings: string[] }} Plan */

export const deadLetterKey = 'errors.deadletterqueue.topic.name';
const startKey = 'share.auto.offset.reset';

/** @param {string} text */
export const topicNames = text => [...new Set(text.split(/[\s,]+/).filter(Boolean))];

/** @type {(values: Record<string, string>) => Promise<import('../shared/widgets.js').Step>} */
async function plan({ name: typed, topics: typedTopics, partitions, ...rest }) {
    const name = typed.trim();
    const topics = topicNames(typedTopics).length ? topicNames(typedTopics) : [name];

    // A queue without settings needs one permission less.
    const settings = Object.fromEntries(Object.entries(rest).map(([key, value]) => [key, value.trim()]).filter(([, value]) => value));
    const body = { name, topics, settings, partitions: Number(partitions) };

    /** @type {Plan} */
    const { newTopics, warnings: sentences } = await ask('POST new-queue-plan', {}, { body });
    return {
        title: `Create the queue ${name}?`,
        content: [
            h('p', `It reads ${topics.join(', ')}, `,
                settings[startKey] ? 'and skips the records that are there now. ' : 'and delivers the records that are there now too. ',
                `Dead letters go to ${settings[deadLetterKey] || `${topics[0]}.dead`}.`),
            newTopics.map(topic => h('p', 'This also creates the topic ', h('strong', topic.name),
                ` with ${counted(topic.partitions, 'partition')}. Its retention waits for the queue.`)),
            Object.entries(settings).map(([key, value]) => h('p', h('code', key), `: ${settingInWords(key, value)}`)),
            warnings(sentences),
        ],
        verb: 'Create',
        replaces: newTopics,
        async act() {
            await ask('POST queue', {}, { body });
            go(readerAddress('queue', name));
            return `Created ${name}`;
        },
    };
}

function newQueue() {
    confirm({
        title: 'New queue',
        content: [
            field('Name', input({ name: 'name', required: true })),
            h('div.pair',
                field('Topics', input({ name: 'topics', placeholder: 'the queue\'s name' }), 'Separated by commas.'),
                field('Partitions', input({ name: 'partitions', type: 'number', min: 1, max: 1000000, placeholder: 'default' }),
                    'Of a topic that is missing.')),
            h('div.pair',
                field('Start with', select({ name: startKey }, [['', 'Old records'], ['latest', 'New records']])),
                field('One job at a time', select({ name: 'queue.order' },
                    [['', 'For each key'], ['partition', 'For each partition'], ['none', 'No order']]))),
            h('div.pair',
                field('Attempts', input({ name: 'share.delivery.count.limit', type: 'number', min: -1, placeholder: '5' }),
                    '-1 for no limit.'),
                durationField('Lock', { name: 'share.record.lock.duration.ms', placeholder: '10s' })),
            field('Dead-letter topic', input({ name: deadLetterKey, placeholder: 'TOPIC.dead' })),
        ],
        plan,
    });
}

export const newQueueButton = () => permitted(h('button.primary', { onclick: newQueue }, icon('plus'), 'New queue'), onGroup('read'));
