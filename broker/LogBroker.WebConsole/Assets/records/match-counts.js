// Feeds the histogram above a search's matches: from the matches themselves if the page has all, or else from a count by the brokers.
import { go, stream, topicAddress } from '../shared/api.js';
import { fill, h } from '../shared/dom.js';
import { histogram } from './histogram.js';
import { failure } from '../shared/widgets.js';

/**
 * @param {string} topic
 * @param {Record<string, string>} parameters The search.
 * @param {AbortSignal} signal
 */
export function matchCounts(topic, parameters, signal) {
    const chart = histogram((from, until) => go(topicAddress(topic, 'records', { ...parameters, from, until })), signal);
    let isCounted = false;

    /** @param {number[]} times Of the matches so far, oldest first. */
    async function countAll(times) {
        const stop = new AbortController();
        signal.addEventListener('abort', () => stop.abort());

        // It is pressed, not clicked, because the next update may replace its parent before the button is released.
        const stopButton = h('button.plain', { onpointerdown: () => stop.abort(), onclick: () => stop.abort() }, 'Stop');
        let last = { intervals: [], intervalMs: 1, progress: { fraction: 0, isFinished: false } };
        const draw = (/** @type {unknown} */ note) => chart.draw(last.intervals, last.intervalMs, !last.progress.isFinished && note);
        const percent = () => `${Math.floor(100 * last.progress.fraction)} %`;
        draw(['Counting… ', stopButton]);
        try {
            const options = { body: { oldest: times[0], newest: times[times.length - 1] }, signal: stop.signal };
            for await (const lines of stream('POST counts', { ...parameters, topic }, options)) {
                last = lines.at(-1) || last;
                draw([`Counting: ${percent()} `, stopButton]);
            }
        } catch (error) {
            if (!stop.signal.aborted) {
                fill(chart.element, failure(error));
                return;
            }
        }
        draw(`The count stopped at ${percent()}`);
    }

    /**
     * @param {number[]} times Of the matches so far.
     * @param {boolean} areAll
     */
    function show(times, areAll) {
        if (isCounted) return;
        isCounted = true;
        const sorted = [...times].sort((one, other) => one - other);
        if (!areAll) countAll(sorted);
        else if (sorted[0] !== sorted.at(-1)) chart.draw(sorted.map(startMs => ({ startMs, count: 1 })), 1, null);
    }
    return { element: chart.element, show };
}
