// What keeps a group from its records: open transactions, deletions, and partitions without a leader.
import { visible } from '../shared/bytes.js';
import { h } from '../shared/dom.js';
import { counted, duration } from '../shared/format.js';
import { notice } from '../shared/widgets.js';

/** @typedef {{ topic: string, partition: number }} Partition */
/** @typedef {Partition & { records: number | null, heldBack: number | null }} PartitionLag */
/** @typedef {{ transactionalId: string, age: number, timeout: number, partitions: Partition[] }} Transaction */

const namedMax = 10;

/** @param {Partition[]} partitions */
const firstListed = partitions => partitions.slice(0, namedMax).map(one => `${one.topic}/${one.partition}`).join(', ')
    + (partitions.length > namedMax ? ` and ${counted(partitions.length - namedMax, 'other partition')}` : '');

/**
 * @param {Transaction[] | null} transactions Null if they could not be listed.
 * @param {PartitionLag[]} partitions
 */
export function transactionNotices(transactions, partitions) {
    if (!transactions) {
        return notice('warn', h('strong', 'Reading waits for an open transaction'),
            h('small', `It has written to ${firstListed(partitions.filter(one => one.heldBack))}. `,
                'Its id is unknown, because a transaction coordinator does not respond.'));
    }
    return transactions.map(({ transactionalId, age, timeout, partitions: written }) => notice('warn',
        h('strong', `Reading waits for the transaction of ${visible(transactionalId)}, open for ${duration(age)}`),
        h('small', `It has written to ${firstListed(written)}, and is aborted after ${duration(timeout)}.`)));
}

/** @param {(Partition & { records: number })[]} deleted */
export function deletedNotice(deleted) {
    const records = deleted.reduce((sum, one) => sum + one.records, 0);
    return records > 0 && notice('bad', h('strong', `${counted(records, 'unread record')} deleted from the log`),
        h('small', `The committed offset is before the log start in ${firstListed(deleted)}. The lag does not count these records.`));
}

/** @param {PartitionLag[]} partitions */
export function unknownLagNotice(partitions) {
    const unknown = partitions.filter(one => one.records === null);
    return unknown.length > 0 && notice('warn', h('strong', `The lag is unknown in ${firstListed(unknown)}`),
        h('small', 'No leader has reported the end. The group cannot read a partition without a leader. ',
            h('a', { href: '/console/cluster' }, 'See why')));
}
