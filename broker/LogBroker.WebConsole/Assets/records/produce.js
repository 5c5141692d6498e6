// The form for a new record.
import { ask, topicAddress } from '../shared/api.js';
import { binaryTypes, decode, encode } from './binary-types.js';
import { choicesOf } from './columns.js';
import { fromBase64, isText, toBase64, toHex, toText } from '../shared/bytes.js';
import { fill, h, icon } from '../shared/dom.js';
import { counted, size } from '../shared/format.js';
import { onTopic, permitted } from '../shared/permissions.js';
import { confirm, failure, field, input, isOutcomeUnknown, notice, select, submitting, warnings } from '../shared/widgets.js';

const bytesMax = 5 * 1024 * 1024;
const durabilities = {
    quorumFsync: 'fsynced on a majority of its replicas',
    quorumMemory: 'in the memory of a majority of its replicas',
    leaderFsync: 'fsynced on its leader',
    leaderMemory: 'in the memory of its leader',
};

const schemaFormats = { avro: 'Avro', protobuf: 'Protobuf', json: 'JSON Schema' };

function bytesOf(what, text, format) {
    if (format === 'null') return null;
    if (format === 'empty') return new Uint8Array();
    const binary = binaryTypes.find(type => type.id === format);
    if (binary) return encode(binary, text, what);
    if (format === 'hex') {
        const digits = text.replace(/\s/g, '');
        if (digits.length % 2 || /[^0-9a-f]/i.test(digits)) throw new Error(`The ${what} is not hex. Give two digits a byte, as in 00 ff.`);
        return Uint8Array.from(digits.match(/../g) ?? [], pair => parseInt(pair, 16));
    }
    try {
        if (format === 'json') JSON.parse(text);
    } catch (error) {
        throw new Error(`The ${what} is not JSON: ${error.message}`);
    }
    return new TextEncoder().encode(text);
}

/** A control for bytes, with the choice of how they are written. */
function bytesControl(what, control, moreFormats = []) {
    const onchange = () => (control.disabled = format.value === 'null' || format.value === 'empty');
    const format = select({ 'aria-label': `Format of the ${what}`, onchange }, [['text', 'Text'], ['hex', 'Hex'], ...moreFormats]);
    let schema = null;
    let hasChosenFormat = false;
    format.addEventListener('change', () => (hasChosenFormat = true));
    return {
        control,
        format,
        read: () => bytesOf(what, control.value, format.value),
        schemaVersion: () => (format.value === 'schema' ? schema.version : null),

        offerSchema(found, isDefault) {
            schema = found;
            if (!schema) return;
            format.prepend(h('option', { value: 'schema' }, schemaFormats[schema.format] ?? 'Schema'));
            if (isDefault && !hasChosenFormat) format.value = 'schema';
            control.placeholder = `JSON, for version ${schema.version} of ${schema.subject}`;
        },

        /** Says how bytes that are not null relate to the topic's schema; null if it has none. */
        schemaSentence() {
            if (!schema) return null;
            const version = `version ${schema.version} of ${schema.subject}`;
            if (format.value === 'schema') return h('p', `The ${what} is encoded with ${version}.`);
            return notice('warn', `The ${what} is written as it is, and is not encoded with ${version}. `,
                'Consumers that expect the schema can read it only if its bytes are encoded already.');
        },

        // A copy must be exact. Controls change line ends, so what does not come back the same is given as hex.
        write(bytes, typeId) {
            const binary = binaryTypes.find(type => type.id === typeId && type.id !== 'double' && type.length === bytes?.length);
            if (binary) {
                [control.value, format.value] = [decode(binary, bytes), binary.id];
                return;
            }
            control.value = bytes && isText(bytes) ? toText(bytes) : '';
            format.value = !bytes ? 'null' : control.value === toText(bytes) ? 'text' : 'hex';
            if (format.value === 'hex') control.value = toHex(bytes);
            if (bytes?.length === 0 && format.querySelector('[value=empty]')) format.value = 'empty';
            onchange();
        },
    };
}

