// The flow of records from producers through topics to groups and queues. The broker picks the few that are drawn.
import { isBehind, lagKind, lagPredicate, readerAddress, trendText } from '../samples/lag.js';
import { perSecond } from '../samples/units.js';
import { topicAddress, withQuery } from '../shared/api.js';
import { visible } from '../shared/bytes.js';
import { h } from '../shared/dom.js';
import { count, counted } from '../shared/format.js';
import { svg } from '../shared/svg.js';
import { notice } from '../shared/widgets.js';

/** @typedef {{ name: string, topics: { topic: string, rate: number }[] }} Producer */
/** @typedef {import('../samples/lag.js').TopicLag} TopicLag */
/** @typedef {{ kind: string, name: string, lag: import('../samples/lag.js').Lag, topics: TopicLag[] }} Reader */

/**
 * @typedef {object} Flow
 * @property {Producer[]} producers
 * @property {{ name: string, rate: number | null }[]} topics
 * @property {Reader[]} readers
 * @property {Reader[]} behind The most urgent lags.
 * @property {{ kind: string, name: string }[]} unknown The first readers whose lag is unknown.
 * @property {Record<'producers' | 'topics' | 'readers' | 'behind' | 'unknown', number>} totals
 * @property {string[]} gaps
 * @property {boolean} onlyOwn True if the producers of other users are hidden.
 */

/** @typedef {{ from: number, to: number, rate: number, kind: string }} Wire It connects two rows of adjacent columns. */

/**
 * Draws wires in a space that is one unit high for each row. Both columns are centred in it.
 * @param {Wire[]} wires
 * @param {{ left: number, right: number, rows: number, rateMax: number }} layout
 */
function drawWires(wires, { left, right, rows, rateMax }) {
    const paths = wires.map(({ from, to, rate, kind }) => {
        const [start, end] = [from + (rows - left + 1) / 2, to + (rows - right + 1) / 2];
        const width = 1.25 + (rateMax && 4.5 * Math.sqrt(rate / rateMax));
        return svg('path', { class: rate ? kind : `${kind} idle`, d: `M0 ${start}C.5 ${start} .5 ${end} 1 ${end}`, 'stroke-width': width });
    });
    return h('div.wires', svg('svg', { viewBox: `0 0 1 ${rows}`, preserveAspectRatio: 'none', 'aria-hidden': 'true' }, ...paths));
}

/** @type {(href: string, name: string, figure: string, detail: unknown, kind?: string) => HTMLElement} */
const box = (href, name, figure, detail, kind) => h('li', h(kind ? `a.behind.${kind}` : 'a', { href, title: name },
    h('span.label', name), h('span.figure', figure), h('small', detail)));

/** @type {(title: string, boxes: HTMLElement[], total: number, none: string) => HTMLElement[]} */
const column = (title, boxes, total, none) => [
    h('h3', title, total > boxes.length && h('span', `${count(boxes.length)} of ${count(total)}`)),
    h('ul', boxes.length ? boxes : h('li', h('p', none))),
];

/**
 * Orders boxes by the mean row of their topics, so that few wires cross and a refresh does not move them.
 * @template {{ name: string, topics: { topic: string }[] }} Box
 * @param {Box[]} boxes
 * @param {(topic: string) => number} rowOf
 */
function untangled(boxes, rowOf) {
    const middle = (/** @type {Box} */ { topics }) => topics.reduce((sum, { topic }) => sum + rowOf(topic), 0) / topics.length;
    return [...boxes].sort((a, b) => middle(a) - middle(b) || a.name.localeCompare(b.name));
}

/** @param {{ topic: string }[]} topics */
const namesOf = topics => topics.map(({ topic }) => topic).sort().join(', ');

/** @param {Producer} producer */
const producerBox = ({ name, topics }) => box(withQuery('/console/connections', { filter: name }), visible(name) || 'no client id',
    perSecond(topics.reduce((sum, { rate }) => sum + rate, 0)), `to ${namesOf(topics)}`);

/** @param {Reader} reader */
function readerBox({ kind, name, lag, topics }) {
    const state = lag.trend === 'unknown' ? null : trendText(lag);
    const detail = isBehind(lag) ? `Lag ${count(lag.records)} · ${state}`
        : [state, `reads ${namesOf(topics)}`].filter(Boolean).join(' · ');
    return box(readerAddress(kind, name), visible(name), perSecond(lag.rate),
        [kind === 'queue' && h('span.tag', 'queue'), detail], isBehind(lag) ? lagKind(lag) : undefined);
}

/** @param {Flow} flow */
function diagram({ topics, totals, ...flow }) {
    const rowOf = (/** @type {string} */ topic) => topics.findIndex(({ name }) => name === topic);
    const [producers, readers] = [untangled(flow.producers, rowOf), untangled(flow.readers, rowOf)];
    const writes = producers.flatMap((one, from) => one.topics.map(({ topic, rate }) => ({ from, to: rowOf(topic), rate, kind: 'flows' })));
    const reads = readers.flatMap((one, to) => one.topics.map(({ topic, lag }) =>
        ({ from: rowOf(topic), to, rate: lag.rate || 0, kind: isBehind(lag) ? lagKind(lag) : 'flows' })));
    const rows = Math.max(producers.length, topics.length, readers.length);
    const rateMax = Math.max(0, ...[...writes, ...reads].map(({ rate }) => rate));
    const topicBoxes = topics.map(({ name, rate }) => box(topicAddress(name, 'overview'), name, perSecond(rate), null));
    return h('div.card.flow',
        column('Producers', producers.map(producerBox), totals.producers, 'None in the last 5 minutes'),
        drawWires(writes, { left: producers.length, right: topics.length, rows, rateMax }),
        column('Topics', topicBoxes, totals.topics, 'Waiting for the first sample'),
        drawWires(reads, { left: topics.length, right: readers.length, rows, rateMax }),
        column('Groups and queues', readers.map(readerBox), totals.readers, 'None yet'));
}

/** @param {{ kind: string, name: string }} reader */
const readerLink = ({ kind, name }) => h('a.strong', { href: readerAddress(kind, name) }, visible(name));

/** @param {Flow} flow */
export function lagNotice({ behind, unknown, totals }) {
    const others = totals.behind - behind.length;
    return h('div', behind.length + unknown.length > 0 && notice('warn',
        behind.map(reader => h('p', `The ${reader.kind} `, readerLink(reader), ` ${lagPredicate(reader.lag)}`)),
        others > 0 && h('small', `${counted(others, 'other is', 'others are')} behind too. `,
            h('a', { href: '/console/groups' }, 'All groups by lag')),
        unknown.length > 0 && h('p', 'The lag of ', unknown.map((reader, i) => [i > 0 && ', ', readerLink(reader)]),
            totals.unknown > unknown.length && ` and ${counted(totals.unknown - unknown.length, 'other')}`,
            ' is unknown, because the leader of a partition has not reported its end.')));
}

/** @param {Flow} flow */
export const flowSection = flow => h('section',
    h('h2', 'Flow', h('span.faint', 'records per second')),
    diagram(flow),
    flow.gaps.length > 0 && h('small', flow.gaps.join(' ')),
    flow.onlyOwn && h('small', 'You see only your own producers, because you have no permission to describe the cluster.'));
