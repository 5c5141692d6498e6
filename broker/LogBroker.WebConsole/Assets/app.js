// The frame around all views: which address shows which, navigation, theme and keys.
import { aclsView } from './access/acls.js';
import { quotasView } from './access/quotas.js';
import { userView } from './access/user.js';
import { usersView } from './access/users.js';
import { onKey, showKeys } from './frame/keys.js';
import { markCurrent, navigation } from './frame/navigation.js';
import { reassignmentsView } from './reassignments/reassignments.js';
import { resetPermissions } from './shared/permissions.js';
import { isUtc, toggleZone } from './shared/time-zone.js';
import { transactionsView, transactionView } from './transactions/transactions.js';
import { ask, go, pause } from './shared/api.js';
import { clusterView } from './cluster/cluster.js';
import { nodeView } from './cluster/node.js';
import { connectionsView } from './connections/connections.js';
import { ageNotice } from './shared/data-age.js';
import { fill, h, icon } from './shared/dom.js';
import { groupView } from './groups/group.js';
import { groupsView } from './groups/groups.js';
import { queueView } from './queues/queue.js';
import { queuesView } from './queues/queues.js';
import { schemaView } from './schemas/schema.js';
import { schemasView } from './schemas/schemas.js';
import { defaultsView } from './settings/defaults.js';
import { limitsView } from './settings/limits.js';
import { settingsView } from './settings/settings.js';
import { signInView } from './sign-in.js';
import { topicView } from './topics/topic.js';
import { topicsView } from './topics/topics.js';
import { empty, failure, heading, toast } from './shared/widgets.js';

const views = {
    cluster: clusterView, topics: topicsView, groups: groupsView, group: groupView, queues: queuesView, queue: queueView,
    schemas: schemasView, schema: schemaView, settings: settingsView, node: nodeView, connections: connectionsView,
    defaults: defaultsView, limits: limitsView,
    access: usersView, user: userView, acls: aclsView, quotas: quotasView,
    reassignments: reassignmentsView, transactions: transactionsView, transaction: transactionView,
};
const main = h('main', { tabindex: -1 });
let session;
let leaving = new AbortController();

function leave() {
    leaving.abort();
    leaving = new AbortController();
    document.querySelector('dialog[open]')?.close();
}

function notFound() {
    return [heading('No such page'), empty('Nothing is at this address', h('a', { href: '/console/cluster' }, 'Go to the cluster'))];
}

function viewOf(area, topic, tab, context) {
    try {
        if (area === 'topics' && topic) return topicView({ ...context, topic: decodeURIComponent(topic), tab: tab || 'records' });
        return Object.hasOwn(views, area) ? views[area](context) : null;
    } catch (error) {
        return failure(error);
    }
}

function route() {
    if (!main.isConnected) return;
    leave();
    if (/^\/(console\/?)?$/.test(location.pathname)) history.replaceState(null, '', '/console/cluster');
    const [area, topic, tab] = location.pathname.split('/').slice(2);
    markCurrent(area);

    // A view is rebuilt for each address. The focus returns to the control that was used, if it is still there.
    const used = main.contains(document.activeElement) ? document.activeElement : null;
    const isSame = other => other.tagName === used?.tagName && other.name === used.name && other.textContent === used.textContent;
    const context = { query: new URLSearchParams(location.search), signal: leaving.signal, session };
    fill(main, ageNotice, viewOf(area, topic, tab, context) ?? notFound());
    ([...main.querySelectorAll('a, button, input, select')].find(isSame) ?? main).focus({ preventScroll: true });
    scrollTo(0, 0);
}

function toggleTheme() {
    const system = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light';
    const next = (localStorage.theme ?? system) === 'dark' ? 'light' : 'dark';
    if (next === system) localStorage.removeItem('theme');
    else localStorage.theme = next;
    document.documentElement.style.colorScheme = localStorage.theme ?? '';
}

function zoneSwitch() {
    const label = () => [icon('clock'), isUtc() ? 'UTC' : 'Local'];
    function onclick() {
        toggleZone();
        fill(button, label()).focus();
    }
    const button = h('button.zone', { title: 'Switch between UTC and local time', onclick }, label());
    return button;
}

function frame() {
    const tool = (name, label, onclick) => h(`button.icon.${name}`, { 'aria-label': label, title: label, onclick }, icon(name));
    const signOut = () => ask('DELETE session').then(() => start(), error => toast(error.message, 'bad'));
    return [
        h('header.side',
            h('button.skip', { onclick: () => main.focus() }, 'Skip to content'),
            h('a.brand', { href: '/console/cluster' }, h('img', { src: '/console/assets/logo.svg', alt: '' }), 'LogBroker'),
            navigation(),
            h('div.who',
                h('div', h('strong', session.user ?? `Node ${session.nodeId}`),
                    h('small', session.user ? `node ${session.nodeId} · ` : 'version ', session.version.split('+')[0])),
                zoneSwitch(),
                tool('keyboard', 'Show the keys', showKeys),
                tool('theme', 'Switch between light and dark', toggleTheme),
                session.user && !session.hasCertificate && tool('leave', 'Sign out', signOut))),
        main,
        h('div.toasts', { role: 'status' }),
    ];
}

async function start(reason) {
    leave();
    main.remove();
    for (session = null; !session;) {
        session = await ask('GET session').catch(async error => {
            fill(document.body, h('main.alone', failure(error)));
            await pause(2000);
        });
    }
    if (session.methods.length && !session.user) {
        fill(document.body, signInView(session, reason ?? session.signOutReason, () => start()));
        document.querySelector('input')?.focus();
    } else {
        resetPermissions(session);
        fill(document.body, frame());
        route();
    }
}

addEventListener('route', route);
addEventListener('popstate', route);
addEventListener('signedout', event => main.isConnected && start(event.detail));
addEventListener('click', event => {
    const link = event.target.closest('a[href^="/console/"]:not([download])');
    if (!link || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
    event.preventDefault();
    go(link.getAttribute('href'));
});
addEventListener('keydown', onKey);
document.documentElement.style.colorScheme = localStorage.theme ?? '';
start();
