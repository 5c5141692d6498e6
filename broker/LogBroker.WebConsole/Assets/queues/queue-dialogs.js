// The dialog that purges a queue.
import { ask } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { count, counted } from '../shared/format.js';
import { confirm, table } from '../shared/widgets.js';

/** @typedef {{ topic: string, partition: number, unfinished: number | null }} Partition */

/** @type {import('../shared/list.js').Column<Partition>[]} */
const columns = [['Partition', one => `${one.topic}/${one.partition}`, 'name'], ['Skipped', one => count(one.unfinished), 'number']];

/**
 * @param {string} queue
 * @param {() => Promise<unknown>} changed
 */
export function purgeButton(queue, changed) {
    async function load() {
        /** @type {Partition[]} */
        const partitions = await ask('GET queue-purge', { queue });
        const total = partitions.reduce((sum, one) => sum + (one.unfinished || 0), 0);
        const atLeast = partitions.some(one => one.unfinished === null) ? 'at least ' : '';
        return {
            title: `Skip ${atLeast}${counted(total, 'unfinished record')} of ${queue}?`,
            content: [
                table('The plan', columns, partitions),
                h('p', 'The queue also skips scheduled records, and those that arrive until you confirm. It forgets ',
                    'its locks, attempts and totals. The records stay in their topics, and other queues and groups still get them.'),
            ],
            verb: 'Purge',
            isDangerous: true,
            async act() {
                await ask('POST queue-purge', { queue });
                await changed();
                return `Purged ${queue}`;
            },
        };
    }
    return h('button.caution', { onclick: () => confirm({ title: `Purge ${queue}`, load }) }, 'Purge…');
}
