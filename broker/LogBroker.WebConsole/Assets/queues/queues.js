// The list of work queues.
import { topicLinks } from '../connections/connections.js';
import { gapNotice } from '../samples/history.js';
import { readerAddress, trendBadge, trendRank, trendText } from '../samples/lag.js';
import { sparklines } from '../samples/sparklines.js';
import { ask } from '../shared/api.js';
import { visible } from '../shared/bytes.js';
import { h } from '../shared/dom.js';
import { count, duration } from '../shared/format.js';
import { list } from '../shared/list.js';
import { newQueueButton } from './new-queue.js';
import { queueBadge } from './queue-state.js';
import { empty, heading, refreshed } from '../shared/widgets.js';

/**
 * @typedef {object} Listed
 * @property {string} name
 * @property {string[]} topics
 * @property {number} workers
 * @property {string} blockedBy
 * @property {import('./queue-state.js').Counts | null} total
 * @property {import('../samples/lag.js').Lag | null} lag
 */

/** @param {{ signal: AbortSignal }} context */
export function queuesView({ signal }) {
    const lags = sparklines('queue', 'lag', signal, () => queues.redraw());

    /** @type {import('../shared/list.js').Column<Listed>[]} */
    const columns = [
        ['Queue', ({ name }) => h('a', { href: readerAddress('queue', name) }, visible(name)), 'name', ({ name }) => name],
        ['State', ({ blockedBy, total, lag }) => queueBadge(blockedBy, total, lag), '', ({ blockedBy }) => blockedBy],
        ['Topics', ({ topics }) => topicLinks(topics), 'topics.roomy', ({ topics }) => topics[0]],
        ['Workers', ({ workers }) => count(workers), 'number.roomy', ({ workers }) => workers],
        ['Unfinished', ({ name, total }) => lags.cell(name, count(total && total.unfinished)), 'number',
            ({ total }) => total && total.unfinished],
        ['Trend', ({ lag }) => trendBadge(lag), 'wide', ({ lag }) => trendRank(lag)],
        ['Oldest ready', ({ total }) => duration(total && total.oldestReadyAge), 'number.wide',
            ({ total }) => total && total.oldestReadyAge],
        ['Dead in total', ({ total }) => count(total && total.dead), 'number.wide', ({ total }) => total && total.dead],
    ];
    const queues = list({
        noun: 'queue', columns, sort: 'queue',
        text: ({ name, topics, lag }) => `${name} ${topics.join(' ')} ${trendText(lag)}`,
        onShown: shown => lags.load(shown.map(({ name }) => name)),
        none: () => empty('No queues yet', 'Create one here, or start a queue handler or a share consumer.'),
    });
    const draw = (/** @type {{ queues: Listed[], gaps: string[] }} */ loaded) => [gapNotice(loaded.gaps), queues.of(loaded.queues)];
    return [heading('Queues', { actions: newQueueButton() }), refreshed(signal, () => ask('GET queues', {}, { signal }), draw)];
}
