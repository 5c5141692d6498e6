// A list of records, each of which opens in place. The URL names the record that was opened last.
import { columnPicker, titleOf } from './columns.js';
import { unescaped } from '../shared/bytes.js';
import { fill, h } from '../shared/dom.js';
import { size, time } from '../shared/format.js';
import { keepInAddress } from '../shared/list.js';
import { showRecord } from './record.js';
import { onZoneChange, zoneName } from '../shared/time-zone.js';
import { notice } from '../shared/widgets.js';

const [letterPx, lettersMax] = [7.4, 38];

/** Says which partitions a list leaves out. */
export const offlineNotice = offline => offline.length > 0 && notice('warn', h('strong', 'Records are missing here. '),
    `Partition ${offline.slice(0, 10).map(one => `${one.partition} is ${one.state}`).join(', ')}`,
    offline.length > 10 ? ', and more. ' : '. ',
    h('a', { href: '/console/cluster' }, 'See why'));

/** Marks a word, and brings it into view when it lies far behind. */
function marked(text, word) {
    const at = word ? text.toLowerCase().indexOf(word.toLowerCase()) : -1;
    if (at < 0) return text;
    const before = at > 32 ? '…' + text.slice(at - 20, at) : text.slice(0, at);
    return [before, h('mark', text.slice(at, at + word.length)), text.slice(at + word.length)];
}

function preview(bytes, word, none) {
    if (!bytes?.bytes) return h('span.faint', bytes ? 'empty' : none);
    if (bytes.isHex) return [h('span.tag', 'hex'), bytes.text.replace(/../g, '$& ')];
    return [bytes.type && h('span.tag', bytes.type), marked(bytes.text, word)];
}

/** A key stays as it is stored, so that it can be looked up. */
const readable = value => (value && /^\s*[{["]/.test(value.text) ? { ...value, text: unescaped(value.text) } : value);

const valueOf = ({ failure, found, value }, word) => [
    failure != null && h('span.failure', failure || 'failed'),
    found ? [h('span.tag', titleOf(found.name)), marked(found.text, word)] : preview(readable(value), word, 'tombstone'),
];

const keyLetters = ({ key }) => (!key ? 4 : key.isHex ? key.text.length * 1.5 + 6 : key.text.length + (key.type ? key.type.length + 3 : 0));

const placeOf = ({ partition, offset }) => `${partition}-${offset}`;

const openPlace = () => new URLSearchParams(location.search).get('open');

export function recordList(topic, signal) {
    const [rows, titles, linked, picker] = [h('div.rows'), h('div.row.titles'), h('div'), columnPicker(topic)];
    const list = h('div.list', titles, rows);
    const options = { onField: picker.toggle, keyType: new URLSearchParams(location.search).get('keyType') };
    let [columns, word, letters, wanted] = [[], null, [], openPlace()];

    const timeTitle = () => `Time (${zoneName()})`;
    onZoneChange(signal, () => {
        for (const title of titles.querySelectorAll('.time')) fill(title, timeTitle());
        for (const row of rows.children) fill(row.querySelector('.time'), time(Number(row.dataset.time)));
    });

    function cells([at, partition, offset, key, value, bytes], fields) {
        return [h('span.time', at), h('span.partition', partition), h('span.offset', offset), h('span.key', [key]), fields,
            h('span.value', [value]), h('span.size', bytes)];
    }

    function rowOf(row) {
        const [body, place] = [h('div'), placeOf(row)];
        function ontoggle({ target }) {
            if (signal.aborted) return;
            if (target.open || openPlace() === place) keepInAddress({ open: target.open && place });
            if (target.open) showRecord(body, topic, row, signal, options);
        }
        const fields = row.cells.map((text, i) => h('span.cell', { title: text, 'data-title': columns[i]?.title },
            text === null ? h('span.faint', '–') : marked(text, word)));
        const isWanted = place === wanted;
        if (isWanted) wanted = null;
        return h('details', { ontoggle, open: isWanted, 'data-time': row.time },
            h('summary.row', cells([time(row.time), `${row.partition}`, `${row.offset}`, preview(row.key, word, 'none'), valueOf(row, word),
                size(row.value?.bytes ?? 0)], fields)),
            body);
    }

    const offer = added => picker.offer(added.flatMap(row => row.newFields));

    /** Offers the fields of new rows as columns, and widens the key and the fields to their longest text. */
    function fit(added) {
        offer(added);
        const lengthAt = (row, i) => (i === 0 ? keyLetters(row) : row.cells[i - 1]?.length ?? 0);
        letters = letters.map((most, i) => added.reduce((max, row) => Math.max(max, lengthAt(row, i)), most));
        const track = (most, i) => `minmax(40px, ${Math.ceil(Math.min(most, lettersMax + (i ? 0 : 6)) * letterPx)}px)`;
        list.style.setProperty('--fields', letters.map(track).join(' '));
    }

    return {
        element: h('div.stack.records', linked, picker.element, list),
        get length() {
            return rows.childElementCount;
        },

        /** True while somebody reads a record, or moves through the rows by keyboard. */
        get isInUse() {
            return rows.querySelector('[open], :focus-visible') !== null;
        },

        /** Sets the columns, and the word to mark. Every response begins with the same ones. */
        layOut(layout) {
            if (letters.length) return;
            [columns, word] = [layout.columns.map(column => ({ ...column, title: titleOf(column.name) })), layout.term];
            letters = [6, ...columns.map(column => column.title.length + 1)];
            picker.show(columns);
            fill(titles, cells([timeTitle(), 'Partition', 'Offset', 'Key', 'Value', 'Size'],
                columns.map(({ name, title, isSearched }) => h(isSearched ? 'span.cell.searched' : 'span.cell', { title: name }, title))));
            fit([]);
        },
        append(more) {
            rows.append(...more.map(rowOf));
            this.element.hidden &&= !rows.childElementCount;
            fit(more);
        },
        prepend(newest, rowsMax) {
            rows.prepend(...newest.map(rowOf).reverse());
            while (rows.childElementCount > rowsMax) rows.lastChild.remove();
            fit(newest);
        },

        /** Brings the record of a shared link into view. If newer records have displaced it, it is shown above the list. */
        showLinked() {
            rows.querySelector('[open]')?.scrollIntoView({ block: 'nearest' });
            const [, partition, offset] = /^(\d+)-(\d+)$/.exec(wanted) ?? [];
            wanted = null;
            if (!offset) return;
            const body = h('div.list');
            fill(linked, h('section', h('h2', 'The linked record', h('span.faint', `partition ${partition}, offset ${offset}`)), body));
            showRecord(body, topic, { partition, offset }, signal, options);
        },
        offer,
        focus: index => rows.children[index]?.firstElementChild.focus({ preventScroll: true }),
    };
}
