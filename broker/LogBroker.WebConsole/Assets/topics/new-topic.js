// The form for a new topic.
import { ask, go, topicAddress } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { check, confirm, field, input } from '../shared/widgets.js';

export function newTopic() {
    const number = (/** @type {string} */ name) => input({ name, type: 'number', min: 1, max: 1000000, placeholder: 'default' });
    confirm({
        title: 'New topic',
        content: [
            field('Name', input({ name: 'topic', required: true })),
            h('div.pair', field('Partitions', number('partitions')), field('Replicas', number('replicas'))),
            check('A table: keep the newest record of each key', { name: 'table' }),
        ],
        verb: 'Create',
        isDangerous: false,
        async act(/** @type {Record<string, string>} */ values) {
            const body = { partitions: Number(values.partitions), replicas: Number(values.replicas), isTable: 'table' in values };
            const { name } = await ask('POST topic', { topic: values.topic.trim() }, { body });
            go(topicAddress(name));
            return `Created ${name}`;
        },
    });
}
