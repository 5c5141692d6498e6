// The records and bytes of a topic. They are sums over the partitions whose leaders have reported.
import { unknown } from '../shared/format.js';

/** @typedef {{ partitions: number, uncounted: number, records: number, isTable: boolean | null, mirror: unknown }} Summary */

/**
 * Marks a sum that lacks some partitions as a lower bound.
 * @param {Summary} topic
 * @param {string} sum
 */
export function partialSum({ partitions, uncounted }, sum) {
    if (uncounted === partitions) return unknown;
    return uncounted ? `≥ ${sum}` : sum;
}

/**
 * A table or a mirror has offsets without records, so its count is an upper bound, and no bound at all if it lacks partitions too.
 * @param {Summary} topic
 * @param {string} records
 * @param {string} atMost Goes before an upper bound.
 */
export function recordCount(topic, records, atMost) {
    if (!topic.isTable && !topic.mirror) return partialSum(topic, records);
    if (topic.uncounted) return unknown;
    return topic.records ? `${atMost} ${records}` : records;
}
