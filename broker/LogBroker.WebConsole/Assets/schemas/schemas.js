// The list of the schema registry's subjects.
import { ask, remember, withQuery } from '../shared/api.js';
import { visible } from '../shared/bytes.js';
import { h } from '../shared/dom.js';
import { count } from '../shared/format.js';
import { empty, heading, refreshed, searchBox, table } from '../shared/widgets.js';

/** @typedef {{ name: string, type: string, versions: number, id: number, compatibility: string }} Listed */

/** @type {Record<string, string>} */
export const typeNames = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' };

/** @type {(subject: string, parameters?: object) => string} */
export const subjectAddress = (subject, parameters) => withQuery('/console/schema', { subject, ...parameters });

/** @type {import('../queues/queue-state.js').Column<Listed>[]} */
const columns = [
    ['Subject', ({ name }) => h('a', { href: subjectAddress(name) }, visible(name)), 'name'],
    ['Type', ({ type }) => typeNames[type], 'nowrap'],
    ['Compatibility', ({ compatibility }) => compatibility, 'wide'],
    ['Versions', ({ versions }) => count(versions), 'number'],
    ['Latest id', ({ id }) => `${id}`, 'number.wide'],
];

/** @param {{ query: URLSearchParams, signal: AbortSignal }} context */
export function schemasView({ query, signal }) {
    let filter = query.get('filter') || '';
    const list = refreshed(signal, () => ask('GET subjects', {}, { signal }), (/** @type {Listed[]} */ subjects) => {
        const shown = subjects.filter(subject => subject.name.toLowerCase().includes(filter.trim().toLowerCase()));
        if (shown.length) return table('Table of subjects', columns, shown);
        return subjects.length ? empty('No subject contains this', 'Try a shorter filter.')
            : empty('No schemas yet', 'Register one with ', h('code', 'logbroker schema register'), ', or start the broker with ',
                h('code', '--registry 127.0.0.1:8081'), ' for Confluent\'s serializers.');
    });

    /** @param {{ target: HTMLInputElement }} event */
    function oninput(event) {
        filter = event.target.value;
        remember({ filter });
        list.redraw();
    }
    return [heading('Schemas'), h('div.toolbar', searchBox('Filter subjects', { value: filter, oninput })), list];
}
