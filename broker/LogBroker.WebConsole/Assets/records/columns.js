// The columns and the key type of a list of records. They are part of its URL, and the browser remembers them for each topic.
import { go, withQuery } from '../shared/api.js';
import { h, icon, update } from '../shared/dom.js';
import { keepInAddress } from '../shared/list.js';
import { select } from '../shared/widgets.js';
import { binaryTypes } from './binary-types.js';

/** @typedef {{ columns: string, keyType: string }} Choices */
/** @typedef {{ name: string, isSearched: boolean }} Column */

const [chosenMax, offeredFirst] = [12, 8];

/** @type {string | null} A click rebuilds the page, and this column's button gets the focus back. */
let toggled = null;

/** @param {string} topic */
const storageKey = topic => `columns:${topic}`;

/**
 * Returns the choices of the current URL. If it has none, the topic's remembered ones are added, unless they could change what it finds.
 * @param {string} topic
 * @returns {Choices}
 */
export function choicesOf(topic) {
    let query = new URLSearchParams(location.search);
    const isDecided = ['columns', 'keyType', 'query', 'key'].some(name => query.has(name));
    if (!isDecided) query = new URLSearchParams(localStorage.getItem(storageKey(topic)) || '');
    const choices = { columns: query.get('columns') || '', keyType: query.get('keyType') || '' };
    keepInAddress(choices);
    return choices;
}

/** @type {(topic: string, changes: Partial<Choices>) => void} */
function remember(topic, changes) {
    const before = Object.fromEntries(new URLSearchParams(localStorage.getItem(storageKey(topic)) || ''));
    localStorage.setItem(storageKey(topic), new URLSearchParams({ ...before, ...changes }).toString());
}

/** @type {(topic: string, changes: Partial<Choices>) => void} */
function choose(topic, changes) {
    const choices = { ...choicesOf(topic), ...changes };
    go(withQuery(location.pathname, { ...Object.fromEntries(new URLSearchParams(location.search)), ...choices }));
}

/** @param {string} topic */
export function keyTypeSelect(topic) {
    const types = [{ id: '', title: 'auto' }, { id: 'text', title: 'Text' }, ...binaryTypes, { id: 'hex', title: 'Hex' }];
    function onchange() {
        remember(topic, { keyType: control.value });
        choose(topic, { keyType: control.value });
    }
    const control = select(
        { 'aria-label': 'Key type', value: choicesOf(topic).keyType, onchange },
        types.map(({ id, title }) => [id, `Keys: ${id === 'uuid' ? title : title.toLowerCase()}`]));
    return control;
}

/** @param {string} name Such as "value.total". */
export const titleOf = name => name.replace(/^value\./, '');

/**
 * The buttons that add and remove columns.
 * @param {string} topic
 */
export function columnPicker(topic) {
    const element = h('div.columns', { role: 'group', 'aria-label': 'Columns' });

    /** @type {Set<string>} */
    const offered = new Set();

    /** @type {Column[]} */
    let columns = [];
    let showsAll = false;
    const chosen = () => columns.filter(column => !column.isSearched).map(column => column.name);

    /** @param {string} name */
    function toggle(name) {
        const names = chosen().includes(name) ? chosen().filter(one => one !== name) : [...chosen(), name];
        toggled = name;
        choose(topic, { columns: names.slice(-chosenMax).join(',') });
    }

    /** @type {(name: string, isChosen: boolean) => unknown} */
    const chip = (name, isChosen) => h('button.chip',
        { type: 'button', 'aria-pressed': `${isChosen}`, 'data-name': name, title: name, onclick: () => toggle(name) },
        icon(isChosen ? 'close' : 'plus'), h('span', titleOf(name)));

    function toggleAll() {
        showsAll = !showsAll;
        draw();
    }

    function draw() {
        const others = [...offered].filter(name => !columns.some(column => column.name === name));
        update(element, chosen().length + others.length > 0 && [
            h('span.faint', 'Columns'), chosen().map(name => chip(name, true)),
            others.slice(0, showsAll ? others.length : offeredFirst).map(name => chip(name, false)),
            others.length > offeredFirst
                && h('button.plain', { type: 'button', onclick: toggleAll }, showsAll ? 'Fewer' : `${others.length - offeredFirst} more`),
        ]);
        const used = [...element.children].find(child => child.dataset.name === toggled);
        if (used && element.getClientRects().length > 0) {
            used.focus({ preventScroll: true });
            toggled = null;
        }
    }

    /** @param {Column[]} shown */
    function show(shown) {
        columns = shown;

        // Only now has the broker accepted them. A rejected column would fail every later visit.
        if (toggled !== null) remember(topic, { columns: chosen().join(',') });
        draw();
    }

    /** @param {string[]} names Of fields that the records have. */
    function offer(names) {
        names.forEach(name => offered.add(name));
        if (names.length) draw();
    }
    return { element, show, offer, toggle };
}
