// A table with a filter box and sortable columns. It filters and sorts all rows, and draws only the first of them.
//
//     const users = list({ noun: 'user', columns, text: user => user.name });
//     refreshed(signal, load, rows => users.of(rows));
import { remember } from './api.js';
import { h, update } from './dom.js';
import { count } from './format.js';
import { kept } from './kept.js';
import { empty, searchBox } from './widgets.js';

/** @typedef {string | number | null | undefined} Value */

/**
 * A column with a value can be sorted; rows without a value come last. The class "number" aligns it to the right. It and "trend" make the
 * first click sort the largest first. "wide" leaves it out on a phone, and "roomy" on a tablet too.
 * @template Row
 * @typedef {[title: string, cell: (row: Row) => unknown, classes?: string, value?: (row: Row) => Value]} Column
 */

/**
 * @template Row
 * @typedef {object} Options
 * @property {string} noun Names one row: "topic".
 * @property {string} [plural] By default the noun and an "s".
 * @property {Column<Row>[]} columns
 * @property {(row: Row) => string} text The filter searches this, and ignores case.
 * @property {string} [id] For a list that is a section of a page. It prefixes the URL parameters; a short list has no filter box.
 * @property {string} [sort] The first order: a column's title in lower case with hyphens, after a "-" to descend. Default: as given.
 * @property {() => unknown} [none] Builds the content for a list without any rows.
 * @property {unknown} [tools] More controls, next to the filter box.
 * @property {number} [pageRows] The number of rows that are drawn at first, and that "Show more" adds.
 * @property {(rows: Row[]) => void} [onShown] Gets the rows that were drawn, for example to load details of only these.
 */

const shortRows = 10;
const collator = new Intl.Collator('en', { numeric: true });

/** @param {string} title */
const keyOf = title => title.toLowerCase().replace(/[^a-z0-9]+/g, '-');

/**
 * Changes some parameters of the page's URL, and keeps the others. An empty or false value removes its parameter.
 * @param {Record<string, string | boolean>} changes
 */
export function keepInAddress(changes) {
    remember({ ...Object.fromEntries(new URLSearchParams(location.search)), ...changes });
}

/**
 * @template Row
 * @param {Row[]} rows
 * @param {Column<Row>[]} columns
 * @param {string} sort
 */
function sorted(rows, columns, sort) {
    const column = columns.find(([title]) => keyOf(title) === sort.replace(/^-/, ''));
    const valueOf = column && column[3];
    if (!valueOf) return rows;
    const sign = sort.startsWith('-') ? -1 : 1;
    return rows.map(row => ({ row, value: valueOf(row) })).sort(({ value: a }, { value: b }) => {
        if (a == null || b == null) return Number(a == null) - Number(b == null);
        return sign * (typeof a === 'number' && typeof b === 'number' ? a - b : collator.compare(`${a}`, `${b}`));
    }).map(({ row }) => row);
}

/**
 * @template Row
 * @param {Column<Row>} column
 * @param {string} sort
 * @param {(sort: string) => void} sortBy
 */
function header([title, , classes, valueOf], sort, sortBy) {
    const key = keyOf(title);
    const order = sort === key ? 'ascending' : sort === '-' + key ? 'descending' : null;
    const descends = order ? order === 'ascending' : /\b(number|trend)\b/.test(classes || '');
    return h(classes ? `th.${classes}` : 'th', { scope: 'col', 'aria-sort': valueOf ? order : null },
        valueOf ? h('button.sort', { type: 'button', onclick: () => sortBy(descends ? '-' + key : key) }, title) : title);
}

/**
 * Makes a list. Make it once for a view, and call `of` whenever the view is drawn.
 * @template Row
 * @param {Options<Row>} options
 */
export function list({ noun, plural = noun + 's', columns, text, id, sort: firstSort = '', none, tools, pageRows = 100, onShown }) {
    const [filterName, sortName] = ['filter', 'sort'].map(name => (id ? `${id}.${name}` : name));
    const query = new URLSearchParams(location.search);
    let [filter, sort, limit] = [query.get(filterName) || '', query.get(sortName) || firstSort, pageRows];

    /** @type {Row[]} */
    let all = [];
    let matching = all;
    const [body, total] = [h('div'), h('span.total')];
    const box = searchBox(`Filter ${plural}`, {
        value: filter,
        oninput: (/** @type {{ target: HTMLInputElement }} */ event) => change(event.target.value, sort),
    });
    const toolbar = h('div.toolbar', box, tools, total);
    const element = h('div.listing', toolbar, body);

    /** @type {(newFilter: string, newSort: string) => void} */
    function change(newFilter, newSort) {
        [filter, sort, limit] = [newFilter, newSort, pageRows];
        keepInAddress({ [filterName]: filter, [sortName]: sort !== firstSort && sort });
        select();
    }

    function select() {
        const wanted = filter.trim().toLowerCase();
        matching = sorted(wanted ? all.filter(row => text(row).toLowerCase().includes(wanted)) : all, columns, sort);
        box.hidden = total.hidden = !filter && all.length <= (id ? shortRows : 0) && !box.contains(document.activeElement);
        toolbar.hidden = box.hidden && !tools;
        update(total, wanted ? `${count(matching.length)} of ` : null, `${count(all.length)} ${all.length === 1 ? noun : plural}`);
        redraw();
        if (onShown) onShown(matching.slice(0, limit));
    }

    function showMore() {
        limit += pageRows;
        select();
    }

    /** Draws the same rows again, after something that their cells show has changed. */
    function redraw() {
        if (!all.length) return update(body, none ? none() : h('p.faint', `No ${plural}.`));
        if (!matching.length) return update(body, empty(`No ${noun} matches the filter`, 'Try a shorter one.'));
        const cells = (/** @type {Row} */ row) => columns.map(([, cell, classes]) => h(classes ? `td.${classes}` : 'td', [cell(row)]));
        return update(body, h('div.table', { role: 'region', 'aria-label': `Table of ${plural}`, tabindex: 0 },
            h('table',
                h('thead', h('tr', columns.map(column => header(column, sort, next => change(filter, next))))),
                h('tbody', matching.slice(0, limit).map(row => h('tr', cells(row))))),
            matching.length > limit && h('p.more', `The first ${count(limit)} of ${count(matching.length)}. `,
                h('button.small', { type: 'button', onclick: showMore }, 'Show more'))));
    }

    /**
     * Shows these rows. Put the result into the view.
     * @param {Row[]} rows
     */
    function of(rows) {
        all = rows;
        select();
        return kept(element);
    }
    return { of, redraw };
}
