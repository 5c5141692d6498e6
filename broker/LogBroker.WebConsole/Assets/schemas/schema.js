// One subject: the text of a version, or its difference from another version.
import { ask, go } from '../shared/api.js';
import { visible } from '../shared/bytes.js';
import { fill, h, update } from '../shared/dom.js';
import { count, counted } from '../shared/format.js';
import { onTopic, permitted } from '../shared/permissions.js';
import { changeLevel } from './compatibility.js';
import { diffLines } from './line-diff.js';
import { checkSchema, registerVersion, subjectAddress, topicOf, typeNames } from './new-version.js';
import { failure, heading, loading, notice, section, select, stats, table } from '../shared/widgets.js';

/** @typedef {{ name: string, subject: string, version: number }} Reference */
/** @typedef {{ version: number, id: number, isDeleted: boolean }} Version */
/** @typedef {Version & { type: string, text: string, references: Reference[] }} Schema */
/** @typedef {{ versions: Version[], compatibility: string, mode: string, shown: Schema, compared: Schema | null }} Subject */

/** Unchanged lines that are shown around a change. */
const contextLines = 6;

/** @type {import('../shared/list.js').Column<Reference>[]} */
const referenceColumns = [
    ['Name', ({ name }) => visible(name), 'name'],
    ['Subject', ({ subject, version }) => h('a', { href: subjectAddress(subject, { version }) }, visible(subject)), 'name'],
    ['Version', ({ version }) => `${version}`, 'number'],
];

/** @type {(label: string, content: unknown) => HTMLElement} */
const code = (label, content) => h('pre.schema', { tabindex: 0, role: 'group', 'aria-label': label }, content);

/**
 * References are part of a schema, so a version may differ in them alone.
 * @param {Schema} schema
 */
const linesOf = ({ text, references }) =>
    [...text.split('\n'), ...references.map(({ name, subject, version }) => `reference ${name}: ${subject}, version ${version}`)];

/**
 * @param {Schema} before
 * @param {Schema} after
 */
function difference(before, after) {
    const lines = diffLines(linesOf(before), linesOf(after));
    const isShown = lines.map((_, i) => lines.slice(Math.max(0, i - contextLines), i + contextLines + 1).some(line => line.sign !== ' '));
    const tags = { ' ': 'span', '-': 'del', '+': 'ins' };
    const parts = lines.map(({ sign, text }, i) =>
        (isShown[i] ? h(tags[sign], `${sign} ${visible(text)}`) : (i === 0 || isShown[i - 1]) && h('span.faint', '  …')));
    const [added, removed] = ['+', '-'].map(sign => lines.filter(line => line.sign === sign).length);
    return section([`Changes from version ${before.version} to ${after.version}`,
        h('span.faint', `${counted(added, 'line')} added, ${count(removed)} removed`)],
    added + removed ? code('Difference', h('span.lines', parts)) : notice('note', 'These versions have the same schema.'));
}

/**
 * @param {string} name
 * @param {Subject} subject
 */
function controls(name, { versions, shown, compared }) {
    const choices = [...versions].reverse()
        .map(({ version, isDeleted }) => [`${version}`, `version ${version}${isDeleted ? ' (deleted)' : ''}`]);
    const onchange = () => go(subjectAddress(name, { version: version.value, compare: compare.value }));
    const version = select({ name: 'version', 'aria-label': 'Version', value: `${shown.version}`, onchange },
        choices.map(([value, text]) => [value, `Show ${text}`]));
    const compare = select({ name: 'compare', 'aria-label': 'Compare with', value: compared ? `${compared.version}` : '', onchange },
        [['', 'No comparison'], ...choices.map(([value, text]) => [value, `Compare with ${text}`])]);
    return h('div.toolbar', version, compare);
}

/**
 * @param {string} name
 * @param {Subject} subject
 */
function details(name, subject) {
    const { shown, compared } = subject;
    const pair = compared && [compared, shown].sort((one, other) => one.version - other.version);
    return [
        stats(['Type', typeNames[shown.type]], ['Schema id', `${shown.id}`], ['Compatibility', subject.compatibility],
            ['Mode', subject.mode]),
        subject.versions.length > 1 && controls(name, subject),
        shown.isDeleted && notice('warn', `Version ${shown.version} is soft-deleted. Its records can still be decoded.`),
        pair ? difference(pair[0], pair[1]) : section(`Version ${shown.version}`, code('Schema', visible(shown.text))),
        shown.references.length > 0 && section('References', table('Table of references', referenceColumns, shown.references)),
    ];
}

/** @type {(name: string, shown: Schema, changed: () => unknown) => HTMLElement[]} */
const buttons = (name, shown, changed) => [
    h('button', { onclick: () => checkSchema(name, shown) }, 'Check a schema…'),
    permitted(h('button', { onclick: () => changeLevel(name, changed) }, 'Change compatibility…'),
        onTopic('alterConfigs', topicOf(name))),
    permitted(h('button.primary', { onclick: () => registerVersion(name, shown) }, 'New version…'), onTopic('write', topicOf(name))),
];

/** @param {{ query: URLSearchParams, signal: AbortSignal }} context */
export function schemaView({ query, signal }) {
    const name = query.get('subject') || '';
    const [view, actions] = [h('div.stack', loading()), h('div.actions')];

    /** @param {Subject} subject */
    function draw(subject) {
        fill(view, details(name, subject));
        update(actions, buttons(name, subject.shown, load));
    }
    const load = () => ask('GET subject', Object.fromEntries(query), { signal }).then(draw, error => fill(view, failure(error)));
    load();
    return [heading(visible(name), { above: ['Schemas', '/console/schemas'], below: null, actions }), view];
}
