// The form for a new record.
import { ask, topicAddress } from '../shared/api.js';
import { binaryTypes, decode, encode } from './binary-types.js';
import { choicesOf } from './columns.js';
import { fromBase64, isText, toBase64, toHex, toText } from '../shared/bytes.js';
import { fill, h, icon } from '../shared/dom.js';
import { counted, size } from '../shared/format.js';
import { confirm, failure, field, input, notice, select, submitting } from '../shared/widgets.js';

const bytesMax = 5 * 1024 * 1024;
const durabilities = {
    quorumFsync: 'fsynced on a majority of its replicas',
    quorumMemory: 'in the memory of a majority of its replicas',
    leaderFsync: 'fsynced on its leader',
    leaderMemory: 'in the memory of its leader',
};

function bytesOf(what, text, format) {
    if (format === 'null') return null;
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
    const format = select({ 'aria-label': `Format of the ${what}`, onchange: () => (control.disabled = format.value === 'null') },
        [['text', 'Text'], ['hex', 'Hex'], ...moreFormats]);
    return {
        control,
        format,
        read: () => bytesOf(what, control.value, format.value),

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
            format.onchange();
        },
    };
}

export function produceView({ topic, query, signal, summary, describe }) {
    const binaryFormats = binaryTypes.map(type => [type.id, type.title]);
    const { keyType } = choicesOf(topic);
    const key = bytesControl('key', input({ placeholder: 'none' }), binaryFormats);
    key.format.value = [...key.format.options].some(option => option.value === keyType) ? keyType : 'text';
    const value = bytesControl('value', h('textarea', { rows: 10, spellcheck: 'false' }),
        [['json', 'JSON'], ...binaryFormats, ['null', 'Tombstone']]);
    const partition = select({}, [['', 'By key']]);
    summary.then(known => partition.append(...Array.from({ length: known?.partitions ?? 0 }, (_, i) => h('option', `${i}`))));
    const [headerRows, headers, outcome] = [h('div.stack'), new Set(), h('div', { role: 'status' })];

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
        const { partition, offset, durability } = await ask('POST record', { topic }, { body });
        fill(outcome, notice('good', 'Written to ',
            h('a', { href: topicAddress(topic, 'record', { partition, offset, keyType }) }, `partition ${partition}, offset ${offset}`),
            `, ${durabilities[durability]}.`));
        describe();
    }

    const onsubmit = submitting(outcome, () => {
        const [keyBytes, valueBytes] = [key.control.value ? key.read() : null, value.read()];
        if (valueBytes?.length > bytesMax) {
            throw new Error(`The value has ${size(valueBytes.length)}, and the console takes ${size(bytesMax)}. Use logbroker produce.`);
        }
        const encoded = bytes => bytes && toBase64(bytes);
        const body = {
            key: encoded(keyBytes),
            value: encoded(valueBytes),
            partition: partition.value ? Number(partition.value) : null,
            headers: [...headers].map(header => ({ key: header.name.value, value: encoded(header.value.read()) })),
        };
        confirm({
            title: `Write this record to ${topic}?`,
            content: h('p', valueBytes ? `A value of ${size(valueBytes.length)}` : 'A tombstone', keyBytes ? ' with a key' : ' with no key',
                ` and ${counted(headers.size, 'header')}. Consumers get it immediately. This cannot be undone.`),
            verb: 'Write',
            act: () => send(body),
        });
    });

    if (query.has('offset')) {
        ask('GET record', { topic, partition: query.get('partition'), offset: query.get('offset') }, { signal }).then(record => {
            if (record.key !== null) key.write(fromBase64(record.key), keyType);
            value.write(fromBase64(record.value));
            for (const copied of record.headersOfCopy || record.headers) {
                const header = addHeader();
                header.name.value = copied.key;
                header.value.write(fromBase64(copied.value));
            }
        }, error => fill(outcome, failure(error)));
    }
    return h('form.card.stack.produce', { onsubmit },
        h('div.with-format', field('Key', key.control), key.format),
        h('div.with-format', field('Value', value.control), value.format),
        headerRows,
        h('div', h('button', { type: 'button', onclick: () => addHeader().name.focus() }, icon('plus'), 'Add a header')),
        h('div.last', field('Partition', partition), h('button.primary', 'Produce…')),
        outcome);
}
