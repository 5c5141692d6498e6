// The number of a search's matches over time, as bars. A click on a bar narrows the search to its interval.
import { fill, h } from '../shared/dom.js';
import { counted, time } from '../shared/format.js';
import { onZoneChange, utcPosition } from '../shared/time-zone.js';

/** @typedef {{ startMs: number, count: number }} Interval */

const barsMax = 72;
const [second, minute, hour, day] = [1000, 60000, 3600000, 86400000];

/** @type {[unitMs: number, name: string, multiples: number[]][]} */
const units = [
    [1, 'millisecond', [1, 10, 20, 50, 100, 200, 500]], [second, 'second', [1, 2, 5, 10, 30]], [minute, 'minute', [1, 2, 5, 10, 30]],
    [hour, 'hour', [1, 2, 3, 6, 12]], [day, 'day', [1, 2, 7, 14, 30, 90, 365]],
];
const widths = units.flatMap(([unitMs, name, multiples]) => multiples.map(n => ({ ms: n * unitMs, text: n > 1 ? counted(n, name) : name })));

/**
 * Merges intervals into the narrowest bars that fit.
 * @param {Interval[]} intervals At least one, oldest first.
 * @param {number} intervalMs
 */
function barsOf(intervals, intervalMs) {
    const [first, last] = [intervals[0].startMs, intervals[intervals.length - 1].startMs];
    const days = Math.ceil((last - first + 1) / barsMax / day);
    const width = widths.find(({ ms }) => ms % intervalMs === 0 && last - first < ms * barsMax)
        || { ms: days * day, text: counted(days, 'day') };
    const firstBar = Math.floor(first / width.ms);
    const bars = Array.from(
        { length: Math.floor(last / width.ms) - firstBar + 1 }, (_, i) => ({ startMs: (firstBar + i) * width.ms, count: 0 }));
    for (const { startMs, count } of intervals) bars[Math.floor(startMs / width.ms) - firstBar].count += count;
    return { width, bars };
}

/** @param {number} milliseconds */
const shortTime = milliseconds => time(milliseconds).replace(/(:00)?\.000$/, '');

/**
 * @param {(from: string, until: string) => void} narrow
 * @param {AbortSignal} signal
 */
export function histogram(narrow, signal) {
    const element = h('div.histogram');

    /** @type {Parameters<typeof draw> | undefined} */
    let drawn;
    onZoneChange(signal, () => drawn && draw(...drawn));

    /**
     * @param {Interval[]} intervals Oldest first.
     * @param {number} intervalMs
     * @param {unknown} note Says how far the count is, unless it is complete.
     */
    function draw(intervals, intervalMs, note) {
        drawn = [intervals, intervalMs, note];
        if (!intervals.length) {
            fill(element, note && h('p.axis', h('span', note)));
            return;
        }
        const { width, bars } = barsOf(intervals, intervalMs);
        const highest = Math.max(...bars.map(bar => bar.count));
        const [start, end] = [bars[0].startMs, bars[bars.length - 1].startMs + width.ms];
        const total = counted(bars.reduce((sum, bar) => sum + bar.count, 0), 'match', 'matches');

        /** @param {Interval} bar */
        function barOf({ startMs, count }) {
            const filled = h('span');
            filled.style.height = count ? `max(2px, ${100 * count / highest}%)` : '0';
            const title = `${counted(count, 'match', 'matches')} from ${shortTime(startMs)}`;
            const onclick = () => narrow(utcPosition(startMs), utcPosition(startMs + width.ms));
            return h('div', { title, onclick: count > 0 && startMs >= 0 && onclick }, filled);
        }
        fill(element,
            h('div.bars', { role: 'img', 'aria-label': `${total} from ${shortTime(start)} to ${shortTime(end)}` }, bars.map(barOf)),
            h('p.axis', h('span', shortTime(start)),
                h('span', note || `${total} in all, up to ${highest.toLocaleString('en-US')} per ${width.text}`), h('span', shortTime(end))));
    }
    return { element, draw };
}
