import { ask, remember, topicAddress } from '../shared/api.js';
import { h, icon } from '../shared/dom.js';
import { count, size } from '../shared/format.js';
import { newTopic } from './new-topic.js';
import { badge, check, empty, heading, refreshed, searchBox, stateBadge, table } from '../shared/widgets.js';

const columns = [
    ['Topic', topic => [h('a', { href: topicAddress(topic.name) }, topic.name),
        topic.isInternal ? h('span.tag', 'internal') : topic.isTable && h('span.tag', 'table'),
        topic.mirror && h('span.tag', 'mirror')], 'name'],
    ['State', topic => (topic.offline ? badge('bad', `${topic.offline} offline`) : stateBadge('online'))],
    ['Partitions', topic => count(topic.partitions), 'number.wide'],
    ['Replicas', topic => count(topic.replicas), 'number.wide'],
    ['Records', topic => ((topic.isTable || topic.mirror) && topic.records ? '≤ ' : '') + count(topic.records), 'number'],
    ['Size', topic => size(topic.bytes), 'number.wide'],
];

export function topicsView({ query, signal }) {
    const state = { filter: query.get('filter') ?? '', internal: query.has('internal') };
    const list = refreshed(signal, () => ask('GET topics', { internal: state.internal }, { signal }), topics => {
        const shown = topics.filter(topic => topic.name.toLowerCase().includes(state.filter.trim().toLowerCase()));
        if (shown.length) return table('Table of topics', columns, shown);
        return topics.length ? empty('No topic name contains this', 'Try a shorter filter.')
            : empty('No topics yet', 'Create one here, or with ', h('code', 'logbroker topic create orders'), '.');
    });
    const change = (changes, then) => {
        remember(Object.assign(state, changes));
        then();
    };
    return [
        heading('Topics', { actions: h('button.primary', { onclick: newTopic }, icon('plus'), 'New topic') }),
        h('div.toolbar',
            searchBox('Filter topics', { value: state.filter, oninput: event => change({ filter: event.target.value }, list.redraw) }),
            check('Internal topics', { checked: state.internal, onchange: e => change({ internal: e.target.checked }, list.reload) })),
        list,
    ];
}
