import { ask, remember, withQuery } from '../shared/api.js';
import { fill, h } from '../shared/dom.js';
import { duration, size } from '../shared/format.js';
import { check, empty, failure, heading, links, loading, searchBox, table } from '../shared/widgets.js';

/** 604800000 is hard to read as a week. */
function meaning({ key, value, unit }) {
    if (!/^\d{4,15}$/.test(value)) return null;
    if (unit === 'ms' || key.endsWith('.ms')) return h('small', duration(value / 1000));
    return (unit === 'bytes' || key.endsWith('.bytes')) && h('small', size(Number(value)));
}

/** For the settings of nodes and of topics. */
export const settingColumns = [
    ['Setting', entry => [h('code.strong', entry.key), h('small', entry.documentation)], 'explained'],
    ['Value', entry => (entry.value ? [h('code', entry.value), meaning(entry)] : h('span.faint', 'empty')), 'setting'],
    ['Origin', entry => h(entry.origin === 'default' ? 'span.faint' : 'span.tag.set', entry.origin)],
];

export function settingsView({ query, signal, session }) {
    const state = { node: query.get('node') ?? session.nodeId, filter: query.get('filter') ?? '', changed: query.has('changed') };
    const [nodes, list] = [h('div'), h('div', loading())];
    let settings;
    function draw(changes) {
        if (changes) remember(Object.assign(state, changes));
        if (!settings) return;
        const filter = state.filter.trim().toLowerCase();
        const shown = settings.filter(entry => !(state.changed && entry.origin === 'default')
            && `${entry.key} ${entry.value} ${entry.documentation}`.toLowerCase().includes(filter));
        fill(list, shown.length ? table('Table of settings', settingColumns, shown) : empty('No setting matches', 'Try a shorter filter.'));
    }
    ask('GET settings', { node: state.node }, { signal }).then(answer => {
        settings = answer.settings;
        fill(nodes, answer.nodes.length > 1 && links('segments', 'Nodes',
            answer.nodes.map(node => [`Node ${node}`, withQuery('/console/settings', { node }), node === Number(state.node)])));
        draw();
    }, error => fill(list, failure(error)));
    return [
        heading(`Settings of node ${state.node}`, {
            below: h('p.facts', 'A node reads them when it starts: from flags, the environment and its file.'),
        }),
        h('div.toolbar',
            searchBox('Filter settings', { value: state.filter, oninput: event => draw({ filter: event.target.value }) }),
            nodes,
            check('Hide defaults', { checked: state.changed, onchange: event => draw({ changed: event.target.checked }) })),
        list,
    ];
}
