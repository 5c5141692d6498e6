// A search by the brokers: its progress, its matches, and the way to the next ones.
import { stream } from '../shared/api.js';
import { resultAge } from '../shared/data-age.js';
import { fill, h, update } from '../shared/dom.js';
import { count, counted, size } from '../shared/format.js';
import { matchCounts } from './match-counts.js';
import { offlineNotice, recordList } from './record-list.js';
import { empty, failure, meter, notice } from '../shared/widgets.js';

export function search({ topic, asked, signal }) {
    const list = recordList(topic, signal);
    const [counts, times] = [matchCounts(topic, asked, signal), []];
    const [status, notes, foot] = [h('p.status'), h('div'), h('div.foot')];

    // A partition's matches come in order, so a search can continue from the last one of each.
    const cursor = {};
    const resumeOf = row => ({ [row.partition]: asked.oldest ? row.offset + 1 : row.offset });
    const matches = () => h('strong', counted(list.length, 'match', 'matches'));
    const again = text => h('button', { onclick: run }, text);
    list.element.hidden = true;

    function finish(progress, milliseconds, isFirst) {
        const took = milliseconds < 1000 ? `${Math.round(milliseconds)} ms` : `${(milliseconds / 1000).toFixed(1)} s`;
        counts.show(times, !progress.isLimitReached);
        if (progress.recordsUndecoded > 0) {
            const text = `${counted(progress.recordsUndecoded, 'record')} may match too, but the search needs a field that cannot be`;
            notes.append(notice('warn', `${text} decoded; for example ${progress.decodingProblem}`));
        }
        if (progress.isLimitReached) {
            fill(status, matches(), asked.oldest ? 'so far, oldest first in each partition.' : 'so far, newest first.');
            return fill(foot, again('Find more'));
        }
        const searched = `Searched ${counted(progress.recordsSearched, 'record')} (${size(progress.bytesSearched)}) in ${took}.`;
        fill(status, matches(), isFirst ? searched : 'That is all.',
            progress.bytesSkipped > 0 && ` The index ruled out ${size(progress.bytesSkipped)}.`,
            progress.recordsDeleted > 0 && ` ${count(progress.recordsDeleted)} were deleted before the search got to them.`);
        const reasons = list.length ? [] : progress.noMatchNote?.split('\n') ?? [];
        if (reasons.length) return fill(foot, h('div.stack', reasons.map(reason => notice('warn', reason))));
        fill(foot, !list.length && empty('Nothing matches', 'A word matches whole words; ', h('code', '*4711*'),
            ' matches anywhere. Queries look like ', h('code', 'timeout or "connection reset"'), ' and ',
            h('code', 'value.total > 100 and berlin'), '.'));
    }

    async function run() {
        const [cancel, begun, before] = [new AbortController(), performance.now(), list.length];
        let progress = { fraction: 0, recordsSearched: 0 };
        const searched = () => `${count(progress.recordsSearched)} of ${count(progress.recordsTotal)} records`;
        const draw = () => update(status, matches(), meter('Progress of the search', progress.fraction, 1),
            h('button.small', { onclick: () => cancel.abort() }, 'Cancel'), h('span', progress.recordsTotal ? searched() : 'Starting…'));
        status.role = null;
        fill(foot);
        draw();
        try {
            const options = { body: { cursor }, signal: AbortSignal.any([signal, cancel.signal]) };
            for await (const lines of stream('POST search', { ...asked, topic }, options)) {
                const rows = lines.map(line => line.row).filter(Boolean);
                for (const { row, resume } of lines) Object.assign(cursor, row ? resumeOf(row) : resume);
                times.push(...rows.map(row => row.time));
                for (const { offline, layout } of lines.filter(line => line.offline)) {
                    fill(notes, offlineNotice(offline));
                    list.layOut(layout);
                }
                list.append(rows);
                progress = lines.findLast(line => line.progress)?.progress ?? progress;
                draw();
            }
            if (!progress.isFinished) throw new Error('The search was interrupted.');
            status.role = 'status';
            finish(progress, performance.now() - begun, before === 0);
            if (before) list.focus(before);
            else list.showLinked();
        } catch (error) {
            status.role = 'status';
            const hadFocus = status.contains(document.activeElement);
            const how = cancel.signal.aborted ? 'Cancelled' : 'Failed';
            fill(status, matches(), progress.recordsTotal ? `${how} after ${searched()}.` : `${how}.`);
            status.hidden = error.code === 'INVALID_ARGUMENT';
            fill(foot, h('div.stack', !cancel.signal.aborted && failure(error), !status.hidden && h('div', again('Continue searching'))));
            if (hadFocus) foot.querySelector('button')?.focus({ preventScroll: true });
        }
    }
    run();
    return [notes, counts.element, resultAge(signal), status, list.element, foot];
}
