// The list of the schema registry's subjects.
import { ask } from '../shared/api.js';
import { visible } from '../shared/bytes.js';
import { h, icon } from '../shared/dom.js';
import { count } from '../shared/format.js';
import { list } from '../shared/list.js';
import { onTopic, permitted } from '../shared/permissions.js';
import { empty, heading, refreshed } from '../shared/widgets.js';
import { registerSchema, subjectAddress, typeNames } from './new-version.js';

/** @typedef {{ name: string, type: string, versions: number, id: number, compatibility: string }} Listed */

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
        none: () => empty('No schemas yet', 'Register one here, or start the broker with ',
            h('code', '--registry 127.0.0.1:8081'), ' for Confluent\'s serializers.'),
    });
    const actions = permitted(h('button.primary', { onclick: registerSchema }, icon('plus'), 'Register a schema'), onTopic('write'));
    return [heading('Schemas', { actions }), refreshed(signal, () => ask('GET subjects', {}, { signal }), subjects.of)];
}
