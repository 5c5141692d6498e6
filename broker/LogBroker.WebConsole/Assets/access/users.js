// The list of users, and the dialogs that set and delete a password.
import { ask, go, withQuery } from '../shared/api.js';
import { h, icon } from '../shared/dom.js';
import { count, counted } from '../shared/format.js';
import { list } from '../shared/list.js';
import { confirm, empty, field, input, notice, refreshed } from '../shared/widgets.js';
import { accessHeading, changingAccess, notEnforced, userLink, userTitle } from './rules.js';

/** @typedef {{ name: string, hasPassword: boolean, acls: number, isSuperUser: boolean }} User */

/** @type {import('../shared/list.js').Column<User>[]} */
const columns = [
    ['User', user => [userLink(user.name), user.isSuperUser && h('span.tag.set', 'super user')], 'name', user => userTitle(user.name)],
    ['Signs in with', user => (user.hasPassword ? 'A password'
        : h('span.faint', user.name === '*' ? 'Any method' : 'A certificate or token')),
        '', user => Number(user.hasPassword)],
    ['ACLs', user => count(user.acls), 'number', user => user.acls],
];

/** @param {string} name */
const addressOf = name => withQuery('/console/user', { user: name });

/** @param {string} known Empty for a new user. */
export function setPassword(known) {
    confirm({
        title: known ? `Set the password of ${known}` : 'New user',
        content: [
            !known && field('Name', input({ name: 'name', required: true })),
            field('Password', input({ name: 'password', type: 'password', required: true, autocomplete: 'new-password' }),
                '8 to 1,024 bytes.'),
        ],
        async plan({ name: typed, password }) {
            const { name, hasPassword, acls } = await ask('POST user-plan', {}, { body: { name: known || typed.trim(), password } });
            return {
                title: hasPassword ? `Replace the password of ${name}?` : `Create the user ${name}?`,
                content: hasPassword
                    ? notice('warn', 'This user has a password. Connections and sessions that use it end within two seconds.')
                    : h('p', acls ? `The user gets the permissions of ${counted(acls, 'existing ACL')}.`
                        : 'The user has no permissions until an ACL allows some.'),
                verb: hasPassword ? 'Replace' : 'Create',
                isDangerous: hasPassword,
                replaces: hasPassword,
                async act() {
                    await ask('POST user', {}, { body: { name, password } });
                    go(addressOf(name));
                    return `Set the password of ${name}`;
                },
            };
        },
    });
}

/** @type {(name: string, acls: number) => void} */
export function deleteUser(name, acls) {
    confirm({
        title: `Delete the user ${name}?`,
        content: h('p', 'This deletes the password, and ends the connections that use it. ',
            acls > 0 && `The user keeps ${counted(acls, 'ACL')}, which a certificate or token of this name can still use.`),
        verb: 'Delete',
        isDangerous: true,
        async act() {
            await ask('DELETE user', { user: name });
            go('/console/access');
            return `Deleted the user ${name}`;
        },
    });
}

/** @param {import('./rules.js').Context} context */
export function usersView(context) {
    const { signal } = context;
    const none = () => empty('No users yet', 'Users with a certificate or token are not stored. They appear here once an ACL names them.');
    const users = list({ noun: 'user', columns, text: user => userTitle(user.name), none });
    return [
        accessHeading('access', changingAccess(h('button.primary', { onclick: () => setPassword('') }, icon('plus'), 'New user'))),
        notEnforced(context),
        refreshed(signal, () => ask('GET users', {}, { signal }), users.of),
    ];
}
