import { topicLinks } from '../connections/connections.js';
import { gapNotice } from '../samples/history.js';
import { lagColumns, trendText } from '../samples/lag.js';
import { sparklines } from '../samples/sparklines.js';
import { perSecond } from '../samples/units.js';
import { ask, groupAddress } from '../shared/api.js';
import { visible } from '../shared/bytes.js';
import { h } from '../shared/dom.js';
import { count } from '../shared/format.js';
import { list } from '../shared/list.js';
import { empty, heading, refreshed, stateBadge } from '../shared/widgets.js';

export function groupsView({ signal }) {
    const lags = sparklines('group', 'lag', signal, () => groups.redraw());
    const groups = list({
        noun: 'group',
        sort: '-lag',
        columns: [
            ['Group', one => h('a', { href: groupAddress(one.group) }, visible(one.group)), 'name', one => one.group],
            ['State', one => stateBadge(one.state), 'wide', one => one.state],
            ['Members', one => count(one.members), 'number.roomy', one => one.members],
            ['Topics', one => topicLinks(one.topics), 'topics.roomy', one => one.topics[0]],
            ...lagColumns(one => lags.cell(one.group, count(one.lag?.records))),
            ['Commits', one => perSecond(one.lag?.rate), 'number.roomy', one => one.lag?.rate],
        ],
        text: one => `${one.group} ${one.state} ${one.topics.join(' ')} ${trendText(one.lag)}`,
        onShown: shown => lags.load(shown.map(one => one.group)),
        none: () => empty('No consumer groups yet', 'One appears when a consumer joins it: ',
            h('code', 'logbroker consume orders --group billing')),
    });
    const load = () => ask('GET groups', { filter: new URLSearchParams(location.search).get('filter') ?? '' }, { signal });
    return [
        heading('Consumer groups'),
        refreshed(signal, load, loaded => [gapNotice(loaded.gaps), groups.of(loaded.groups)]),
    ];
}
