// Disables the buttons that the user may not use, and says which permission is missing. The broker still checks every call.
import { ask } from './api.js';
import { visible } from './dom.js';
import { capital } from './format.js';
import { toast } from './widgets.js';

/**
 * A permission, as in docs/reference/permissions.md. Without a name, any one resource of its type will do.
 * @typedef {{ operation: string, resource: string, name: string | null }} Need
 */

/** @type {(resource: string) => (operation: string, name?: string | null) => Need} */
const needOn = resource => (operation, name = null) => ({ operation, resource, name });

/** onTopic('alterConfigs', 'orders'). A subject has the permissions of its topic. */
export const onTopic = needOn('topic');

/** A queue has the permissions of the group of its name. */
export const onGroup = needOn('group');
export const onTransactionalId = needOn('transactionalId');
export const onCluster = needOn('cluster');

const maxAgeMs = 10000;
const requestNeedsMax = 500;

let isEnforced = false;

/** @type {Map<string, { isAllowed: boolean, askedMs: number }>} By the JSON of a need. Until the broker responds, it is allowed. */
let verdicts = new Map();

/** @type {Need[]} */
let unasked = [];

/** @type {Set<HTMLElement[]>} For each request in flight, the buttons made since. They may join the page only after its response. */
const waiting = new Set();

/**
 * Forgets the permissions of the previous user.
 * @param {{ methods: string[] }} session
 */
export function resetPermissions(session) {
    isEnforced = session.methods.length > 0;
    verdicts = new Map();
}

/** @param {Need} need */
function refusalOf({ operation, resource, name }) {
    const type = resource === 'transactionalId' ? 'transactional id' : resource;
    const named = name === null ? `a ${type}` : `${type} ${name}`;
    return visible(`You have no permission to ${capital(operation)} ${resource === 'cluster' ? 'the cluster' : named}.`);
}

/** @param {HTMLElement} button */
function mark(button) {
    /** @type {Need[]} */
    const needs = JSON.parse(button.dataset.needs || '[]');
    const missing = needs.find(need => {
        const verdict = verdicts.get(JSON.stringify(need));
        return verdict && !verdict.isAllowed;
    });
    if (missing) {
        button.setAttribute('aria-disabled', 'true');
        button.title = refusalOf(missing);
    } else if (button.hasAttribute('aria-disabled')) {
        button.removeAttribute('aria-disabled');
        button.removeAttribute('title');
    }
}

/** @param {HTMLElement[]} buttons */
async function askBroker(buttons) {
    const ofThisUser = verdicts;
    const all = unasked;
    unasked = [];
    for (let at = 0; at < all.length; at += requestNeedsMax) {
        const needs = all.slice(at, at + requestNeedsMax);

        /** @type {boolean[]} A failure leaves the buttons as they are; the page reports that the broker does not respond. */
        const allowed = await ask('POST permissions', {}, { body: needs }).catch(() => []);
        allowed.forEach((isAllowed, i) => ofThisUser.set(JSON.stringify(needs[i]), { isAllowed, askedMs: performance.now() }));
    }
    waiting.delete(buttons);
    for (const button of [...buttons, ...document.querySelectorAll('[data-needs]')]) mark(/** @type {HTMLElement} */ (button));
}

/** @param {Need} need */
function refresh(need) {
    const key = JSON.stringify(need);
    const known = verdicts.get(key);
    if (known && performance.now() - known.askedMs < maxAgeMs) return;
    verdicts.set(key, { isAllowed: !known || known.isAllowed, askedMs: performance.now() });
    unasked.push(need);
    if (unasked.length > 1) return;

    /** @type {HTMLElement[]} */
    const buttons = [];
    waiting.add(buttons);
    queueMicrotask(() => askBroker(buttons));
}

/**
 * Returns the button, which is disabled unless the user has all these permissions.
 * @template {HTMLElement} T
 * @param {T} button
 * @param {...Need} needs
 */
export function permitted(button, ...needs) {
    if (!isEnforced) return button;
    button.dataset.needs = JSON.stringify(needs);
    needs.forEach(refresh);
    for (const buttons of waiting) buttons.push(button);
    mark(button);
    return button;
}

// Such a button keeps its place in the tab order, and gives its reason when it is pressed, because a phone shows no tooltip.
addEventListener('click', event => {
    const refused = event.target instanceof Element && event.target.closest('[data-needs][aria-disabled]');
    if (!(refused instanceof HTMLElement)) return;
    event.preventDefault();
    event.stopPropagation();
    toast(refused.title, 'warn');
}, { capture: true });
