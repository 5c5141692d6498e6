// The small charts in the rows of a list. Only those of the rows that are drawn are loaded.
import { h } from '../shared/dom.js';
import { svg } from '../shared/svg.js';
import { firstDrawn, loadHistory, namesMax } from './history.js';

/** @typedef {import('../shared/chart.js').Points} Points */

const [width, height] = [84, 22];

/** Typing in a filter changes the rows faster than they are worth loading. */
const delayMs = 150;

/**
 * Draws points from 0 to their maximum.
 * @param {Points} points
 */
function sparkline(points) {
    const shown = points.slice(firstDrawn([points]));
    const max = Math.max(0, ...shown.map(value => value || 0));
    const x = (/** @type {number} */ i) => (1 + (i * (width - 2)) / (shown.length - 1)).toFixed(1);
    const y = (/** @type {number} */ value) => (height - 2 - (max && (value / max) * (height - 4))).toFixed(1);
    let [line, area] = ['', ''];
    shown.forEach((value, i) => {
        if (value === null) return;
        line += `${shown[i - 1] == null ? 'M' : 'L'}${x(i)} ${y(value)}`;
        area += `${shown[i - 1] == null ? `M${x(i)} ${y(0)}` : ''}L${x(i)} ${y(value)}${shown[i + 1] == null ? `V${y(0)}z` : ''}`;
    });
    return svg('svg', { class: max ? 'sparkline' : 'sparkline idle', viewBox: `0 0 ${width} ${height}`, 'aria-hidden': 'true' },
        svg('path', { class: 'area', d: area }), svg('path', { class: 'line', d: line }));
}

/**
 * @param {string} kind
 * @param {string} measure
 * @param {AbortSignal} signal
 * @param {() => void} redraw Called when new points have come.
 */
export function sparklines(kind, measure, signal, redraw) {
    /** @type {Map<string, Points>} */
    let known = new Map();
    let [timer, turn] = [0, 0];

    /** @param {string[]} names */
    async function fetchPoints(names) {
        const own = ++turn;

        // A node has no name, so each is asked for its own total.
        const queries = kind === 'node' ? names.map(node => ({ node: Number(node) })) : [{ names }];
        const histories = await Promise.all(queries.map(query => loadHistory({ kind, measures: [measure], ...query }, signal)));
        if (own !== turn) return;
        known = new Map(histories.flatMap(history => history.series).map((series, i) => [names[i], series[measure]]));
        redraw();
    }

    /**
     * Loads the points of these names. A failure leaves the old ones: the list itself reports why it cannot be loaded.
     * @param {string[]} names
     */
    function load(names) {
        clearTimeout(timer);
        if (names.length) timer = setTimeout(() => fetchPoints(names.slice(0, namesMax)).catch(() => null), delayMs);
    }

    /**
     * A cell with a figure and its history.
     * @param {string} name
     * @param {string} figure
     */
    const cell = (name, figure) => h('span.gauge', figure, sparkline(known.get(name) || []));

    /** @param {string} name */
    const latest = name => (known.get(name) || []).at(-1);
    return { load, cell, latest };
}
