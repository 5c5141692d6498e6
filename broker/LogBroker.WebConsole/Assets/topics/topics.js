import { gapNotice } from '../samples/history.js';
import { sparklines } from '../samples/sparklines.js';
import { perSecond } from '../samples/units.js';
import { ask, topicAddress } from '../shared/api.js';
import { h, icon } from '../shared/dom.js';
import { count, size } from '../shared/format.js';
import { keepInAddress, list } from '../shared/list.js';
import { onTopic, permitted } from '../shared/permissions.js';
import { newTopic } from './new-topic.js';
import { partialSum, recordCount } from './topic-figures.js';
import { badge, check, empty, heading, refreshed, stateBadge } from '../shared/widgets.js';

const tagsOf = topic => [topic.isInternal ? 'internal' : topic.isTable && 'table', topic.mirror && 'mirror'].filter(Boolean);

function stateOf({ offline, uncounted }) {
    if (offline) return badge('bad', `${count(offline)} offline`);
    return uncounted ? badge('warn', `${count(uncounted)} unknown`) : stateBadge('online');
}

const sizeOf = topic => [partialSum(topic, size(topic.bytes)),
    topic.archivedBytes > 0 && h('small', `${partialSum(topic, size(topic.archivedBytes))} archived`)];

const columnsWith = rates => [
    ['Topic', topic => [h('a', { href: topicAddress(topic.name) }, topic.name), tagsOf(topic).map(tag => h('span.tag', tag))], 'name',
        topic => topic.name],
    ['State', stateOf, '', topic => -topic.uncounted],
    ['Partitions', topic => count(topic.partitions), 'number.wide', topic => topic.partitions],
    ['Replicas', topic => count(topic.replicas), 'number.roomy', topic => topic.replicas],
    ['Records', topic => recordCount(topic, count(topic.records), '≤'), 'number', topic => topic.records],
    ['Size', sizeOf, 'number.wide', topic => topic.bytes],
    ['Writes', topic => rates.cell(topic.name, perSecond(topic.rates?.in)), 'number.wide', topic => topic.rates?.in],
    ['Reads', topic => perSecond(topic.rates?.out), 'number.roomy', topic => topic.rates?.out],
];

export function topicsView({ query, signal }) {
    let internal = query.has('internal');
    function onchange(event) {
        internal = event.target.checked;
        keepInAddress({ internal });
        view.reload();
    }
    const rates = sparklines('topic', 'recordsIn', signal, () => topics.redraw());
    const topics = list({
        noun: 'topic',
        sort: 'topic',
        columns: columnsWith(rates),
        text: topic => topic.name,
        tools: check('Internal topics', { checked: internal, onchange }),
        onShown: shown => rates.load(shown.map(topic => topic.name)),
        none: () => empty('No topics yet', 'Create one here, or with ', h('code', 'logbroker topic create orders'), '.'),
    });
    const view = refreshed(signal, () => ask('GET topics', { internal }, { signal }),
        loaded => [gapNotice(loaded.gaps), topics.of(loaded.topics.map(one => ({ ...one.summary, rates: one.rates })))]);
    const actions = permitted(h('button.primary', { onclick: newTopic }, icon('plus'), 'New topic'), onTopic('create'));
    return [heading('Topics', { actions }), view];
}
