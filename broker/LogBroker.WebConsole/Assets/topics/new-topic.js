// The form for a new topic. Its empty fields show what the controller would choose.
import { ask, go, topicAddress } from '../shared/api.js';
import { fill, h } from '../shared/dom.js';
import { size } from '../shared/format.js';
import { durationField, settingInWords } from '../shared/quantities.js';
import { check, confirm, field, input } from '../shared/widgets.js';

export function newTopic() {
    const [partitions, replicas] = ['partitions', 'replicas']
        .map(name => input({ name, type: 'number', min: 1, max: 1000000, placeholder: 'default' }));
    const retention = durationField('Keep records for', { name: 'retention', placeholder: 'default', allowsForever: true });
    const others = h('small', '\u00a0');
    let hasDefaults = false;

    /** @param {string} topic A user may be allowed to create only some names, so the typed one is tried too. */
    async function showDefaults(topic) {
        const defaults = hasDefaults ? null : await ask('GET topic-defaults', { topic }).catch(() => null);
        if (!defaults) return;
        hasDefaults = true;
        partitions.placeholder = `${defaults.partitions} (default)`;
        replicas.placeholder = `${defaults.replicas} (default)`;

        // The configuration needs a permission of its own.
        const { 'retention.ms': ms, 'max.message.bytes': bytes, durability } = defaults.config;
        if (!ms) return;
        retention.control.placeholder = `${settingInWords('retention.ms', ms)} (default)`;
        fill(others, `Other defaults: durability ${durability}, batches of up to ${size(Number(bytes))}. You can change them later.`);
    }
    const name = input({ name: 'topic', required: true, onchange: () => showDefaults(name.value.trim()) });
    const onchange = (/** @type {{ target: HTMLInputElement }} */ event) => (retention.control.disabled = event.target.checked);
    showDefaults('');
    confirm({
        title: 'New topic',
        content: [
            field('Name', name),
            h('div.pair', field('Partitions', partitions), field('Replicas', replicas)),
            retention,
            check('A table: keep the newest record of each key', { name: 'table', onchange }),
            others,
        ],
        verb: 'Create',
        async act(values) {
            const body = {
                partitions: Number(values.partitions), replicas: Number(values.replicas), isTable: 'table' in values,
                retention: values.retention,
            };
            const created = await ask('POST topic', { topic: values.topic.trim() }, { body });
            go(topicAddress(created.name));
            return `Created ${created.name}`;
        },
    });
}
