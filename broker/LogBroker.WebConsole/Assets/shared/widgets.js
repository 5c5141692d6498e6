// The parts that views are made of.
import { pause } from './api.js';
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
 * One step of a dialog, such as a form or the plan that follows it.
 * @typedef {object} Step
 * @property {string} title
 * @property {unknown} [content]
 * @property {string} [verb] Names the main button. A step without one can only be closed.
 * @property {boolean} [isDangerous]
 * @property {string} [busy] Shown while act runs.
 * @property {(values: Record<string, string>) => Promise<Step | string | null | void>} [act] Returns the next step, or what was done.
 * @property {() => Promise<Step>} [load] Fetches the step to show instead of this one.
 */

/**
 * Asks before a change. The dialog replaces an open one, and stays open when the change fails.
 * @param {Step} first
 */
export function confirm(first) {
    document.querySelector('dialog[open]')?.close();
    const dialog = h('dialog', { onclose: () => dialog.remove() });

    /** A plan starts on Cancel, so that a second Enter changes nothing. */
    function show(form) {
        fill(dialog, form).ariaLabel = form.querySelector('h2').textContent;
        (form.querySelector('input:enabled') ?? form.querySelector('.cancel')).focus();
    }

    function formOf({ title, content, verb, isDangerous, busy, act }, previous) {
        const problem = h('div');
        const onsubmit = submitting(problem, async values => {
            if (busy) fill(problem, h('p.faint', { role: 'status' }, busy));
            const result = await act(values);
            if (result?.title) return show(formOf(result, form));
            dialog.close();
            if (result) toast(result);
        });
        const form = h('form.stack', { onsubmit }, h('h2', title), content, problem,
            h('div.actions', previous && h('button.back', { type: 'button', onclick: () => show(previous) }, 'Back'),
                h('button.cancel', { type: 'button', onclick: () => dialog.close() }, verb ? 'Cancel' : 'Close'),
                verb && h(isDangerous ? 'button.danger' : 'button.primary', verb)));
        return form;
    }
    document.body.append(dialog);
    dialog.showModal();
    show(formOf(first.load ? { title: first.title, content: loading() } : first));
    first.load?.().catch(error => ({ title: first.title, content: failure(error) })).then(step => show(formOf(step)));
}

export function toast(text) {
    const shown = h('div', icon('good'), text);
    fill(document.querySelector('.toasts'), shown);
    setTimeout(() => shown.remove(), 5000);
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
