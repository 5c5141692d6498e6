// The list of work queues.
import { ask, remember, withQuery } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { count, duration, unknown } from '../shared/format.js';
import { queueBadge } from './queue-state.js';
import { empty, heading, refreshed, searchBox, table } from '../shared/widgets.js';

/** @typedef {import('./queue-state.js').Counts} Counts */
/** @typedef {{ name: string, topics: string[], workers: number, blockedBy: string, total: Counts | null }} Listed */

/** @type {import('./queue-state.js').Column<Listed>[]} */
const columns = [
    ['Queue', ({ name }) => h('a', { href: withQuery('/console/queue', { name }) }, name), 'name'],
    ['State', ({ blockedBy, total }) => queueBadge(blockedBy, total)],
    ['Topics', ({ topics }) => topics.join(', ') || unknown, 'wide'],
    ['Workers', ({ workers }) => count(workers), 'number.wide'],
    ['Unfinished', ({ total }) => count(total && total.unfinished), 'number'],
    ['Oldest ready', ({ total }) => duration(total && total.oldestReadyAge), 'number.wide'],
    ['Dead', ({ total }) => count(total && total.dead), 'number.wide'],
];

/** @param {{ query: URLSearchParams, signal: AbortSignal }} context */
export function queuesView({ query, signal }) {
    let filter = query.get('filter') || '';
    const list = refreshed(signal, () => ask('GET queues', {}, { signal }), (/** @type {Listed[]} */ queues) => {
        const shown = queues.filter(queue => queue.name.toLowerCase().includes(filter.trim().toLowerCase()));
        if (shown.length) return table('Table of queues', columns, shown);
        return queues.length ? empty('No queue name contains this', 'Try a shorter filter.')
            : empty('No queues yet', 'Start a queue handler or a share consumer, or use ', h('code', 'logbroker queue create'), '.');
    });

    /** @param {{ target: HTMLInputElement }} event */
    function oninput(event) {
        filter = event.target.value;
        remember({ filter });
        list.redraw();
    }
    return [heading('Queues'), h('div.toolbar', searchBox('Filter queues', { value: filter, oninput })), list];
}
