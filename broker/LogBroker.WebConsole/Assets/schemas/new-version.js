// The dialogs that check a schema against a subject, and that register it.
import { ask, go, withQuery } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { confirm, field, input, notice, select } from '../shared/widgets.js';
import { levelOptions, levels } from './compatibility.js';

/** @typedef {{ name: string, subject: string, version: number }} Reference */
/** @typedef {{ type: string, text: string, references: Reference[] }} Draft */
/** @typedef {{ problems: string[], level: string, mode: string, latest: number | null, existing: number | null }} Checked */

/** @type {Record<string, string>} */
export const typeNames = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' };

/** @type {(subject: string, parameters?: object) => string} */
export const subjectAddress = (subject, parameters) => withQuery('/console/schema', { subject, ...parameters });

/** @param {string} subject The subjects T-key and T-value have the permissions of topic T. */
export const topicOf = subject => subject.replace(/(?<=.)-(key|value)$/, '');

const latestVersion = -1;

/** @param {Reference[]} references */
function referenceFields(references) {
    const rows = h('div.stack');

    /** @param {Partial<Reference>} reference */
    function add({ name, subject, version }) {
        const row = rows.children.length;
        rows.append(h('div.triple',
            field('Reference', input({ name: `name ${row}`, value: name })),
            field('In subject', input({ name: `subject ${row}`, value: subject })),
            field('At version', input({ name: `version ${row}`, value: version, type: 'number', min: 1, placeholder: 'latest' }))));
    }
    function onclick() {
        add({});
        rows.lastChild.querySelector('input').focus();
    }
    references.forEach(add);
    return h('div.stack', rows, h('div', h('button.small', { type: 'button', onclick }, 'Add a reference')));
}

/** @param {Draft} draft */
const schemaFields = ({ type, text, references }) => [
    field('Type', select({ name: 'type', value: type }, Object.entries(typeNames))),
    field('Schema text', h('textarea', { name: 'text', value: text, rows: 12, required: true, spellcheck: 'false' })),
    referenceFields(references),
];

/** @type {(values: Record<string, string>) => Draft} */
function draftOf(values) {
    const references = [];
    for (let row = 0; `name ${row}` in values; row++) {
        const [name, subject] = [values[`name ${row}`].trim(), values[`subject ${row}`].trim()];
        if (!name !== !subject) throw new Error(`Reference ${row + 1} needs a name and a subject. Empty both to remove it.`);
        if (name) references.push({ name, subject, version: Number(values[`version ${row}`]) || latestVersion });
    }
    return { type: values.type, text: values.text, references };
}

/** @type {(subject: string, checked: Checked) => unknown} */
function verdict(subject, { problems, level, latest }) {
    const rule = h('p', `At the level ${level}, a new version ${levels[level]}.`);
    if (problems.length) {
        return [notice('bad', h('strong', `The schema is not compatible with ${subject}`), problems.map(text => h('p', text))), rule];
    }

    // A misspelled subject must not look like a passed check.
    if (latest === null) return notice('note', `The schema is valid. ${subject} has no versions to compare it with.`);
    return [notice('good', `The schema is compatible with ${subject}, whose latest version is ${latest}.`), rule];
}

/** @type {(subject: string, body: Draft) => Promise<import('../shared/widgets.js').Step>} */
async function registrationStep(subject, body) {
    /** @type {Checked} */
    const checked = await ask('POST schema-check', { subject }, { body });
    const title = 'Nothing to register';
    if (checked.existing !== null) return { title, content: notice('note', `Version ${checked.existing} of ${subject} is this schema.`) };
    if (checked.mode !== 'READWRITE') return { title, content: notice('bad', `${subject} is in the mode ${checked.mode}.`) };
    if (checked.problems.length) return { title: 'The registry refuses this schema', content: verdict(subject, checked) };
    return {
        title: checked.latest === null ? `Create the subject ${subject}?` : `Add a version to ${subject}?`,
        content: verdict(subject, checked),
        verb: 'Register',
        replaces: [checked.latest, checked.level],
        async act() {
            const { version: { version, id } } = await ask('POST schema', { subject }, { body });
            go(subjectAddress(subject, { version }));
            return `Registered version ${version} of ${subject}, with the id ${id}`;
        },
    };
}

export function registerSchema() {
    confirm({
        title: 'Register a schema',
        content: [
            field('Subject', input({ name: 'subject', required: true }), 'TOPIC-value for the values of a topic, TOPIC-key for its keys.'),
            schemaFields({ type: 'AVRO', text: '', references: [] }),
        ],
        verb: 'Check',
        plan: (/** @type {Record<string, string>} */ values) => registrationStep(values.subject.trim(), draftOf(values)),
    });
}

/** @type {(subject: string, draft: Draft) => void} */
export function registerVersion(subject, draft) {
    confirm({
        title: `New version of ${subject}`,
        content: schemaFields(draft),
        verb: 'Check',
        plan: (/** @type {Record<string, string>} */ values) => registrationStep(subject, draftOf(values)),
    });
}

/** @type {(subject: string, draft: Draft) => void} */
export function checkSchema(subject, draft) {
    const title = `Check a schema against ${subject}`;
    confirm({
        title,
        content: [schemaFields(draft), field('Level', select({ name: 'level' }, [['', 'The subject\'s'], ...levelOptions]))],
        verb: 'Check',
        /** @param {Record<string, string>} values */
        async plan(values) {
            const checked = await ask('POST schema-check', { subject, level: values.level }, { body: draftOf(values) });
            return { title, content: verdict(subject, checked) };
        },
    });
}
