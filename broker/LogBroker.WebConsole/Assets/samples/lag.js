// The lag of a group or queue in words: whether it grows, and when it will be gone.
import { groupAddress, withQuery } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { count, counted, duration, unknown } from '../shared/format.js';
import { badge } from '../shared/widgets.js';
import { perSecond } from './units.js';

/**
 * @typedef {'unknown' | 'caughtUp' | 'keepingUp' | 'heldBack' | 'shrinking' | 'steady' | 'stalled' | 'growing' | 'failing'} Trend
 */

/**
 * @typedef {object} Lag
 * @property {number | null} records
 * @property {number | null} heldBack The offsets after the lag that open transactions hold back.
 * @property {number | null} seconds The age of the next record.
 * @property {number | null} slope The change per second.
 * @property {number | null} rate The records that are committed or finished per second.
 * @property {number} deadRate The part of a queue's rate that is dead records.
 * @property {number | null} goneIn In seconds.
 * @property {boolean} isEmpty True for a group without members.
 * @property {Trend} trend
 */

/** @typedef {{ name: string, topic: string, lag: Lag }} TopicLag */

/** @type {Trend[]} From the best to the worst. */
const trends = ['caughtUp', 'keepingUp', 'heldBack', 'shrinking', 'steady', 'stalled', 'growing', 'failing'];

/** @param {Lag | null} lag */
export const trendRank = lag => (lag && lag.trend !== 'unknown' ? trends.indexOf(lag.trend) : null);

/** @param {Lag} lag */
export const isBehind = lag => trends.indexOf(lag.trend) >= trends.indexOf('shrinking');

/**
 * True if nothing is late, but nothing is finished either. The jobs of a queue may all be waiting for their next attempt.
 * @param {Lag} lag
 */
const isIdle = lag => lag.trend === 'keepingUp' && lag.rate === 0;

/**
 * A lag is bad while it grows, and so is a queue whose jobs fail.
 * @param {Lag} lag
 */
export function lagKind(lag) {
    if (isIdle(lag)) return 'note';
    if (!isBehind(lag)) return lag.trend === 'heldBack' ? 'warn' : 'good';
    if (lag.trend === 'failing') return 'bad';
    return lag.trend !== 'steady' && (lag.slope || 0) > 0 ? 'bad' : 'warn';
}

/** @param {number | null | undefined} offsets */
export const heldBackNote = offsets => (offsets ? h('small', `${count(offsets)} held back by a transaction`) : null);

/** @type {(kind: string, name: string) => string} */
export const readerAddress = (kind, name) => (kind === 'group' ? groupAddress(name) : withQuery('/console/queue', { name }));

/**
 * An estimate deserves no more than one unit.
 * @param {number} seconds
 */
function roughly(seconds) {
    const [size, name] = seconds < 90 ? [1, 's'] : seconds < 5400 ? [60, 'min'] : seconds < 172800 ? [3600, 'h'] : [86400, 'd'];
    return `${Math.max(1, Math.round(seconds / size))} ${name}`;
}

/** @param {Lag | null} lag */
export function trendText(lag) {
    if (!lag) return unknown;
    const grows = `Grows by ${perSecond(lag.slope)}`;
    return {
        unknown,
        caughtUp: 'Caught up',
        keepingUp: isIdle(lag) ? 'Nothing overdue' : 'Keeps up',
        heldBack: 'Held back',
        shrinking: `Gone in ${roughly(lag.goneIn || 0)}`,
        steady: 'Stays behind',
        stalled: (lag.slope || 0) > 0 ? `Stalled, ${grows.toLowerCase()}` : 'Stalled',
        growing: grows,
        failing: 'Jobs fail',
    }[lag.trend];
}

/** @param {Lag | null} lag */
export const trendBadge = lag => (!lag || lag.trend === 'unknown' ? unknown : badge(lagKind(lag), trendText(lag)));

/**
 * Completes a sentence whose subject is a group or queue that is behind.
 * @param {Lag} lag
 */
export function lagPredicate(lag) {
    const amount = counted(lag.records, 'record') + (lag.seconds ? ` (${roughly(lag.seconds)})` : '');
    if (lag.trend === 'failing') {
        const percent = Math.round((100 * lag.deadRate) / (lag.rate || lag.deadRate));
        return `is failing: ${percent} % of the jobs that it finished lately are dead.`;
    }
    if (lag.trend === 'growing') return `is falling behind: its lag of ${amount} grows by ${perSecond(lag.slope)}.`;
    if (lag.trend === 'shrinking') return `is catching up: its lag of ${amount} will be gone in about ${roughly(lag.goneIn || 0)}.`;
    if (lag.trend === 'steady') return `stays behind: its lag of ${amount} is not shrinking.`;
    return `has stalled with a lag of ${amount}${(lag.slope || 0) > 0 ? `, which grows by ${perSecond(lag.slope)}` : ''}.`;
}

/**
 * The columns of a list whose rows have a lag.
 * @template {{ lag: Lag | null }} Row
 * @param {(row: Row) => unknown} lagCell
 * @returns {import('../shared/list.js').Column<Row>[]}
 */
export const lagColumns = lagCell => [
    ['Lag', row => [lagCell(row), heldBackNote(row.lag && row.lag.heldBack)], 'number', ({ lag }) => lag && lag.records],
    ['Trend', ({ lag }) => trendBadge(lag), 'trend', ({ lag }) => lag && trendRank(lag)],
    ['Behind by', ({ lag }) => duration(lag && lag.seconds), 'number.wide', ({ lag }) => lag && lag.seconds],
];
