// A line chart over time, drawn by uPlot. The library is loaded when the first chart is shown.
import { fill, h, update } from './dom.js';
import { unknown } from './format.js';
import { kept } from './kept.js';
import { zoneOffsetMs } from './time-zone.js';
import { failure } from './widgets.js';

/** @typedef {(number | null)[]} Points The oldest first; null leaves a gap. */

/**
 * @typedef {object} Unit
 * @property {(value: number) => string} format
 * @property {(max: number) => [divisor: number, suffix: string]} axis Picks the unit of the axis, so that its ticks are round numbers.
 */

const library = '/console/assets/uPlot.esm.js';
const height = 132;

const compact = new Intl.NumberFormat('en-US', { notation: 'compact', maximumFractionDigits: 2 });

/** @type {(seconds: number, withSeconds: boolean) => string} */
const clock = (seconds, withSeconds) =>
    new Date(seconds * 1000 + zoneOffsetMs(seconds * 1000)).toISOString().slice(11, withSeconds ? 19 : 16);

/** @param {Points} points */
const maxOf = points => Math.max(0, ...points.map(value => value || 0));

/**
 * A canvas cannot use CSS variables, so each redraw takes the current theme's colours from the legend.
 * @param {HTMLElement} legend
 * @param {() => string | null} suffix The unit of the ticks; null if all points are 0, so that there is no scale.
 */
function optionsOf(legend, suffix) {
    const colourOf = (/** @type {Element} */ element) => () => getComputedStyle(element).borderLeftColor;
    const font = `11px ${getComputedStyle(document.body).fontFamily}`;
    const axis = { font, stroke: () => getComputedStyle(legend).color, grid: { show: false }, ticks: { show: false } };

    /** @type {(plot: unknown, ticks: number[], axis: number, space: number, step: number) => string[]} */
    const times = (_, ticks, __, ___, step) => ticks.map(tick => clock(tick, step < 60));

    /** @type {(plot: unknown, ticks: number[]) => string[]} */
    const amounts = (_, ticks) => ticks.map(tick => (!tick ? '0' : suffix() === null ? '' : compact.format(tick) + suffix()));

    /** @type {(plot: unknown, min: number, max: number) => number[]} */
    const range = (_, __, max) => [0, max > 0 ? max * 1.12 : 1];

    /** @type {(plot: { data: Points[] }, line: number) => number[]} A point between two gaps is on no line, so it gets a dot. */
    const isolated = ({ data }, line) =>
        data[line].flatMap((value, i, all) => (value !== null && all[i - 1] == null && all[i + 1] == null ? i : []));
    return {
        width: 300,
        height,
        padding: [8, 28, 0, 0],
        scales: { y: { range } },
        legend: { show: false },
        cursor: { y: false, drag: { x: false }, points: { show: false } },
        axes: [
            { ...axis, size: 24, gap: 4, space: 70, values: times },
            { ...axis, size: 58, space: 28, grid: { stroke: colourOf(legend), width: 1 }, values: amounts },
        ],
        series: [{}, ...[...legend.children].map(colourOf).map((colour, i) => ({
            stroke: colour,
            width: 1.75,
            fill: i === 0 ? () => colour().replace(/^rgb\((.*)\)$/, 'rgba($1, 0.1)') : undefined,
            points: { show: true, filter: isolated, size: 4, fill: colour },
        }))],
    };
}

/**
 * Makes a chart. Make it once for a view, and call `of` whenever the view is drawn. The legend shows the values under the pointer, or
 * else the newest.
 * @param {string} title
 * @param {[className: string, label: string][]} lines
 * @param {Unit} unit
 * @param {AbortSignal} signal
 */
export function chart(title, lines, unit, signal) {
    /** @type {{ times: number[], values: Points[] }} */
    let shown = { times: [], values: lines.map(() => []) };

    /** @type {string | null} */
    let suffix = null;
    let redraw = () => showValues(null);
    const [cells, pointed] = [lines.map(() => h('dd')), h('small')];
    const legend = h('dl.legend', lines.map(([className, label], i) => h(`div.${className}`, h('dt', label), cells[i])));
    const area = h('div.plot', { role: 'img' });
    const element = h('div.card.chart', h('header', h('h3', title), pointed), legend, area);

    /** @param {number | null} index */
    function showValues(index) {
        update(pointed, index == null || !shown.times[index] ? null : clock(shown.times[index], true));
        shown.values.forEach((points, i) => {
            const value = points.at(index == null ? -1 : index);
            update(cells[i], value == null ? unknown : unit.format(value));
        });
    }

    function columns() {
        const max = Math.max(...shown.values.map(maxOf));
        const [divisor, text] = unit.axis(max);
        suffix = max ? text : null;
        return [shown.times, ...shown.values.map(points => points.map(value => value && value / divisor))];
    }

    import(library).then(({ default: Plot }) => {
        if (signal.aborted) return;
        const hooks = { setCursor: [(/** @type {{ cursor: { idx: number | null } }} */ at) => showValues(at.cursor.idx)] };
        const plot = new Plot({ ...optionsOf(legend, () => suffix), hooks }, columns(), area);
        const resizes = new ResizeObserver(() => area.clientWidth > 0 && plot.setSize({ width: area.clientWidth, height }));
        resizes.observe(area);
        redraw = () => {
            plot.setData(columns());
            showValues(plot.cursor.idx);
        };
        legend.ontransitionend = redraw;
        signal.addEventListener('abort', () => {
            resizes.disconnect();
            plot.destroy();
        });
    }, error => fill(area, failure(error)));

    /**
     * Shows these points. Put the result into the view.
     * @param {number} endMs The time of the last point.
     * @param {number} stepMs
     * @param {Points[]} values One list for each line, all of the same length.
     */
    function of(endMs, stepMs, values) {
        shown = { times: values[0].map((_, i, { length }) => (endMs - (length - 1 - i) * stepMs) / 1000), values };
        area.ariaLabel = `${title}: ${lines.map(([, label], i) => `${label} at most ${unit.format(maxOf(values[i]))}`).join(', ')}`;
        redraw();
        return kept(element);
    }
    return { of };
}
