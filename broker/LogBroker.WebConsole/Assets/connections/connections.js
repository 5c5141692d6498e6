// The gRPC and Kafka connections of all nodes, or of one.
import { nodeAddress } from '../cluster/nodes.js';
import { gapNotice } from '../samples/history.js';
import { bytesPerSecond, perSecond } from '../samples/units.js';
import { ask, topicAddress } from '../shared/api.js';
import { visible } from '../shared/bytes.js';
import { h } from '../shared/dom.js';
import { count, duration, unknown } from '../shared/format.js';
import { keepInAddress, list } from '../shared/list.js';
import { check, empty, heading, notice, refreshed } from '../shared/widgets.js';

/** @typedef {Record<'recordsIn' | 'bytesIn' | 'recordsOut' | 'bytesOut' | 'nodeId' | 'age' | 'topicCount', number>} Figures */
/** @typedef {Figures & Record<'protocol' | 'clientId' | 'software' | 'user' | 'address', string> & { topics: string[] }} Connection */
/** @typedef {import('../shared/list.js').Column<Connection>} Column */

const consoleId = 'logbroker-console';
const topicsMax = 2;

/** @param {string} clientId */
export const clientName = clientId => visible(clientId) || h('span.faint', 'no client id');

/** @type {(records: number, bytes: number) => unknown} */
export const rateCell = (records, bytes) => (bytes ? [perSecond(records), h('small', bytesPerSecond(bytes))] : h('span.faint', unknown));

/**
 * Links to the first topics of a list.
 * @param {string[]} topics
 * @param {number} total
 */
export const topicLinks = (topics, total = topics.length) => [
    topics.slice(0, topicsMax).map((topic, i) => [i > 0 && ', ', h('a', { href: topicAddress(topic, 'overview') }, topic)]),
    total > topicsMax && h('span.faint', ` and ${count(total - topicsMax)} more`),
    total === 0 && h('span.faint', unknown),
];

/** @param {Connection} one */
const protocolOf = one => (one.protocol === 'kafka' ? 'Kafka' : 'gRPC');

/** @type {Column[]} */
const columns = [
    ['Client id', one => [h('span.strong', clientName(one.clientId)), h('small', h('code', one.address))], 'name', one => one.clientId],
    ['Software', one => [visible(one.software) || unknown, h('small', protocolOf(one))], 'name.wide', one => one.software],
    ['User', one => visible(one.user) || unknown, 'name.roomy', one => one.user],
    ['Node', one => h('a', { href: nodeAddress(one.nodeId) }, `Node ${one.nodeId}`), 'nowrap.wide', one => one.nodeId],
    ['Topics', one => topicLinks(one.topics, one.topicCount), 'topics.roomy', one => one.topics[0]],
    ['Writes', one => rateCell(one.recordsIn, one.bytesIn), 'number', one => one.recordsIn],
    ['Reads', one => rateCell(one.recordsOut, one.bytesOut), 'number', one => one.recordsOut],
    ['Open for', one => duration(Math.floor(one.age)), 'number.wide', one => one.age],
];

/**
 * @param {AbortSignal} signal
 * @param {number} [node] Only this node's connections.
 */
export function connectionList(signal, node) {
    let withConsole = new URLSearchParams(location.search).has('console');

    /** @param {{ target: HTMLInputElement }} event */
    function onchange(event) {
        withConsole = event.target.checked;
        keepInAddress({ console: withConsole });
        view.redraw();
    }
    const connections = list({
        noun: 'connection', sort: 'client-id', columns: columns.filter(([title]) => !node || title !== 'Node'),
        text: one => [one.clientId, one.software, protocolOf(one), one.user, one.address, `node ${one.nodeId}`, ...one.topics].join(' '),
        tools: check('Include the console', { checked: withConsole, onchange }),
        none: () => empty('No client is connected', h('a', { href: '/console/cluster' }, 'The first page'), ' shows how to connect.'),
    });

    /** @param {{ connections: Connection[], onlyOwn: boolean, gaps: string[] }} loaded */
    const draw = loaded => [
        gapNotice(node ? [] : loaded.gaps),
        h('div', loaded.onlyOwn
            && notice('note', 'You see only your own connections, because you have no permission to describe the cluster.')),
        connections.of(loaded.connections.filter(one => withConsole || one.clientId !== consoleId)
            .sort((a, b) => a.nodeId - b.nodeId || (a.address < b.address ? -1 : 1))),
    ];
    const view = refreshed(signal, () => ask('GET connections', { node }, { signal }), draw);
    return view;
}

/** @param {{ signal: AbortSignal }} context */
export const connectionsView = ({ signal }) => [heading('Connections'), connectionList(signal)];
