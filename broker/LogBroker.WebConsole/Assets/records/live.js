// The live tail, of all records or of a query's matches. It resumes after a lost connection, and rests while its tab is hidden.
import { ask, pause, stream } from '../shared/api.js';
import { h, update } from '../shared/dom.js';
import { counted } from '../shared/format.js';
import { offlineNotice, recordList } from './record-list.js';
import { badge, failure } from '../shared/widgets.js';

const rowsMax = 300;
const final = ['NOT_AUTHORIZED', 'UNAUTHENTICATED', 'UNKNOWN_TOPIC_OR_PARTITION', 'INVALID_ARGUMENT', 'INVALID_TOPIC'];

export function follow({ topic, asked, signal }) {
    const parameters = { ...asked, topic, from: null, until: null };
    const list = recordList(topic, signal);
    const [status, notes, problem] = [h('p.status'), h('div'), h('div')];
    const state = {
        phase: 'Connecting', isPaused: false, waiting: [], seen: 0, searched: 0, skipped: 0, undecoded: 0, dropped: 0,
        cursor: asked.query && {}, partitionCount: null,
    };

    function togglePause() {
        state.isPaused = !state.isPaused;
        draw();
    }

    function tally() {
        if (state.searched) return `${counted(state.seen, 'match', 'matches')} in ${counted(state.searched, 'new record')}`;
        return state.seen ? counted(state.seen, 'new record') : `Waiting for new ${asked.query ? 'matches' : 'records'}`;
    }

    const isHeld = () => state.isPaused || list.isInUse;

    function draw() {
        if (!isHeld() && state.waiting.length) list.prepend(state.waiting.splice(0), rowsMax);
        update(status,
            state.phase !== 'Live' ? badge('warn', state.phase) : isHeld() ? badge('note', 'Paused') : badge('good', 'Live'),
            h('span', tally(),
                state.skipped > 0 && `, ${counted(state.skipped, 'offset')} skipped to keep up, or deleted`,
                state.undecoded > 0 && `, ${counted(state.undecoded, 'record')} may match too but cannot be decoded`,
                state.dropped > 0
                    && `, ${counted(state.dropped, 'record')} left out, because a pause keeps only the newest ${rowsMax}`,
                list.isInUse && '. The list is paused while you inspect a record.'),
            h('button.small', { onclick: togglePause }, state.isPaused ? 'Resume' : 'Pause'));
    }

    async function listen(over) {
        if (!state.cursor) {
            const page = await ask('POST page', parameters, { body: {}, signal: over });
            list.layOut(page.layout);
            list.append(page.rows);
            list.showLinked();
            state.cursor = page.ends;
            state.partitionCount = Object.keys(page.ends).length + page.offline.length;
        }
        const resumed = { ...parameters, partitionCount: state.partitionCount };
        for await (const lines of stream('POST tail', resumed, { body: { cursor: state.cursor }, signal: over })) {
            // A filtered tail is live once it has the offsets to start from.
            if (!asked.query || Object.keys(state.cursor).length || lines.some(line => line.cursor)) state.phase = 'Live';
            update(problem);
            for (const { offline, layout, partitionCount } of lines.filter(line => line.offline)) {
                state.partitionCount ??= partitionCount;
                update(notes, offlineNotice(offline));
                list.layOut(layout);
                list.showLinked();
            }
            for (const { rows, cursor, searched, skipped, undecoded } of lines.filter(line => line.cursor)) {
                Object.assign(state.cursor, cursor);
                state.waiting.push(...rows);
                state.seen += rows.length;
                state.searched += searched;
                state.undecoded += undecoded;
                state.skipped += skipped;
            }
            for (const { row, skipped } of lines.filter(line => line.row)) {
                state.cursor[row.partition] = row.offset + 1;
                state.waiting.push(row);
                state.seen++;
                state.skipped += skipped;
            }
            const dropped = state.waiting.splice(0, state.waiting.length - rowsMax);
            if (isHeld()) state.dropped += dropped.length;
            list.offer(dropped);
        }
    }

    async function run() {
        while (!signal.aborted) {
            // A browser has six connections to a host: hidden tabs must not hold them.
            const hidden = new AbortController();
            document.addEventListener('visibilitychange', () => hidden.abort(), { signal: hidden.signal });
            const error = await listen(AbortSignal.any([signal, hidden.signal])).catch(reason => reason);
            if (error) state.phase = final.includes(error.code) ? 'Stopped' : 'Connecting';
            if (error && !hidden.signal.aborted) update(problem, failure(error));
            hidden.abort();
            if (state.phase === 'Stopped') return;
            await pause(1000);
        }
    }

    const timer = setInterval(draw, 250);
    signal.addEventListener('abort', () => clearInterval(timer));
    list.element.classList.add('tail');
    draw();
    run();
    return [problem, notes, status, list.element];
}
