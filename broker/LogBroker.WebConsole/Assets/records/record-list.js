// A list of records, each of which opens in place.
import { visible } from '../shared/bytes.js';
import { h } from '../shared/dom.js';
import { size, time } from '../shared/format.js';
import { showRecord } from './record.js';
import { notice } from '../shared/widgets.js';

/** Says which partitions a list leaves out. */
export const offlineNotice = offline => offline.length > 0 && notice('warn', h('strong', 'Records are missing here. '),
    `Partition ${offline.slice(0, 10).map(one => `${one.partition} is ${one.state}`).join(', ')}`,
    offline.length > 10 ? ', and more. ' : '. ',
    h('a', { href: '/console/cluster' }, 'See why'));

/** Marks a word, and brings it into view when it lies far behind. */
function marked(text, word) {
    const at = word ? text.toLowerCase().indexOf(word.toLowerCase()) : -1;
    if (at < 0) return text;
    const before = at > 48 ? '…' + text.slice(at - 28, at) : text.slice(0, at);
    return [before, h('mark', text.slice(at, at + word.length)), text.slice(at + word.length)];
}

function preview(bytes, word, none) {
    if (!bytes?.bytes) return h('span.faint', bytes ? 'empty' : none);
    return bytes.isHex ? [h('span.tag', 'hex'), bytes.text.replace(/../g, '$& ')] : marked(visible(bytes.text), word);
}

/** The arrow keys, j and k move between rows. */
function move(event) {
    const step = { ArrowDown: 'next', j: 'next', ArrowUp: 'previous', k: 'previous' }[event.key];
    if (!step || !event.target.matches('summary') || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    event.target.parentElement[`${step}ElementSibling`]?.firstElementChild.focus();
}

export function recordList(topic, signal, word) {
    const rows = h('div.rows', { onkeydown: move });
    const cells = (...content) => ['time', 'partition', 'offset', 'key', 'value', 'size'].map((name, i) => h(`span.${name}`, [content[i]]));
    function rowOf(row) {
        const body = h('div');
        return h('details', { ontoggle: event => event.target.open && showRecord(body, topic, row, signal) },
            h('summary.row', cells(time(row.time), `${row.partition}`, `${row.offset}`, preview(row.key, word, 'none'),
                preview(row.value, word, 'tombstone'), size(row.value?.bytes ?? 0))),
            body);
    }
    return {
        element: h('div.list', h('div.row.titles', cells('Time (UTC)', 'Partition', 'Offset', 'Key', 'Value', 'Size')), rows),
        get length() {
            return rows.childElementCount;
        },

        /** True while somebody reads a record, or moves through the rows by keyboard. */
        get isInUse() {
            return rows.querySelector('[open], :focus-visible') !== null;
        },
        append: more => rows.append(...more.map(rowOf)),
        prepend(newest, rowsMax) {
            rows.prepend(...newest.map(rowOf).reverse());
            while (rows.childElementCount > rowsMax) rows.lastChild.remove();
        },
        focus: index => rows.children[index]?.firstElementChild.focus({ preventScroll: true }),
    };
}
