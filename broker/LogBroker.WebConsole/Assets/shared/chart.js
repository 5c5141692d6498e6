// A line chart of the last 15 minutes, drawn by uPlot. The library is loaded when the first chart is shown.
import { fill, h } from './dom.js';
import { unknown } from './format.js';
import { failure, section } from './widgets.js';

const library = '/console/assets/uPlot.esm.js';
const height = 170;
const [secondsMin, secondsMax] = [60, 15 * 60];

/** A hidden tab takes no samples. No line is drawn across a pause of this many seconds. */
const gapSeconds = 15;

const exact = new Intl.NumberFormat('en-US', { maximumFractionDigits: 1 });
const compact = new Intl.NumberFormat('en-US', { notation: 'compact', maximumFractionDigits: 1 });

/** @param {number} seconds */
const clock = seconds => new Date(seconds * 1000).toISOString().slice(11, 19);

/**
 * A canvas cannot use CSS variables, so each redraw takes the current theme's colours from the legend.
 * @param {HTMLElement} legend
 */
function optionsOf(legend) {
    const colourOf = (/** @type {Element} */ element) => () => getComputedStyle(element).borderLeftColor;
    const axis = { stroke: () => getComputedStyle(legend).color, grid: { stroke: colourOf(legend), width: 1 }, ticks: { show: false } };

    /** @type {(format: (value: number) => string) => (plot: unknown, ticks: number[]) => string[]} */
    const labels = format => (_, ticks) => ticks.map(format);

    /** @type {Record<string, { range: (plot: unknown, min: number, max: number) => number[] }>} */
    const scales = {
        x: { range: (_, min) => [Math.min(min, Date.now() / 1000 - secondsMin), Date.now() / 1000] },
        y: { range: (_, min, max) => [0, Math.max(4, max * 1.1)] },
    };
    return {
        width: 300,
        height,
        scales,
        legend: { show: false },
        cursor: { y: false, drag: { x: false }, points: { show: false } },
        axes: [{ ...axis, size: 28, space: 90, values: labels(clock) }, { ...axis, size: 48, values: labels(compact.format) }],
        series: [{}, ...[...legend.children].map(entry => ({ stroke: colourOf(entry), width: 2, points: { fill: colourOf(entry) } }))],
    };
}

/**
 * The legend shows the values under the pointer, or else the newest.
 * @param {string} title
 * @param {[className: string, label: string][]} series
 * @param {AbortSignal} signal
 */
export function chart(title, series, signal) {
    /** @type {{ at: number, values: (number | null)[] }[]} */
    let samples = [];
    let redraw = () => showValues(null);
    const cells = series.map(() => h('dd'));
    const legend = h('dl.legend', series.map(([className, label], i) => h(`div.${className}`, h('dt', label), cells[i])));
    const area = h('div.plot', { role: 'img', 'aria-label': `${title} since this page was opened` });

    /** @param {number | null} index */
    function showValues(index) {
        const sample = samples.at(index == null ? -1 : index);
        if (sample) sample.values.forEach((value, i) => fill(cells[i], value === null ? unknown : exact.format(value)));
    }

    import(library).then(({ default: Plot }) => {
        if (signal.aborted) return;
        const columns = () => [samples.map(sample => sample.at), ...series.map((_, i) => samples.map(sample => sample.values[i]))];
        const plot = new Plot({ ...optionsOf(legend), hooks: { setCursor: [() => showValues(plot.cursor.idx)] } }, columns(), area);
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
     * @param {number} at In seconds since 1970.
     * @param {(number | null)[]} values One for each series; null leaves a gap.
     */
    function add(at, values) {
        samples = samples.filter(sample => sample.at < at && sample.at > at - secondsMax);
        const last = samples.at(-1);
        if (last && at - last.at > gapSeconds) samples.push({ at: at - 1, values: values.map(() => null) });
        samples.push({ at, values });
        redraw();
    }
    return { element: section(title, h('div.card', area, legend)), add };
}
