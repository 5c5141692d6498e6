// The choice between local time and UTC. It is kept in the browser, and every time on every page follows it.

const key = 'timeZone';
let usesLocalTime = localStorage.getItem(key) === 'local';

export const isUtc = () => !usesLocalTime;

/** For titles such as "Time (UTC)". */
export const zoneName = () => (usesLocalTime ? 'local time' : 'UTC');

/**
 * The milliseconds by which the chosen zone is ahead of UTC at an instant.
 * @param {number} milliseconds Since 1970.
 */
export const zoneOffsetMs = milliseconds => (usesLocalTime ? -60000 * new Date(milliseconds).getTimezoneOffset() : 0);

/** Switches to the other zone. The view is not built again, so it keeps its drafts and results. */
export function toggleZone() {
    usesLocalTime = !usesLocalTime;
    localStorage.setItem(key, usesLocalTime ? 'local' : 'utc');
    dispatchEvent(new Event('zone'));
}

/**
 * @param {AbortSignal} signal
 * @param {() => unknown} redraw Draws the times of a part of the view again.
 */
export const onZoneChange = (signal, redraw) => addEventListener('zone', redraw, { signal });

const dateWithoutZone = /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d(?::\d\d(?:[.,]\d+)?)?))?$/;

/**
 * @param {string} text A position.
 * @param {string} zone "Z" reads a date as UTC, and "" as local time.
 * @returns {number} NaN unless it is a date without a zone. The broker refuses a day that its month lacks, and Date.parse does not.
 */
function instantOf(text, zone) {
    const found = dateWithoutZone.exec(text.trim().replace(/^@/, ''));
    if (!found || new Date(found[1]).getUTCDate() !== Number(found[1].slice(-2))) return NaN;
    return Date.parse(`${found[1]}T${(found[2] || '00:00').replace(',', '.')}${zone}`);
}

/**
 * An instant as a position in UTC.
 * @param {number} milliseconds
 */
export const utcPosition = milliseconds => new Date(milliseconds).toISOString().replace('T', ' ').replace(/((:00)?\.000)?Z$/, '');

/** @param {string} text A position whose date, if it has one, is in local time. */
function localToUtc(text) {
    const instant = instantOf(text, '');
    return isNaN(instant) ? text : utcPosition(instant);
}

/**
 * Converts a typed position for URLs and calls. Their dates are in UTC, so that a link means the same to every reader.
 * @param {string} text
 */
export const sentPosition = text => (usesLocalTime ? localToUtc(text) : text);

/**
 * The reverse of sentPosition.
 * @param {string} text
 */
export function shownPosition(text) {
    const instant = instantOf(text, 'Z');
    return usesLocalTime && !isNaN(instant) ? utcPosition(instant + zoneOffsetMs(instant)) : text;
}

/**
 * Converts a position that was typed before the zone was switched, so that it names the same instant.
 * @param {string} text
 */
export const switchedPosition = text => (usesLocalTime ? shownPosition(text) : localToUtc(text));

/** Says what a position can be. */
export const positionHint = () =>
    `start, end, an offset, -100 before the end, 2026-02-14 08:30 in ${zoneName()}, or @-1h for an hour ago`;
