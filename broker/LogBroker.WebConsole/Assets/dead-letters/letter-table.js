// Lists the pending dead letters of a queue or a group.
import { ask, pause, topicAddress } from '../shared/api.js';
import { h, update } from '../shared/dom.js';
import { count, counted, time, unknown } from '../shared/format.js';
import { failure, notice, section, table } from '../shared/widgets.js';
import { addressOf, nameOf } from './letter.js';
import { replay, replaying } from './replay.js';

/**
 * @typedef {object} Letter
 * @property {{ partition: number, offset: number, time: number, key: { text: string } | null }} record In the dead-letter topic.
 * @property {import('./letter.js').Origin} origin
 */
/** @typedef {{ topic: string, letters: Letter[], hasMore: boolean }} Letters The topic is the dead-letter topic. */

/** @type {(topic: string, letter: Letter) => import('./letter.js').Place} */
export const placeOf = (topic, { record: { partition, offset } }) => ({ topic, partition, offset });

/**
 * @param {Letters} found
 * @param {unknown} button Acts on all of them.
 * @param {(letter: Letter) => unknown} [actionOf]
 */
export function letterTable({ topic, letters, hasMore }, button, actionOf) {
    /** @type {import('../shared/list.js').Column<Letter>[]} */
    const columns = [
        ['Record', one => [h('a', { href: addressOf(placeOf(topic, one)) }, nameOf(one.origin)), h('small', time(one.record.time))],
            'name'],
        ['Key', ({ record }) => (record.key ? h('code', record.key.text) : unknown), 'name.wide'],
        ['Reason', ({ origin }) => [origin.reason, h('small', origin.errorType)], 'name'],
        ['Attempts', ({ origin }) => count(origin.attempts), 'number.wide'],
    ];
    return [
        table(`Table of dead letters in ${topic}`, actionOf ? [...columns, ['Action', actionOf, 'number']] : columns, letters),
        h('div.toolbar', button, h('span.faint', hasMore && 'The first ', counted(letters.length, 'dead letter'), ' in ',
            h('a', { href: topicAddress(topic) }, topic))),
    ];
}

/**
 * A section of a group's page, which is empty without dead letters. Finding them reads their topics, so it pauses longer
 * after a slow search.
 * @param {string} group
 * @param {AbortSignal} signal
 */
export function groupDeadLetters(group, signal) {
    const element = h('div');

    /** @param {Letters} found */
    function draw(found) {
        const [first] = found.letters;
        const button = h('button', { onclick: () => replay(placeOf(found.topic, first), first.origin, load) }, 'Replay…');
        return letterTable(found, replaying(button, found.topic));
    }

    /** @type {string[]} A refusal is audited each time, so these topics are tried once. */
    const denied = [];
    let isDenied = false;

    async function load() {
        try {
            const response = await ask('GET group-dead-letters', { group, without: denied.join(',') }, { signal });
            const { found, stoppedAt } = response;
            denied.push(...response.denied);
            const warning = stoppedAt && notice('warn', `The search ran out of time in ${stoppedAt}.dead, so there may be more. `,
                h('code', 'logbroker dead-letter list'), ' has no time limit.');
            update(element, (found.length > 0 || warning) && section('Dead letters', [h('div', warning), found.map(draw)]));
        } catch (error) {
            // The group's page already reports a missing permission.
            const { code } = /** @type {{ code?: string }} */ (error);
            isDenied = code === 'NOT_AUTHORIZED';
            update(element, !isDenied && section('Dead letters', failure(error)));
        }
    }

    async function keepLoading() {
        while (!signal.aborted && !isDenied) {
            const begun = performance.now();
            await load();
            await pause(Math.max(3000, 5 * (performance.now() - begun)));
        }
    }
    keepLoading();
    return element;
}
