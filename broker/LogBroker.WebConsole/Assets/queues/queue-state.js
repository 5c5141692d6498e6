// The counts of a queue and the reasons why it delivers nothing, as all queue pages show them.
import { badge } from '../shared/widgets.js';

/** @typedef {'ready' | 'held' | 'waiting' | 'blockedByKey' | 'deadLettering'} State */
/** @typedef {'accepted' | 'dead' | 'cancelled' | 'expired' | 'filtered' | 'invalidSchedules'} Total */
/** @typedef {Record<State | Total | 'unfinished' | 'unexamined' | 'oldestReadyAge', number>} Counts */

/** @type {[State, string][]} */
export const states = [
    ['ready', 'Ready'], ['held', 'Held'], ['waiting', 'Waiting'], ['blockedByKey', 'Blocked by key'], ['deadLettering', 'Dead-lettering'],
];

/** @type {Record<string, [kind: string, title: string]>} */
const reasons = {
    noWorker: ['warn', 'No worker'],
    lockLimit: ['warn', 'Lock limit'],
    key: ['note', 'Waiting for keys'],
    memory: ['bad', 'Memory limit'],
    deadLetterTopic: ['bad', 'Dead letters fail'],
    openTransaction: ['warn', 'Open transaction'],
    coordinator: ['bad', 'No coordinator'],
    leader: ['bad', 'No leader'],
};

/** @param {string} blockedBy */
export const reasonOf = blockedBy => reasons[blockedBy] || ['warn', 'Blocked'];

/**
 * @param {string} blockedBy
 * @param {Counts | null} counts
 * @param {import('../samples/lag.js').Lag | null} lag Of the whole queue.
 */
export function queueBadge(blockedBy, counts, lag) {
    if (blockedBy !== 'none') return badge(...reasonOf(blockedBy));
    if (!counts) return badge('note', 'Loading');
    if (lag?.trend === 'failing' && counts.dead > 0) return badge('bad', 'Failing');
    if (!counts.unfinished) return badge('good', 'Idle');

    // A job waits for its time, or for its next attempt after a failure.
    return counts.unfinished === counts.waiting ? badge('note', 'Waiting') : badge('good', 'Working');
}
