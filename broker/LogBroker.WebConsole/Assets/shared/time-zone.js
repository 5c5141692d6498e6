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

/** Switches to the other zone, and draws the current view again. */
export function toggleZone() {
    usesLocalTime = !usesLocalTime;
    localStorage.setItem(key, usesLocalTime ? 'local' : 'utc');
    dispatchEvent(new Event('route'));
}
