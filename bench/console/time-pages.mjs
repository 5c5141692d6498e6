// Prints how long each page of the console takes until its data is on the screen: time-pages.mjs SITE PLAYWRIGHT CHROMIUM.
// Each figure is the median of five: after a click within the console, and after a reload, which also loads the scripts.
import { createRequire } from 'node:module';

const [site, playwright, executablePath] = process.argv.slice(2);
const { chromium } = createRequire(`${playwright}/`)(playwright);

/** Each page, and the elements that must all be there. */
const pages = [
    ['cluster', '.stats', '.flow', '.chart', 'tbody tr'],
    ['node?id=2', '.stats', '.chart'],
    ['topics', 'tbody tr'],
    ['topics/topic-7/records', 'summary.row'],
    ['topics/wide/overview', '.chart', 'tbody tr'],
    ['topics/wide/records', 'summary.row'],
    ['topics/wide/records?query=x', 'summary.row'],
    ['topics/wide/partitions', 'tbody tr'],
    ['topics/wide/settings', 'tbody tr'],
    ['groups', 'tbody tr'],
    ['group?id=group-7-a', 'tbody tr'],
    ['group?id=wide-group', 'tbody tr'],
    ['queues', 'tbody tr'],
    ['queue?name=wide-queue', 'tbody tr'],
    ['connections?console=true', 'tbody tr'],
    ['schemas', '.empty'],
    ['transactions', '.empty'],
    ['reassignments', '.empty'],
    ['settings', 'tbody tr'],
];

/** Runs in the page. */
function shownAt(selectors) {
    return selectors.every(selector => globalThis.document.querySelector(selector)) && performance.now();
}

/** Runs in the page. Follows a link as a click does, and returns when that was. */
function follow(href) {
    const { document } = globalThis;
    const begun = performance.now();
    document.querySelector('main').appendChild(Object.assign(document.createElement('a'), { href })).click();
    return begun;
}

const median = times => Math.round(times.sort((a, b) => a - b)[times.length >> 1]);

/** No name resolves, so the browser reaches nothing but the nodes. */
const noNames = '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1';

async function timePages() {
    const browser = await chromium.launch({ executablePath, args: ['--disable-gpu', noNames] });
    const tab = await browser.newPage({ viewport: { width: 1280, height: 800 } });
    const report = async () => {
        throw new Error(`${tab.url()} shows no data:\n${await tab.innerText('body')}`);
    };
    const shown = async selectors => (await tab.waitForFunction(shownAt, selectors).catch(report)).jsonValue();
    console.log('page\tclick, ms\treload, ms');
    for (const [path, ...selectors] of pages) {
        const [clicks, reloads] = [[], []];
        while (clicks.length < 5) {
            await tab.goto(`${site}/console/${path}`, { waitUntil: 'commit' });
            reloads.push(await shown(selectors));
            const begun = await tab.evaluate(follow, `/console/${path}`);
            clicks.push(await shown(selectors) - begun);
        }
        console.log(`${path}\t${median(clicks)}\t${median(reloads)}`);
    }
    await browser.close();
}

timePages();
