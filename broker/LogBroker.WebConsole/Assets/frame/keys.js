// The keys that work on every page, wherever the focus is.
import { go } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { confirm } from '../shared/widgets.js';
import { areas } from './navigation.js';

const secondKeyMs = 1500;

/** @type {[keys: string[], effect: string][]} */
const help = [
    [['/'], 'Search or filter'], [['j', '↓'], 'Next row'], [['k', '↑'], 'Previous row'], [['Enter'], 'Open or close the row'],
    [['[', ']'], 'Previous or next tab'], [['Esc'], 'Leave a field, close a dialog'], [['?'], 'Show these keys'],
];

export function showKeys() {
    /** @type {(entries: [string[], string][]) => unknown} */
    const listed = entries => h('dl', entries.map(([keys, effect]) => [h('dt', keys.map(key => h('kbd', key))), h('dd', effect)]));
    confirm({ title: 'Keys', content: h('div.keys', listed(help), listed(areas.map(([, title, key]) => [['g', key], title]))) });
}

/** @type {(selector: string, parent?: ParentNode) => HTMLElement[]} */
const visibleIn = (selector, parent = document) =>
    [.../** @type {NodeListOf<HTMLElement>} */ (parent.querySelectorAll(selector))].filter(one => one.getClientRects().length > 0);

/** A table's row is reached by its first link or button, so that Enter opens it. */
const rowTargets = () => visibleIn('main summary.row, main tbody tr')
    .map(row => (row.matches('summary') ? row : visibleIn('a, button', row)[0])).filter(Boolean);

/**
 * Moves the focus to the next or previous row, from wherever it is.
 * @param {number} step
 * @returns {boolean} False if there is no such row, so that the arrow keys scroll.
 */
function moveFocus(step) {
    const [targets, focused] = [rowTargets(), document.activeElement || document.body];
    const row = focused.closest('tr, .rows > details');
    const at = row ? targets.findIndex(target => row.contains(target)) : -1;
    const next = at >= 0 ? targets[at + step] : step > 0 && targets.find(target => target.getBoundingClientRect().top >= 0);
    if (next) next.focus();
    return Boolean(next);
}

/** @param {number} step */
function switchTab(step) {
    const tabs = visibleIn('main .tabs a');
    const next = tabs[(tabs.findIndex(tab => tab.ariaCurrent) + step + tabs.length) % tabs.length];
    if (next) next.click();
    return Boolean(next);
}

function focusSearch() {
    const [search] = visibleIn('main .search input');
    if (!(search instanceof HTMLInputElement)) return false;
    search.focus();
    search.select();
    return true;
}

/**
 * @param {string} key
 * @param {HTMLElement} field
 * @returns {boolean} True if the key was used.
 */
function inField(key, field) {
    if (key === 'Escape') {
        visibleIn('main')[0].focus({ preventScroll: true });
        return true;
    }

    // A search form uses these keys for its suggestions, and to submit.
    if (!field.closest('.search') || field.closest('form') || (key !== 'ArrowDown' && key !== 'Enter')) return false;
    const first = rowTargets().find(target => field.compareDocumentPosition(target) & Node.DOCUMENT_POSITION_FOLLOWING);
    if (first) first[key === 'Enter' ? 'click' : 'focus']();
    return Boolean(first);
}

let goPressedAt = -Infinity;

/**
 * @param {string} key
 * @param {HTMLElement} target
 * @returns {boolean} True if the key was used.
 */
function onPage(key, target) {
    const area = performance.now() - goPressedAt < secondKeyMs && areas.find(one => one[2] === key);
    goPressedAt = key === 'g' && !area ? performance.now() : -Infinity;
    if (area) go(`/console/${area[0]}`);
    else if (key === '?') showKeys();
    else if (key === '/') return focusSearch();
    else if (key === '[' || key === ']') return switchTab(key === ']' ? 1 : -1);
    else if (key === 'j' || key === 'k') return moveFocus(key === 'j' ? 1 : -1);
    else if (key === 'ArrowDown' || key === 'ArrowUp') return !target.matches('pre') && moveFocus(key === 'ArrowDown' ? 1 : -1);
    else return false;
    return true;
}

/** @param {KeyboardEvent} event */
export function onKey(event) {
    // Many keyboard layouts type [ and ] with AltGr, which Windows reports as Ctrl and Alt.
    const hasModifier = event.metaKey || (event.ctrlKey && !event.altKey) || (event.altKey && !'[]'.includes(event.key));
    const { target } = event;
    if (hasModifier || event.isComposing || !(target instanceof HTMLElement) || document.querySelector('dialog[open], main.alone')) return;
    const isField = target.matches('input:not([type=checkbox]), textarea, select');
    if ((isField ? inField : onPage)(event.key, target)) event.preventDefault();
}
