// The parts that views are made of.
import { ApiError, pause } from './api.js';
import { dataAge } from './data-age.js';
import { fill, h, icon, update, visible } from './dom.js';
import { capital, count, counted } from './format.js';
import { onZoneChange } from './time-zone.js';

/** A kind is good, warn, bad or note. */
export const badge = (kind, text) => h(`span.badge.${kind}`, text);

export const notice = (kind, ...text) => h(`div.notice.${kind}`, { role: kind === 'bad' ? 'alert' : null }, icon(kind), h('div', text));

/** The broker's messages may begin with a name, which keeps its case. */
export const failure = error => notice('bad', error.message);

export const empty = (title, ...text) => h('div.empty', h('strong', title), h('p', text));

export const loading = () => h('p.loading', { role: 'status' }, 'Loading…');

export const field = (label, control, hint) => h('div.field', h('label', h('span', label), control), hint && h('small', hint));

export const check = (label, attributes) => h('label.check', h('input', { type: 'checkbox', ...attributes }), label);

export const select = (attributes, options) => h('select', attributes, options.map(([value, text]) => h('option', { value }, text)));

export const input = attributes => h('input', { autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false', ...attributes });

export const searchBox = (label, attributes) =>
    h('div.search', icon('search'), input({ type: 'search', 'aria-label': label, placeholder: label, ...attributes }), h('kbd', '/'));

export const section = (title, ...content) => h('section', h('h2', title), content);

export const stats = (...pairs) => h('dl.stats', pairs.map(([name, value]) => h('div', h('dt', name), h('dd', value))));

export const meter = (label, value, max, kind = 'note') => h(`progress.${kind}`, { 'aria-label': label, max: max || 1, value });

/**
 * @param {string} title
 * @param {{ above?: string[] | null, below?: unknown, actions?: unknown }} [parts]
 */
export function heading(title, { above, below, actions } = {}) {
    document.title = `${visible(title)} · LogBroker`;
    return h('header.heading',
        h('div', h('div.title', above && [h('a', { href: above[1] }, above[0]), h('span', '/')], h('h1', title)), below),
        actions && h('div.actions', actions));
}

/** Links to the variants of a view: [text, address, is it the current one]. */
export const links = (style, label, entries) => h(`nav.${style}`, { 'aria-label': label },
    entries.map(([text, href, isCurrent]) => h('a', { href, 'aria-current': isCurrent ? 'page' : null }, text)));

const rowsMax = 1000;

/** A column is [title, row => cell, classes]; the class "wide" leaves it out on a phone. */
export function table(label, columns, rows) {
    const classes = column => (column[2] ? '.' + column[2] : '');
    return h('div.table', { role: 'region', 'aria-label': label, tabindex: 0 },
        h('table',
            h('thead', h('tr', columns.map(column => h('th' + classes(column), { scope: 'col' }, column[0])))),
            h('tbody', rows.slice(0, rowsMax).map(row => h('tr', columns.map(column => h('td' + classes(column), [column[1](row)])))))),
        rows.length > rowsMax && h('p.more', `The first ${count(rowsMax)} of ${count(rows.length)}.`));
}

/** An element that keeps itself up to date. When a refresh fails, what was known stays, and `draw` is told that it is old. */
export function refreshed(signal, load, draw) {
    const [problem, content] = [h('div'), h('div.stack', loading())];
    let data;
    let turn = 0;
    let hasFailed = false;
    const redraw = () => data && update(content, draw(data, hasFailed || age.isOld));
    const age = dataAge(signal, redraw);
    onZoneChange(signal, redraw);
    async function reload() {
        const own = ++turn;
        const [loaded, error] = await load().then(result => [result], reason => [data, reason]);
        if (own !== turn || signal.aborted) return null;
        data = loaded;
        hasFailed = Boolean(error);
        if (!error) age.loaded();
        else if (error.isUnanswered) age.unanswered(error);

        // The page's notice of old data gives the reason once for all its parts.
        update(problem, error && !(data && error.isUnanswered) && failure(error));
        content.classList.toggle('stale', hasFailed);
        if (data) redraw();
        else fill(content);
        return error;
    }
    (async () => {
        // A missing right is audited each time, and seldom comes by itself.
        while (!signal.aborted && (await reload())?.code !== 'NOT_AUTHORIZED') await pause(3000);
    })();
    return Object.assign(h('div.stack', problem, content), { redraw, reload });
}

/** Runs what a form stands for, once at a time, and shows why it failed. */
export function submitting(problem, act) {
    return async event => {
        event.preventDefault();
        const form = event.target;
        if (form.ariaBusy) return;
        form.ariaBusy = 'true';
        fill(problem);
        try {
            await act(Object.fromEntries(new FormData(form)));
        } catch (error) {
            fill(problem, failure(error));
        }
        form.ariaBusy = null;
    };
}

/**
 * One step of a dialog: a form that leads to a plan, or a plan that leads to the change.
 * @typedef {object} Step
 * @property {string} title
 * @property {unknown} [content]
 * @property {() => Promise<Step>} [load] Fetches the step to show instead of this one.
 * @property {(values: Record<string, string>) => Promise<Step>} [plan] Returns the next step, and changes nothing.
 * @property {(values: Record<string, string>) => Promise<Outcome>} [act] Makes the change.
 * @property {string} [verb] Names the main button; for plan, "Show the plan" by default. A step without one can only be closed.
 * @property {boolean} [isDangerous]
 * @property {boolean} [isHarmless] True for a result of plan that is carried out without being shown.
 * @property {string} [busy] Shown while act runs.
 * @property {unknown} [unknownOutcome] Shown when act has got no response.
 * @property {unknown} [replaces] The offsets, settings or replicas that act overwrites, as JSON. Before act, the plan is made again. If
 *     they differ then, the new plan is shown instead.
 * @property {(replaces: any) => boolean} [hasChanged] Compares them, where not every difference counts.
 * @property {() => Promise<Step>} [planAgain] By default, the load or plan that returned this step.
 */

/** @typedef {string | { kind: string, text: string } | null | void} Outcome What was done. A string is a success. */

/** The failures after which a change may have been made. A response without a code comes from a proxy. */
const unknownOutcomeCodes = [undefined, 'UNREACHABLE', 'TIMEOUT', 'OUTCOME_UNKNOWN', 'SHUTTING_DOWN', 'INTERNAL'];

export const isOutcomeUnknown = error => error instanceof ApiError && unknownOutcomeCodes.includes(error.code);

/** Shows the sentences of a plan, which come without a full stop. One may begin with a name, which keeps its case. */
export const warnings = (sentences, kind = 'warn') => sentences.length > 0 && notice(kind, sentences.map(text => h('p', `${text}.`)));

/** The usual longest interval of a double click. */
const doubleClickMs = 500;

/** Keeps the second click of a double click from the buttons that the first one has brought up. */
function ignoreDoubleClick(buttons) {
    buttons.classList.add('arriving');
    setTimeout(() => buttons.classList.remove('arriving'), doubleClickMs);
    buttons.onclick = event => {
        if (event.detail > 1) event.preventDefault();
    };
}

/**
 * Asks before a change. The dialog replaces an open one. It cannot be cancelled while the change runs, and stays open when that fails.
 * @param {Step} first
 */
export function confirm(first) {
    document.querySelector('dialog[open]')?.close();
    const restoreFocus = rememberPlace(document.activeElement);
    const doubt = h('div');
    let isChanging = false;
    function stayOpenWhileChanging(event) {
        if (isChanging && (event.type === 'cancel' || event.key === 'Escape')) event.preventDefault();
    }
    function onclose() {
        dialog.remove();

        // The browser returns the focus to the opener, unless a refresh has removed that.
        if (document.activeElement === document.body) restoreFocus();
    }
    const dialog = h('dialog', { oncancel: stayOpenWhileChanging, onkeydown: stayOpenWhileChanging, onclose });

    /** A plan starts on Cancel, so that a second Enter changes nothing. */
    function show(form) {
        fill(dialog, form).ariaLabel = form.querySelector('h2').textContent;
        form.lastChild.before(doubt);
        ignoreDoubleClick(form.lastChild);
        (form.querySelector('input:enabled:not([type=checkbox]), textarea:enabled') ?? form.querySelector('.cancel')).focus();

        // The warnings of a long plan are at its top.
        dialog.scrollTop = 0;
    }

    function setChanging(value) {
        isChanging = value;
        for (const button of dialog.querySelectorAll('button[type=button]')) button.disabled = value;
    }

    /** Returns the new plan if this one is out of date, and else null. */
    async function newerPlan({ replaces, hasChanged, planAgain }) {
        if (replaces === undefined) return null;
        const again = { planAgain, ...await planAgain() };
        const differs = hasChanged && again.replaces !== undefined ? hasChanged(again.replaces)
            : JSON.stringify(again.replaces) !== JSON.stringify(replaces);
        if (!differs) return null;
        const reason = 'What this plan replaces has changed since it was shown, so it was not carried out.';
        if (!dialog.open) throw new Error(reason);
        return { ...again, content: [notice('bad', h('strong', reason), ' This is the new plan.'), again.content] };
    }

    async function carryOut(step, values) {
        let outcome;
        try {
            outcome = await step.act(values);
        } catch (error) {
            if (isOutcomeUnknown(error)) {
                fill(doubt, notice('warn',
                    step.unknownOutcome ?? [h('strong', 'The change may have happened. '), 'Check that before you try again.']));
            }
            throw error;
        }
        dialog.close();
        if (typeof outcome === 'string') toast(outcome);
        else if (outcome) toast(outcome.text, outcome.kind);
    }

    /** Leaving the page closes the dialog, but does not stop the change. Its failure is then shown in the corner. */
    async function change(step, values, previous) {
        setChanging(true);
        try {
            const newer = step.isHarmless ? null : await newerPlan(step);
            if (newer) show(formOf({ ...newer, isHarmless: false }, previous));
            else await carryOut(step, values);
        } catch (error) {
            const what = step.title.replace(/\?$/, '');
            if (!dialog.open) toast(`${what}: ${doubt.textContent || 'Failed.'} (${error.message})`, 'bad');
            throw error;
        } finally {
            setChanging(false);
        }
    }

    function formOf(step, previous) {
        const problem = h('div');
        const showStatus = text => fill(problem, h('p.faint', { role: 'status' }, text));
        function run(confirmed, values) {
            showStatus(confirmed.busy ?? 'Running. This cannot be cancelled.');
            return change(confirmed, values, previous);
        }
        async function showPlan(plan) {
            showStatus('Planning…');
            const next = { planAgain: plan, ...await plan() };
            if (!dialog.open || !form.isConnected) return;
            if (next.isHarmless) await run(next, {});
            else show(formOf(next, form));
        }
        const onsubmit = submitting(problem, async values => {
            await (step.plan ? showPlan(() => step.plan(values)) : run(step, values));
            fill(problem);
        });
        const leave = (selector, text, act) => h(selector, { type: 'button', onclick: event => event.detail > 1 || act() }, text);
        const verb = step.verb ?? (step.plan && 'Show the plan');
        const form = h('form.stack', { onsubmit }, h('h2', step.title), step.content, problem,
            h('div.actions', previous && leave('button.back', 'Back', () => show(previous)),
                leave('button.cancel', verb ? 'Cancel' : 'Close', () => dialog.close()),
                verb && h(step.isDangerous ? 'button.danger' : 'button.primary', verb)));
        return form;
    }
    document.body.append(dialog);
    dialog.showModal();
    show(formOf(first.load ? { title: first.title, content: loading() } : first));
    first.load?.().catch(error => ({ title: first.title, content: failure(error) }))
        .then(step => dialog.open && show(formOf({ planAgain: first.load, ...step })));
}

/** Returns a function that focuses an element or, if that has been removed, the control nearest to where it was. */
export function rememberPlace(element) {
    const ancestors = [];
    for (let one = element; one && one !== document.body; one = one.parentElement) ancestors.push(one);
    return () => {
        const controls = ancestors.filter(one => one.isConnected).flatMap(one => [one, ...one.querySelectorAll('a, button, input')]);
        for (const control of [...controls, document.querySelector('main')]) {
            control?.focus({ preventScroll: true });
            if (document.activeElement === control) return;
        }
    };
}

/**
 * Reports an outcome in the corner. A failure stays until it is dismissed.
 * @param {string} text
 * @param {string} [kind] good, warn, bad or note.
 */
export function toast(text, kind = 'good') {
    const corner = document.querySelector('.toasts');
    if (!corner) return;
    const dismiss = kind === 'bad' && h('button.icon', { 'aria-label': 'Dismiss', onclick: () => shown.remove() }, icon('close'));
    const shown = h(`div.${kind}`, icon(kind), h('span', text), dismiss);
    fill(corner, [...corner.querySelectorAll('.bad')].filter(failed => failed.textContent !== shown.textContent), shown);
    if (!dismiss) setTimeout(() => shown.remove(), 5000);
}

export function stateBadge(state) {
    const kinds = {
        online: 'good', stable: 'good', empty: 'note', leaderless: 'bad', quarantined: 'bad', silent: 'bad', unspecified: 'note',
    };
    return badge(kinds[state] ?? 'warn', capital(state));
}

/** The nodes of a partition: which one leads, and which are behind. */
export function replicas({ replicaNodeIds, leaderNodeId, progress }) {
    return h('span.replicas', replicaNodeIds.map(id => {
        const behind = progress.find(replica => replica.nodeId === id && !replica.isInSync);
        if (!behind) return h(id === leaderNodeId ? 'span.leader' : 'span', `${id}`);
        return h('span.behind', `${id} `, behind.lagRecords > 0 ? `lacks ${counted(behind.lagRecords, 'record')}` : 'is out of sync');
    }));
}
