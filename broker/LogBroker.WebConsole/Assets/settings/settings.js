import { ask, withQuery } from '../shared/api.js';
import { fill, h, update } from '../shared/dom.js';
import { duration, size } from '../shared/format.js';
import { keepInAddress, list } from '../shared/list.js';
import { check, failure, heading, links, loading } from '../shared/widgets.js';
import { settingsTabs } from './settings-tabs.js';

/** 604800000 is hard to read as a week. */
function meaning({ key, value, unit }) {
    if (!/^\d{4,15}$/.test(value)) return null;
    if (unit === 'ms' || key.endsWith('.ms')) return h('small', duration(value / 1000));
    return (unit === 'bytes' || key.endsWith('.bytes')) && h('small', size(Number(value)));
}

/** For the settings of nodes and of topics. */
export const settingColumns = [
    ['Setting', entry => [h('code.strong', entry.key), h('small', entry.documentation)], 'explained', entry => entry.key],
    ['Value', entry => (entry.value ? [h('code', entry.value), meaning(entry)] : h('span.faint', 'empty')), 'setting'],
    ['Origin', entry => h(entry.origin === 'default' ? 'span.faint' : 'span.tag.set', entry.origin), '', entry => entry.origin],
];

export const settingText = entry => `${entry.key} ${entry.value} ${entry.documentation}`;

export function settingsView({ query, signal, session }) {
    const node = query.get('node') ?? session.nodeId;
    const [nodes, content] = [h('div'), h('div', loading())];
    let [changed, all] = [query.has('changed'), []];
    const draw = () => update(content, settings.of(all.filter(entry => !changed || entry.origin !== 'default')));
    function onchange(event) {
        changed = event.target.checked;
        keepInAddress({ changed });
        draw();
    }
    const tools = [nodes, check('Hide defaults', { checked: changed, onchange })];
    const settings = list({ noun: 'setting', columns: settingColumns, text: settingText, tools, pageRows: 1000 });
    ask('GET settings', { node }, { signal }).then(answer => {
        all = answer.settings;
        fill(nodes, answer.nodes.length > 1 && links('segments', 'Nodes',
            answer.nodes.map(id => [`Node ${id}`, withQuery('/console/settings', { node: id }), id === Number(node)])));
        draw();
    }, error => fill(content, failure(error)));
    return [
        heading(`Settings of node ${node}`, {
            below: h('p.facts', 'A node reads them when it starts: from flags, the environment and its file.'),
        }),
        settingsTabs('settings'),
        content,
    ];
}
