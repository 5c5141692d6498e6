// The list of all ACLs.
import { ask } from '../shared/api.js';
import { h, icon } from '../shared/dom.js';
import { capital } from '../shared/format.js';
import { list } from '../shared/list.js';
import { empty, refreshed } from '../shared/widgets.js';
import { aclActions, addAcl } from './acl-dialogs.js';
import { accessHeading, changingAccess, notEnforced, permissionOf, resourceOf, sentenceOf, userLink, userOf } from './rules.js';

/** @typedef {import('./rules.js').Rule} Rule */

/**
 * @param {() => Promise<unknown>} changed
 * @returns {import('../shared/list.js').Column<Rule>[]}
 */
export const aclColumns = changed => [
    ['User', rule => [userLink(userOf(rule)), h('small.narrow', sentenceOf(rule))], 'name', userOf],
    ['Permission', permissionOf, 'wide', rule => rule.permission],
    ['Operation', rule => capital(rule.operation), 'wide', rule => rule.operation],
    ['Resource', rule => capital(resourceOf(rule)), 'name.wide', resourceOf],
    ['Host', rule => (rule.host === '*' ? h('span.faint', 'any') : h('code', rule.host)), 'wide', rule => rule.host],
    ['Action', rule => aclActions(rule, changed), 'number'],
];

/** @param {import('./rules.js').Context} context */
export function aclsView(context) {
    const { signal } = context;
    const reload = () => view.reload();
    const none = () => empty('No ACLs yet', 'Anything that no ACL allows is denied, except to super users.');
    const acls = list({ noun: 'ACL', columns: aclColumns(reload), text: sentenceOf, none });
    const view = refreshed(signal, () => ask('GET acls', {}, { signal }), acls.of);
    const add = changingAccess(h('button.primary', { onclick: () => addAcl('', reload) }, icon('plus'), 'New ACL'));
    return [accessHeading('acls', add), notEnforced(context), view];
}
