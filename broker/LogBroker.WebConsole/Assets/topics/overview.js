// The overview of a topic: its charts, its producers, and the groups and queues that read it.
import { clientName, rateCell } from '../connections/connections.js';
import { historySection } from '../samples/history.js';
import { lagColumns, readerAddress } from '../samples/lag.js';
import { trafficCharts, trafficMeasures } from '../samples/traffic-charts.js';
import { perSecond } from '../samples/units.js';
import { ask, withQuery } from '../shared/api.js';
import { visible } from '../shared/bytes.js';
import { h } from '../shared/dom.js';
import { count, unknown } from '../shared/format.js';
import { list } from '../shared/list.js';
import { refreshed, section } from '../shared/widgets.js';

/** @typedef {{ clientId: string, user: string, software: string, connections: number, recordsIn: number, bytesIn: number }} Producer */
/** @typedef {import('../samples/lag.js').TopicLag} TopicLag */
/** @typedef {TopicLag & { kind: string }} Reader */

/** @type {import('../shared/list.js').Column<Producer>[]} */
const producerColumns = [
    ['Client id', one => h('a', { href: withQuery('/console/connections', { filter: one.clientId }) }, clientName(one.clientId)), 'name',
        one => one.clientId],
    ['Software', one => visible(one.software) || unknown, 'name.wide', one => one.software],
    ['User', one => visible(one.user) || unknown, 'name.wide', one => one.user],
    ['Connections', one => (one.connections ? count(one.connections) : h('span.faint', 'closed')), 'number', one => one.connections],
    ['Writes', one => rateCell(one.recordsIn, one.bytesIn), 'number', one => one.recordsIn],
];

/** @type {import('../shared/list.js').Column<Reader>[]} */
const readerColumns = [
    ['Name', one => [h('a', { href: readerAddress(one.kind, one.name) }, visible(one.name)), h('span.tag', one.kind)], 'name',
        one => one.name],
    ...lagColumns((/** @type {Reader} */ one) => count(one.lag.records)),
    ['Reads', one => perSecond(one.lag.rate), 'number.wide', one => one.lag.rate],
];

/** @param {{ topic: string, signal: AbortSignal }} context */
export function overviewView({ topic, signal }) {
    const producers = list({
        noun: 'producer', id: 'producers', columns: producerColumns, sort: '-writes', pageRows: 20,
        text: one => `${one.clientId} ${one.software} ${one.user}`,
        none: () => h('p.faint', 'No client has written to this topic in the last 5 minutes.'),
    });
    const readers = list({
        noun: 'group or queue', plural: 'groups and queues', id: 'readers', columns: readerColumns, sort: '-lag', pageRows: 20,
        text: one => `${one.name} ${one.kind}`,
        none: () => h('p.faint', 'No group or queue reads this topic.'),
    });
    const charts = historySection(trafficCharts, load => Promise.all([
        load({ kind: 'topic', names: [topic], measures: trafficMeasures }),
        load({ kind: 'group', topic, measures: ['lag'] }),
    ]), signal);

    /** @param {{ producers: Producer[], groups: TopicLag[], queues: TopicLag[], onlyOwn: boolean }} clients */
    const draw = clients => [
        section('Producers', producers.of(clients.producers),
            clients.onlyOwn && h('small', 'You see only your own producers, because you have no permission to describe the cluster.')),
        section('Groups and queues', readers.of(
            [...clients.groups.map(one => ({ ...one, kind: 'group' })), ...clients.queues.map(one => ({ ...one, kind: 'queue' }))])),
    ];
    return [charts, refreshed(signal, () => ask('GET topic-clients', { topic }, { signal }), draw)];
}
