// The list of the schema registry's subjects.
import { ask, withQuery } from '../shared/api.js';
import { visible } from '../shared/bytes.js';
import { h } from '../shared/dom.js';
import { count } from '../shared/format.js';
import { list } from '../shared/list.js';
import { empty, heading, refreshed } from '../shared/widgets.js';

/** @typedef {{ name: string, type: string, versions: number, id: number, compatibility: string }} Listed */

/** @type {Record<string, string>} */
export const typeNames = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' };

/** @type {(subject: string, parameters?: object) => string} */
export const subjectAddress = (subject, parameters) => withQuery('/console/schema', { subject, ...parameters });

/** @type {import('../shared/list.js').Column<Listed>[]} */
const columns = [
    ['Subject', ({ name }) => h('a', { href: subjectAddress(name) }, visible(name)), 'name', ({ name }) => name],
    ['Type', ({ type }) => typeNames[type], 'nowrap', ({ type }) => type],
    ['Compatibility', ({ compatibility }) => compatibility, 'wide', ({ compatibility }) => compatibility],
    ['Versions', ({ versions }) => count(versions), 'number', ({ versions }) => versions],
    ['Latest id', ({ id }) => `${id}`, 'number.wide', ({ id }) => id],
];

/** @param {{ signal: AbortSignal }} context */
export function schemasView({ signal }) {
    const subjects = list({
        noun: 'subject', columns, sort: 'subject', text: ({ name, type }) => `${name} ${typeNames[type]}`,
        none: () => empty('No schemas yet', 'Register one with ', h('code', 'logbroker schema register'), ', or start the broker with ',
            h('code', '--registry 127.0.0.1:8081'), ' for Confluent\'s serializers.'),
    });
    return [heading('Schemas'), refreshed(signal, () => ask('GET subjects', {}, { signal }), subjects.of)];
}
