// The records of a topic: the controls, and pages of them. The address has all that the controls say.
import { ask, callAddress, go, topicAddress } from '../shared/api.js';
import { choicesOf, keyTypeSelect } from './columns.js';
import { resultAge } from '../shared/data-age.js';
import { fill, h, icon } from '../shared/dom.js';
import { counted } from '../shared/format.js';
import { follow } from './live.js';
import { offlineNotice, recordList } from './record-list.js';
import { search } from './search.js';
import { onZoneChange, positionHint, sentPosition, shownPosition, switchedPosition } from '../shared/time-zone.js';
import { check, empty, failure, input, links, loading, notice, searchBox, select } from '../shared/widgets.js';

const examples = [
    'WORD or WORD', 'WORD not WORD', '"A PHRASE"', 'PREFIX*', '*ANY TEXT*', 'value.FIELD:WORD', 'key = ', 'header.NAME = ',
    'header.NAME exists', 'value.FIELD = ', 'value.FIELD > 100', 'value.FIELD missing',
];

function controls(topic, asked, summary, isSearch, signal) {
    const { partition, from, live, columns, keyType } = asked;
    const partitions = select({ name: 'partition', 'aria-label': 'Partition', onchange: () => form.requestSubmit() },
        [['', 'All partitions'], ...(partition ? [[partition, `Partition ${partition}`]] : [])]);
    partitions.value = partition ?? '';
    summary.then(known => {
        if (!known) return;
        const all = Array.from({ length: known.partitions }, (_, i) => h('option', { value: i }, `Partition ${i}`));
        fill(partitions, partitions.firstChild, all);
        partitions.value = partition ?? '';
    });
    const position = (name, label, placeholder) => input({
        name, class: 'from', 'aria-label': label, placeholder, value: shownPosition(asked[name] ?? ''), title: positionHint(),
    });
    function onsubmit(event) {
        event.preventDefault();
        const values = Object.fromEntries(new FormData(form));
        const query = values.query.trim();
        const range = { from: sentPosition(values.from), until: query && sentPosition(values.until ?? '') };
        const isLive = !values.from && live;
        go(topicAddress(topic, 'records',
            { ...values, ...range, query, live: isLive, oldest: Boolean(query) && isOldest, columns, keyType }));
    }
    const mode = (text, parameters, isCurrent) =>
        [text, topicAddress(topic, 'records', { partition, ...parameters, columns, keyType }), isCurrent];
    const filter = { query: asked.query, case: asked.case };
    const ranged = isSearch ? { ...filter, from, until: asked.until } : {};
    const isOldest = isSearch ? Boolean(asked.oldest) : from === 'start';
    const form = h('form.finder', { role: 'search', onsubmit },
        h('div.toolbar',
            searchBox('Search keys, values and headers', {
                name: 'query', value: asked.query, list: 'examples',
                placeholder: `${live ? 'Filter' : 'Search'}, as in value.total > 100 and berlin`,
                title: 'Words, "phrases", prefix*, *text* and conditions, with and, or and not',
            }),
            h('datalist', { id: 'examples' }, examples.map(value => h('option', { value }))),
            h('button.primary', live ? 'Filter' : 'Search')),
        h('div.toolbar',
            links('segments', 'Order', [
                mode('Newest', ranged, !live && (isSearch ? !isOldest : !from)),
                mode('Oldest', isSearch ? { ...ranged, oldest: true } : { from: 'start' }, isOldest),
                mode('Live', { ...filter, live: true }, live),
            ]),
            partitions,
            keyTypeSelect(topic),
            position('from', 'From', 'From offset, time'),
            isSearch && [
                !live && position('until', 'Until', 'Until offset, time'),
                check('Match case', { name: 'case', checked: 'case' in asked, onchange: () => form.requestSubmit() }),
            ],
            h('a.button', {
                href: callAddress('export', { ...asked, topic }), download: true,
                title: isSearch ? 'All matches, as JSON lines' : `All records${from ? ' from here to the end' : ''}, as JSON lines`,
            }, icon('download'), 'Export')));
    onZoneChange(signal, () => {
        for (const field of form.querySelectorAll('.from')) {
            field.value = switchedPosition(field.value);
            field.title = positionHint();
        }
    });
    return form;
}

function browse({ topic, asked, signal }) {
    const list = recordList(topic, signal);
    const [status, notes, foot] = [h('p.status', { role: 'status' }), h('div'), h('div.foot', loading())];
    list.element.hidden = true;
    let deleted = 0;
    async function load(cursor) {
        const more = h('button', { onclick: () => load(cursor) }, 'Try again');
        if (cursor) fill(foot, loading());
        try {
            const page = await ask('POST page', { ...asked, topic }, { body: { cursor }, signal });
            const before = list.length;
            list.layOut(page.layout);
            list.append(page.rows);
            if (cursor) list.focus(before);
            else list.showLinked();
            deleted += page.deleted;
            fill(notes, offlineNotice(page.offline),
                deleted > 0 && notice('warn', `This list lacks ${counted(deleted, 'record')} that retention or a trim has deleted.`));
            fill(status, `${counted(list.length, 'record')}, ${asked.from ? 'oldest' : 'newest'} first`);
            fill(foot, page.cursor && h('button', { onclick: () => load(page.cursor) }, asked.from ? 'Show newer' : 'Show older'));
            if (list.length || page.offline.length) return;
            status.hidden = true;
            fill(foot, asked.from && asked.from !== 'start' ? empty('No records from here on', 'Try an earlier position.')
                : empty('No records yet', h('a', { href: topicAddress(topic, 'produce') }, 'Produce one'), ', or run ',
                    h('code', `echo hello | logbroker produce ${topic}`)));
        } catch (error) {
            fill(foot, h('div.stack', failure(error), h('div', more)));
        }
    }
    load();
    return [notes, resultAge(signal), status, list.element, foot];
}

/** The parameters of the address that have a control in this mode. A hidden one must not narrow a list or an export. */
function shownParameters(topic, query) {
    const hidden = ['open'];
    if (!query.get('query')) hidden.push('until', 'case', 'oldest');
    if (query.get('live')) hidden.push('until', 'oldest');
    return Object.fromEntries([...query, ...Object.entries(choicesOf(topic))].filter(([name, value]) => value && !hidden.includes(name)));
}

export function recordsView({ topic, query, signal, summary }) {
    const asked = shownParameters(topic, query);
    const isSearch = Boolean(asked.query);
    const results = asked.live ? follow : isSearch ? search : browse;
    return [controls(topic, asked, summary, isSearch, signal), h('div.stack.results', results({ topic, asked, signal }))];
}
