// What the pages of users, ACLs and quotas share: their heading, and ACLs in words.
import { withQuery } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { capital } from '../shared/format.js';
import { onCluster, permitted } from '../shared/permissions.js';
import { badge, heading, links, notice } from '../shared/widgets.js';

/**
 * @typedef {object} Rule
 * @property {string} principal
 * @property {string} permission "allow" or "deny".
 * @property {string} operation
 * @property {string} resource
 * @property {string} name
 * @property {string} pattern "literal" or "prefixed".
 * @property {string} host
 */
/** @typedef {{ query: URLSearchParams, signal: AbortSignal, session: { methods: string[], user: string | null } }} Context */

/** @type {Record<string, string>} */
export const resources = { topic: 'topic', group: 'group', transactionalId: 'transactional id', cluster: 'cluster' };

/** @param {Rule} rule */
export const userOf = rule => rule.principal.replace(/^User:(?!user:|group:)/i, '');

/** @param {string} name */
export const userTitle = name => (name === '*' ? 'All users' : name);

/** @param {string} name */
export const userLink = name => h('a', { href: withQuery('/console/user', { user: name }) }, userTitle(name));

/** @type {(resource: string, name: string, isPrefix: boolean) => string} */
export function resourceText(resource, name, isPrefix) {
    if (resource === 'cluster') return 'the cluster';
    if (isPrefix) return `${resources[resource]}s that begin with "${name}"`;
    return name === '*' ? `all ${resources[resource]}s` : `${resources[resource]} ${name}`;
}

/** @param {Rule} rule */
export const resourceOf = rule => resourceText(rule.resource, rule.name, rule.pattern === 'prefixed');

/** @param {Rule} rule */
export const permissionOf = rule => badge(rule.permission === 'allow' ? 'good' : 'bad', capital(rule.permission));

/** @param {Rule} rule */
export const sentenceOf = rule => `${capital(rule.permission)} ${userOf(rule) === '*' ? 'all users' : userOf(rule)}`
    + `${rule.host === '*' ? '' : ` from ${rule.host}`}: ${capital(rule.operation)} on ${resourceOf(rule)}`;

/**
 * For the buttons that change users and ACLs.
 * @param {HTMLElement} button
 */
export const changingAccess = button => permitted(button, onCluster('alter'));

/** @param {Context} context */
export const notEnforced = ({ session }) => !session.methods.length
    && notice('note', 'This node has no authentication, so passwords and ACLs are stored but not enforced.');

/**
 * @param {string} current The path of the tab.
 * @param {unknown} action
 */
export function accessHeading(current, action) {
    const tabs = [['Users', 'access'], ['ACLs', 'acls'], ['Quotas', 'quotas']];
    return [
        heading('Access', { actions: action }),
        links('tabs', 'Access', tabs.map(([title, path]) => [title, `/console/${path}`, path === current])),
    ];
}
