// One user: what it may do, and which ACLs decide that.
import { ask, go, withQuery } from '../shared/api.js';
import { h, icon, update } from '../shared/dom.js';
import { capital } from '../shared/format.js';
import { kept } from '../shared/kept.js';
import { list } from '../shared/list.js';
import { badge, heading, input, notice, refreshed, section, select, table } from '../shared/widgets.js';
import { addAcl } from './acl-dialogs.js';
import { aclColumns } from './acls.js';
import { quotaColumns } from './quotas.js';
import { changingAccess, notEnforced, resources, resourceText, sentenceOf, userOf, userTitle } from './rules.js';
import { deleteUser, setPassword } from './users.js';

/** @typedef {import('./rules.js').Rule} Rule */
/** @typedef {{ operation: string, verdict: string, because: Rule[] }} Permission */
/** @typedef {{ resource: string, name: string, isPrefix: boolean, permissions: Permission[] }} Resource */
/**
 * @typedef {object} User
 * @property {boolean} hasPassword
 * @property {boolean | null} isSuperUser Null if the caller may not know.
 * @property {import('./quotas.js').Quota[] | null} quotas
 * @property {Rule[]} acls Its own, and those of all users.
 * @property {Resource[]} resources
 * @property {boolean} hasMoreResources
 * @property {Permission[] | null} checked
 */

/** @type {Record<string, [kind: string, title: string]>} */
const verdicts = {
    allowed: ['good', 'Allowed'], denied: ['bad', 'Denied'], notAllowed: ['note', 'Not allowed'],
        dependsOnHost: ['warn', 'From some hosts'],
};

/** @param {Permission} permission */
function reasonOf({ operation, verdict, because }) {
    if (!because.length) return h('span.faint', 'No ACL allows it.');
    const implies = (/** @type {Rule} */ rule) => rule.operation !== operation && rule.operation !== 'all';
    return [
        because.map(rule => h('p', sentenceOf(rule), implies(rule) && `, which implies ${capital(operation)}`)),
        verdict === 'denied' && h('small', 'A deny ACL wins over every allow ACL.'),
    ];
}

/** @type {import('../shared/list.js').Column<Permission>[]} */
const permissionColumns = [
    ['Operation', one => capital(one.operation), 'setting'],
    ['Result', one => badge(...verdicts[one.verdict])],
    ['Why', reasonOf, 'explained'],
];

/** @param {Resource} resource */
const operationsOf = ({ permissions }) => ['allowed', 'dependsOnHost', 'denied'].map(verdict => {
    const operations = permissions.filter(one => one.verdict === verdict).map(one => capital(one.operation));
    return operations.length > 0 && h('p.verdict', badge(...verdicts[verdict]), operations.join(', '));
});

/** @type {(user: string, resource: string, name: string) => string} */
const checkAddress = (user, resource, name) => withQuery('/console/user', { user, resource, name });

/**
 * @param {string} user
 * @returns {import('../shared/list.js').Column<Resource>[]}
 */
const resourceColumns = user => [
    ['Resource', one => h('a', { href: checkAddress(user, one.resource, one.name) },
        capital(resourceText(one.resource, one.name, one.isPrefix))), 'name'],
    ['Operations', operationsOf],
];

/** @type {(user: string, query: URLSearchParams) => HTMLElement} */
function checkForm(user, query) {
    const name = input({ name: 'name', 'aria-label': 'Resource name', placeholder: 'name', required: true, value: query.get('name') });
    const onchange = () => (name.disabled = resource.value === 'cluster');
    const resource = select({ name: 'resource', 'aria-label': 'Resource type', value: query.get('resource') || 'topic', onchange },
        Object.entries(resources).map(([id, title]) => [id, capital(title)]));
    onchange();

    /** @param {Event} event */
    function onsubmit(event) {
        event.preventDefault();
        go(checkAddress(user, resource.value, name.disabled ? '' : name.value));
    }
    return h('form.toolbar.check-resource', { onsubmit }, resource, name, h('button', 'Check'));
}

/** @param {import('./rules.js').Context} context */
export function userView(context) {
    const { query, signal } = context;
    const user = query.get('user');
    if (!user) return null;
    const reload = () => view.reload();
    const [form, actions] = [checkForm(user, query), h('div.actions')];
    const acls = list({ id: 'acls', noun: 'ACL', columns: aclColumns(reload), text: sentenceOf });

    /** @param {User} known */
    const permissions = known => [
        section('Permissions',
            known.resources.length ? table('Table of permissions', resourceColumns(user), known.resources)
                : h('p', 'No ACL allows anything.'),
            h('small', known.hasMoreResources && `These are the first ${known.resources.length} resources. `,
                'A more specific ACL can add to a prefix, or deny a part of it. So can the ACLs of the groups in a token. ',
                known.isSuperUser === null && 'No ACL limits a super user; you may not see who is one.')),
        section('Check a resource', kept(form), known.checked && table('Table of reasons', permissionColumns, known.checked)),
    ];
    const parameters = { user, resource: query.get('resource'), name: query.get('name') };
    const view = refreshed(signal, () => ask('GET user', parameters, { signal }), (/** @type {User} */ known) => {
        const own = known.acls.filter(rule => userOf(rule) === user).length;
        update(actions, changingAccess(h('button', { onclick: () => addAcl(user, reload) }, icon('plus'), 'New ACL')),
            user !== '*' && changingAccess(h('button', { onclick: () => setPassword(user) }, 'Set password…')),
            known.hasPassword && changingAccess(h('button.caution', { onclick: () => deleteUser(user, own) }, 'Delete user…')));
        return [
            known.isSuperUser ? notice('note', h('strong', 'A super user may do everything. '), 'The configuration of the nodes names it, ',
                'and no ACL limits it.') : permissions(known),
            section('ACLs', acls.of(known.acls)),
            known.quotas && section('Quotas', known.quotas.length ? table('Table of quotas', quotaColumns(reload), known.quotas)
                : h('p.faint', 'No quota names this user.')),
        ];
    });
    return [heading(userTitle(user), { above: ['Users', '/console/access'], actions }), notEnforced(context), view];
}
