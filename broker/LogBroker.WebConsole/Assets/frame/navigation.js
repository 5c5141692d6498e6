// The main navigation. On a phone it shows its first entries, and the others after "More".
import { h, icon } from '../shared/dom.js';

/** @typedef {[path: string, title: string, key: string, otherPaths?: string[]]} Area The key follows "g". */

/** @type {Area[]} */
export const areas = [
    ['cluster', 'Cluster', 'c', ['node']],
    ['topics', 'Topics', 't'],
    ['groups', 'Groups', 'g', ['group']],
    ['queues', 'Queues', 'q', ['queue']],
    ['connections', 'Connections', 'n'],
    ['schemas', 'Schemas', 's', ['schema']],
    ['transactions', 'Transactions', 'x', ['transaction']],
    ['reassignments', 'Reassignments', 'r'],
    ['access', 'Access', 'a', ['user', 'acls', 'quotas']],
    ['settings', 'Settings', ',', ['defaults', 'limits']],
];

/** @param {boolean} isExpanded */
function expand(isExpanded) {
    for (const button of document.querySelectorAll('.side nav button')) button.setAttribute('aria-expanded', `${isExpanded}`);
}

export function navigation() {
    const entries = areas.map(([path, title]) => h('a', { href: `/console/${path}` }, icon(path), title));

    /** The entries that appear come before the button, so Tab would pass them by. */
    function toggle() {
        const firstHidden = entries.find(entry => !entry.getClientRects().length);
        expand(more.ariaExpanded !== 'true');
        firstHidden?.focus();
    }

    /** @param {KeyboardEvent} event */
    function onkeydown({ key }) {
        if (key !== 'Escape' || more.ariaExpanded !== 'true') return;
        expand(false);
        more.focus();
    }
    const more = h('button', { 'aria-expanded': 'false', onclick: toggle }, icon('more'), 'More');
    return h('nav', { 'aria-label': 'Main', onkeydown }, entries, more);
}

/**
 * Marks the entry that a page belongs to.
 * @param {string} current The first part of the page's path.
 */
export function markCurrent(current) {
    expand(false);
    document.querySelectorAll('.side nav a').forEach((link, i) => {
        const [path, , , others = []] = areas[i];
        link.ariaCurrent = path === current || others.includes(current) ? 'page' : null;
    });
}
