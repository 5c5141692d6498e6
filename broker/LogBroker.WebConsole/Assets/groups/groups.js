import { ask, groupAddress, remember } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { count, duration, unknown } from '../shared/format.js';
import { empty, heading, refreshed, searchBox, stateBadge, table } from '../shared/widgets.js';

const columns = [
    ['Group', group => h('a', { href: groupAddress(group.group) }, group.group), 'name'],
    ['State', group => stateBadge(group.state)],
    ['Members', group => count(group.members), 'number.wide'],
    ['Topics', group => group.topics.join(', ') || unknown, 'wide'],
    ['Lag', group => count(group.records), 'number'],
    ['Behind by', group => duration(group.time), 'number.wide'],
];

export function groupsView({ query, signal }) {
    let filter = query.get('filter') ?? '';
    let typing;
    const list = refreshed(signal, () => ask('GET groups', { filter: filter.trim() }, { signal }), ({ groups, total }) => {
        if (!total) {
            return filter ? empty('No group id contains this', 'Try a shorter filter.')
                : empty('No consumer groups yet', 'One appears when a consumer joins it: ',
                    h('code', 'logbroker consume orders --group billing'));
        }
        return [
            table('Table of groups', columns, groups),
            total > groups.length && h('p.more', `The first ${groups.length} of ${count(total)}. The filter finds the others.`),
        ];
    });
    function oninput(event) {
        filter = event.target.value;
        remember({ filter });
        clearTimeout(typing);
        typing = setTimeout(list.reload, 200);
    }
    return [heading('Consumer groups'), h('div.toolbar', searchBox('Filter groups', { value: filter, oninput })), list];
}
