// The dialogs that change a queue's filter, and that purge it.
import { ask } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { count, counted } from '../shared/format.js';
import { onGroup, permitted } from '../shared/permissions.js';
import { confirm, field, input, notice, table } from '../shared/widgets.js';

/** @typedef {{ topic: string, partition: number, start: number, skipped: number | null, left: number }} Partition */

/** @param {Partition} one */
const nameOf = one => `${one.topic}/${one.partition}`;

/** @type {import('../shared/list.js').Column<Partition>[]} */
const columns = [['Partition', nameOf, 'name'], ['Skipped', one => count(one.skipped), 'number']];

/**
 * Says which records a purge leaves; empty if there are none.
 * @param {Partition[]} partitions
 */
function leftText(partitions) {
    const blocked = partitions.filter(one => one.left > 0);
    if (!blocked.length) return '';
    const records = counted(blocked.reduce((sum, one) => sum + one.left, 0), 'record');
    const places = blocked.length === 1 ? nameOf(blocked[0]) : counted(blocked.length, 'partition');
    return `An open transaction keeps up to ${records} of ${places} in the queue. Purge again when it has ended.`;
}

/**
 * @param {string} queue
 * @param {() => Promise<unknown>} changed
 */
export function filterButton(queue, changed) {
    async function load() {
        /** @type {{ definition: { filter: string | null } }} */
        const { definition } = await ask('GET queue', { queue });
        return {
            title: `Change the filter of ${queue}?`,
            content: [
                h('p', 'Records that do not match are finished without a delivery. ',
                    'The change applies to the records that the queue has not examined yet.'),
                field('Filter', input({ name: 'filter', value: definition.filter || '' }),
                    'A query, as in search: header.type = refund and value.total > 100. Empty: all records.'),
            ],
            verb: 'Change',
            replaces: definition.filter,
            /** @param {Record<string, string>} values */
            async act({ filter }) {
                await ask('POST queue-filter', { queue }, { body: { filter } });
                await changed();
                return `Changed the filter of ${queue}`;
            },
        };
    }
    const onclick = () => confirm({ title: `The filter of ${queue}`, load });
    return permitted(h('button', { onclick }, 'Change filter…'), onGroup('alterConfigs', queue));
}

/**
 * @param {string} queue
 * @param {() => Promise<unknown>} changed
 */
export function purgeButton(queue, changed) {
    async function load() {
        /** @type {Partition[]} */
        const partitions = await ask('GET queue-purge', { queue });
        const total = partitions.reduce((sum, one) => sum + (one.skipped || 0), 0);
        const starts = new Map(partitions.map(one => [nameOf(one), one.start]));
        const atLeast = partitions.some(one => one.skipped === null) ? 'at least ' : '';
        return {
            title: `Skip ${atLeast}${counted(total, 'unfinished record')} of ${queue}?`,
            content: [
                table('The plan', columns, partitions),
                leftText(partitions) && notice('warn', leftText(partitions)),
                h('p', 'The queue also skips scheduled records, and those that arrive until you confirm. It forgets ',
                    'its locks, attempts and totals. The records stay in their topics, and other queues and groups still get them.'),
            ],
            verb: 'Purge',
            isDangerous: true,
            replaces: partitions,

            // Workers move the starts forward all the time, which only leaves less to skip.
            hasChanged: (/** @type {Partition[]} */ now) =>
                now.some(one => !starts.has(nameOf(one)) || one.start < Number(starts.get(nameOf(one)))),
            async act() {
                const left = leftText(await ask('POST queue-purge', { queue }));
                await changed();
                if (left) throw new Error(`Purged ${queue} in part. ${left}`);
                return `Purged ${queue}`;
            },
        };
    }
    return permitted(h('button.caution', { onclick: () => confirm({ title: `Purge ${queue}`, load }) }, 'Purge…'), onGroup('read', queue));
}
