// One record in full.
import { ask, topicAddress } from '../shared/api.js';
import { binaryTypes, decode } from './binary-types.js';
import { deadLetterPanel } from '../dead-letters/letter.js';
import { fromBase64, hexDump, isJson, isText, prettyJson, toHex, toText } from '../shared/bytes.js';
import { fill, h } from '../shared/dom.js';
import { size, time } from '../shared/format.js';
import { onZoneChange, zoneName } from '../shared/time-zone.js';
import { failure, loading, notice, toast } from '../shared/widgets.js';

/** A browser takes seconds to lay out a megabyte, so more comes on request. */
const firstBytes = 16 * 1024;

function save(bytes, name) {
    const href = URL.createObjectURL(new Blob([bytes], { type: 'application/octet-stream' }));
    h('a', { href, download: name }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60000);
}

/** The options are format, the one to begin with; onFormat; and onField, for a click on the name of a JSON field. */
function viewer(title, bytes, decoded, fileName, { format, onFormat, onField } = {}) {
    const json = fromBase64(decoded?.json);
    const label = h('h2', title, bytes && h('span.faint', size(bytes.length), json && ` · schema ${decoded.schema}`));
    if (!bytes?.length && !json) {
        const none = title === 'Value' ? 'null: a tombstone' : 'none';
        return h('div.viewer', h('div.bar', label, h('span.faint', bytes ? 'empty' : none)));
    }
    const text = toText(json ?? bytes);
    const isBinary = !json && !isText(bytes);
    const types = binaryTypes.filter(type => type.length === bytes.length && (isBinary || type.id === format));
    const formats = [...(json ? ['JSON'] : isJson(text) ? ['JSON', 'Text'] : ['Text']), ...types.map(type => type.title), 'Hex'];
    format = formats.find(one => one.toLowerCase() === format) ?? (!isBinary ? formats[0] : title === 'Key' && types[0]?.title || 'Hex');
    const typed = () => types.filter(type => type.title === format).map(type => decode(type, bytes))[0];
    const onName = onField && (path => onField(title.toLowerCase() + path));
    let shownBytes = firstBytes;
    const [content, more] = [h('pre', { tabindex: 0, role: 'group', 'aria-label': title }), h('div')];
    const choices = formats.map(name => h('button', {
        onclick() {
            draw(name, shownBytes);
            onFormat?.(name.toLowerCase());
        },
    }, name));
    function draw(...chosen) {
        [format, shownBytes] = chosen;
        const all = format === 'JSON' && json || bytes;
        const front = all.subarray(0, shownBytes);
        choices.forEach(button => button.setAttribute('aria-pressed', button.textContent === format));
        content.classList.toggle('hex', format === 'Hex');
        fill(content, typed()
            ?? (format === 'Hex' ? hexDump(front) : format === 'JSON' ? prettyJson(toText(front), onName) : toText(front)));
        fill(more, front.length < all.length && h('p.more', `The first ${size(front.length)} of ${size(all.length)}. `,
            h('button.plain', { onclick: () => draw(format, shownBytes * 8) }, 'Show more')));
    }
    draw(format, shownBytes);
    const copy = () => navigator.clipboard.writeText(typed() ?? (format === 'Hex' ? toHex(bytes) : text))
        .then(() => toast('Copied'), error => toast(`Not copied: ${error.message}`, 'bad'));
    return h('div.viewer',
        h('div.bar', label,
            h('div.segments', { role: 'group', 'aria-label': `${title} as` }, choices),
            navigator.clipboard && h('button.small', { onclick: copy }, 'Copy'),
            h('button.small', { onclick: () => save(bytes, fileName) }, 'Save')),

        // A small number begins with a zero byte, as does a record that names a schema.
        decoded?.failure && typed() === undefined && notice('note', `Not decoded: ${decoded.failure}`), content, more);
}

function headerText(bytes) {
    if (!bytes) return h('span.faint', 'null');
    const front = bytes.subarray(0, 2048);
    return (isText(bytes) ? toText(front) : toHex(front)) + (front.length < bytes.length ? `… (${size(bytes.length)})` : '');
}

function details(topic, record, options) {
    const { partition, offset, headers, deadLetter } = record;
    const { keyType, onField } = options;
    const name = `${topic}-${partition}-${offset}`;
    return h('div.record',
        deadLetter && deadLetterPanel({ topic, partition, offset }, deadLetter),
        viewer('Value', fromBase64(record.value), record.decodedValue, `${name}.value`, options),
        h('div.stack',
            viewer('Key', fromBase64(record.key), record.decodedKey, `${name}.key`, { format: keyType, onField }),
            h('div.viewer', h('div.bar', h('h2', 'Headers'), !headers.length && h('span.faint', 'none')),
                headers.length > 0 && h('dl.pairs', headers.slice(0, 500).map(({ key, value }) =>
                    [h('dt', key), h('dd', headerText(fromBase64(value)))])),
                headers.length > 500 && h('p.more', `The first 500 of ${headers.length}.`)),
            h('div.links',
                h('a', { href: topicAddress(topic, 'record', { partition, offset, keyType }) }, 'Link to this record'),
                h('a', { href:
                    topicAddress(topic, 'records', { partition, from: Math.max(0, offset - 5), open: `${partition}-${offset}` }) },
                    'Records around it'),
                !deadLetter && h('a', { href: topicAddress(topic, 'produce', { partition, offset, keyType }) }, 'Produce a copy'))));
}

/** Loads a record into an element. */
export function showRecord(element, topic, { partition, offset }, signal, options) {
    fill(element, loading());
    ask('GET record', { topic, partition, offset }, { signal })
        .then(record => fill(element, details(topic, record, options)), error => fill(element, failure(error)));
}

export function recordView({ topic, query, signal }) {
    const place = { partition: query.get('partition'), offset: query.get('offset'), keyType: query.get('keyType') };
    const onFormat = as => history.replaceState(null, '', topicAddress(topic, 'record', { ...place, as }));
    const view = h('section', loading());
    function show(record) {
        const written = h('span.faint');
        const drawTime = () => fill(written, `${time(record.time)} ${zoneName()}`);
        onZoneChange(signal, drawTime);
        fill(view, h('h2', `Partition ${record.partition}, offset ${record.offset}`, drawTime()),
            h('div.list', details(topic, record, { format: query.get('as'), onFormat, keyType: place.keyType })));
    }
    ask('GET record', { topic, ...place }, { signal }).then(show, error => fill(view, failure(error)));
    return view;
}
