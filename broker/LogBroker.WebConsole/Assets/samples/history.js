// A page's charts of the nodes' samples, with the choice between the last minutes and the last hour.
import { ask } from '../shared/api.js';
import { chart } from '../shared/chart.js';
import { h } from '../shared/dom.js';
import { counted } from '../shared/format.js';
import { keepInAddress } from '../shared/list.js';
import { zoneName } from '../shared/time-zone.js';
import { notice, refreshed } from '../shared/widgets.js';

/** @typedef {import('../shared/chart.js').Points} Points */
/** @typedef {Record<string, Points>} Series By measure. */
/** @typedef {{ endMs: number, stepMs: number, series: Series[], gaps: string[] }} History It has the series of each name, or one total. */
/** @typedef {{ kind: string, measures: string[], names?: string[], topic?: string, node?: number, isCoarse?: boolean }} Query */

/**
 * @typedef {object} Chart
 * @property {string} title
 * @property {import('../shared/chart.js').Unit} unit
 * @property {[className: string, label: string, measure: string][]} lines
 */

export const namesMax = 1000;
const samplesPerCoarsePoint = 12;
const pointsMin = 13;

/** @type {(query: Query, signal: AbortSignal) => Promise<History>} */
export const loadHistory = (query, signal) => ask('POST history', {}, { body: { names: [], ...query }, signal });

/**
 * Makes a list of names fit a query, in which an empty list would mean all names.
 * @param {string[]} names
 */
export const namesOrNone = names => (names.length ? names.slice(0, namesMax) : ['']);

/**
 * Says which nodes' figures are missing.
 * @param {string[]} gaps
 */
export const gapNotice = gaps => h('div', gaps.length > 0 && notice('warn', gaps.join(' ')));

/**
 * Puts the series of several responses into one: it adds up their names, and lines them up with the first response.
 * @param {History[]} histories
 */
function combined(histories) {
    const [{ endMs, stepMs }] = histories;

    /** @type {Series} */
    const all = {};
    for (const history of histories) {
        const shift = Math.round((endMs - history.endMs) / stepMs);
        for (const [measure, points] of history.series.flatMap(Object.entries)) {
            all[measure] = points.map((/** @type {unknown} */ _, /** @type {number} */ i) => {
                const [sum, value] = [all[measure] ? all[measure][i] : null, points[Math.min(i + shift, points.length - 1)]];
                return value == null ? sum : (sum || 0) + value;
            });
        }
    }
    if (all.produceBatches) {
        all.meanLatency = all.produceBatches.map((batches, i) => (batches ? (all.produceSeconds[i] || 0) / batches : null));
        all.maxLatency = all.produceBatches.map((batches, i) => (batches ? all.produceSecondsMax[i] : null));
    }
    return all;
}

/**
 * The index of the first point to draw. A node that has just started has few points, and they get more of the width.
 * @param {Points[]} series
 */
export function firstDrawn(series) {
    const known = series[0].findIndex((_, i) => series.some(points => points[i] !== null));
    return Math.max(0, Math.min(known, series[0].length - pointsMin));
}

/** @param {number} milliseconds */
function spanName(milliseconds) {
    const minutes = milliseconds / 60000;
    return minutes % 60 === 0 ? counted(minutes / 60, 'hour')
        : minutes % 1 === 0 ? counted(minutes, 'minute') : counted(Math.round(minutes * 60), 'second');
}

/**
 * A section of charts that keeps itself up to date. It leaves out a chart whose measures were not loaded.
 * @param {Chart[]} definitions
 * @param {(load: (query: Query) => Promise<History>) => Promise<History[]>} loadAll
 * @param {AbortSignal} signal
 */
export function historySection(definitions, loadAll, signal) {
    let isCoarse = new URLSearchParams(location.search).get('range') === 'long';
    const charts = definitions.map(({ title, lines, unit }) => chart(title, lines.map(([name, label]) => [name, label]), unit, signal));

    /** @param {boolean} wanted */
    function choose(wanted) {
        isCoarse = wanted;
        keepInAddress({ range: wanted && 'long' });
        view.reload();
    }

    async function load() {
        const asked = isCoarse;
        return { isCoarse: asked, histories: await loadAll(query => loadHistory({ ...query, isCoarse: asked }, signal)) };
    }

    /** @param {{ isCoarse: boolean, histories: History[] }} loaded */
    function draw(loaded) {
        const [[{ endMs, stepMs, gaps }], series] = [loaded.histories, combined(loaded.histories)];
        const first = firstDrawn(Object.values(series));
        const fineMs = 60 * (loaded.isCoarse ? stepMs / samplesPerCoarsePoint : stepMs);
        const range = (/** @type {boolean} */ coarse) => h('button',
            { type: 'button', 'aria-pressed': `${coarse === loaded.isCoarse}`, onclick: () => choose(coarse) },
            spanName(coarse ? fineMs * samplesPerCoarsePoint : fineMs));
        return h('section',
            h('div.section-head', h('h2', 'History', h('span.faint', zoneName())),
                h('div.segments', { role: 'group', 'aria-label': 'Time range' }, range(false), range(true))),
            gapNotice(gaps),
            h('div.charts', definitions.map(({ lines }, i) =>
                lines.every(line => series[line[2]]) && charts[i].of(endMs, stepMs, lines.map(line => series[line[2]].slice(first))))));
    }
    const view = refreshed(signal, load, draw);
    return view;
}