export function produceView({ topic, query, signal, summary, describe }) {
    const binaryFormats = binaryTypes.map(type => [type.id, type.title]);
    const { keyType } = choicesOf(topic);
    const key = bytesControl('key', input({ placeholder: 'none' }), [...binaryFormats, ['empty', 'Empty']]);
    key.format.value = [...key.format.options].some(option => option.value === keyType) ? keyType : 'text';
    const value = bytesControl('value', h('textarea', { rows: 10, spellcheck: 'false' }),
        [['json', 'JSON'], ...binaryFormats, ['null', 'Tombstone']]);
    const partition = select({}, [['', 'By key']]);
    summary.then(known => partition.append(...Array.from({ length: known?.partitions ?? 0 }, (_, i) => h('option', `${i}`))));
    const [headerRows, headers, outcome] = [h('div.stack'), new Set(), h('div', { role: 'status' })];
    const doubt = h('div');
    const isCopy = query.has('offset');
    const mayBeWritten = () => [h('strong', 'The record may have been written. '), 'Look for it in ',
        h('a', { href: topicAddress(topic) }, `the records of ${topic}`), ', because writing it again can duplicate it.'];

    function addHeader() {
        const header = {
            name: input({ 'aria-label': 'Header name', placeholder: 'name', required: true }),
            value: bytesControl('header value', input({ 'aria-label': 'Header value', placeholder: 'value' }), [['null', 'Null']]),
        };
        const onclick = () => headers.delete(header) && row.remove();
        const row = h('div.header', header.name, header.value.control, header.value.format,
            h('button.icon', { type: 'button', 'aria-label': 'Remove the header', onclick }, icon('close')));
        headers.add(header);
        headerRows.append(row);
        return header;
    }

    async function send(body) {
        const { partition, offset, durability } = await ask('POST record', { topic }, { body }).catch(error => {
            if (isOutcomeUnknown(error)) fill(doubt, notice('warn', mayBeWritten()));
            throw error;
        });
        fill(doubt);
        fill(outcome, notice('good', 'Written to ',
            h('a', { href: topicAddress(topic, 'record', { partition, offset, keyType }) }, `partition ${partition}, offset ${offset}`),
            `, ${durabilities[durability]}.`));
        describe();
    }

    async function copyRecord() {
        const record = await ask('GET record', { topic, partition: query.get('partition'), offset: query.get('offset') }, { signal });
        if (record.key !== null) key.write(fromBase64(record.key), keyType);
        value.write(fromBase64(record.value));
        for (const copied of record.headersOfCopy || record.headers) {
            const header = addHeader();
            header.name.required = false;
            header.name.value = copied.key;
            header.value.write(fromBase64(copied.value));

            // The field drops line ends.
            header.copiedName = copied.key;
            header.name.oninput = () => (header.copiedName = null);
        }
    }

    /** A copy keeps its bytes, so no schema encodes it by default. Returns a warning if the schemas are unknown. */
    async function offerSchemas() {
        try {
            const schemas = await ask('GET topic-schemas', { topic }, { signal });
            key.offerSchema(schemas.key, !isCopy);
            value.offerSchema(schemas.value, !isCopy);
            return [];
        } catch (error) {
            return [`Whether ${topic} has a schema is unknown, so the record is written as it is (${error.message})`];
        }
    }
    const schemaWarnings = offerSchemas();
    const copying = isCopy && copyRecord().catch(error => fill(outcome, failure(error)));

    const onsubmit = submitting(outcome, async () => {
        await Promise.all([schemaWarnings, copying]);
        const keyBytes = key.control.value || key.format.value === 'empty' ? key.read() : null;
        const valueBytes = value.read();
        if (valueBytes?.length > bytesMax) {
            throw new Error(`The value has ${size(valueBytes.length)}, and the console takes ${size(bytesMax)}. Use logbroker produce.`);
        }
        const encoded = bytes => bytes && toBase64(bytes);
        const body = {
            key: encoded(keyBytes),
            value: encoded(valueBytes),
            keyVersion: key.schemaVersion(),
            valueVersion: value.schemaVersion(),
            partition: partition.value ? Number(partition.value) : null,
            headers: [...headers].map(header => ({ key: header.copiedName ?? header.name.value, value: encoded(header.value.read()) })),
        };
        const sizes = body.keyVersion || body.valueVersion ? await ask('POST record-plan', { topic }, { body, signal })
            : { valueBytes: valueBytes?.length };
        const keyText = keyBytes?.length === 0 ? 'an empty key' : 'a key';
        confirm({
            title: `Write this record to ${topic}?`,
            content: [
                h('p', valueBytes ? `A value of ${size(sizes.valueBytes)}` : 'A tombstone', ` with ${keyBytes ? keyText : 'no key'}`,
                    ` and ${counted(headers.size, 'header')}. Consumers get it immediately. This cannot be undone.`),
                keyBytes && key.schemaSentence(), valueBytes && value.schemaSentence(), warnings(await schemaWarnings),
                doubt.hasChildNodes() && notice('warn', 'The previous attempt may have written its record.'),
            ],
            verb: 'Write',
            unknownOutcome: mayBeWritten(),
            act: () => send(body),
        });
    });
    return h('form.card.stack.produce', { onsubmit },
        h('div.with-format', field('Key', key.control), key.format),
        h('div.with-format', field('Value', value.control), value.format),
        headerRows,
        h('div', h('button', { type: 'button', onclick: () => addHeader().name.focus() }, icon('plus'), 'Add a header')),
        h('div.last', field('Partition', partition), permitted(h('button.primary', 'Produce…'), onTopic('write', topic))),
        doubt, outcome);
}
