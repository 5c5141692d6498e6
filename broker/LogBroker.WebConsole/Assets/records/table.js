// A compacted topic, read by key.
import { ask, go, topicAddress } from '../shared/api.js';
import { choicesOf, keyTypeSelect } from './columns.js';
import { resultAge } from '../shared/data-age.js';
import { fill, h } from '../shared/dom.js';
import { counted } from '../shared/format.js';
import { recordList } from './record-list.js';
import { check, empty, failure, loading, searchBox } from '../shared/widgets.js';

export function tableView({ topic, query, signal }) {
    const [key, exact] = [query.get('key') ?? '', query.has('exact')];
    const choices = choicesOf(topic);
    const result = h('div.stack', loading());
    ask('GET table', { topic, key, exact, ...choices }, { signal }).then(({ rows, hasMore, layout }) => {
        const list = recordList(topic, signal);
        list.layOut(layout);
        const none = !key ? 'The table is empty' : exact || !['', 'text', 'hex'].includes(choices.keyType)
            ? 'The table has no such key' : 'No key begins with this';
        fill(result, rows.length
            ? [h('p.status', hasMore ? `${rows.length} keys of many. Enter a key prefix to find the others.`
                : `${counted(rows.length, 'key')}, each with its newest record.`), list.element]
            : empty(none, 'Deleted keys are not listed.'));
        list.append(rows);
        list.showLinked();
    }, error => fill(result, error.code !== 'NOT_A_TABLE' ? failure(error)
        : empty('This topic is not a table', 'Only topics with ', h('code', 'cleanup.policy=compact'), ' are read by key. ',
            h('a', { href: topicAddress(topic) }, 'Search its records'), ' instead.')));
    function onsubmit(event) {
        event.preventDefault();
        go(topicAddress(topic, 'table', { ...Object.fromEntries(new FormData(event.target)), ...choices }));
    }
    return [
        h('form.toolbar', { onsubmit, role: 'search' },
            searchBox('Key or key prefix', { name: 'key', value: key }),
            h('button.primary', 'Look up'),
            keyTypeSelect(topic),
            check('Whole key', { name: 'exact', checked: exact })),
        resultAge(signal),
        result,
    ];
}
