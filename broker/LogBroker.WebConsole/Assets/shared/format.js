// Numbers, sizes and times for a person's eye.
import { zoneOffsetMs } from './time-zone.js';

export const unknown = '–';

export const count = number => (number == null || number < 0 ? unknown : number.toLocaleString('en-US'));

export const counted = (number, noun, many = noun + 's') => `${count(number)} ${number === 1 ? noun : many}`;

export function size(bytes) {
    if (bytes == null) return unknown;
    const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
    let unit = 0;
    for (; bytes >= 1024 && unit < units.length - 1; unit++) bytes /= 1024;
    return `${bytes.toFixed(unit > 0 && bytes < 10 ? 1 : 0)} ${units[unit]}`;
}

export function duration(seconds) {
    if (seconds == null) return unknown;
    const whole = Math.floor(seconds);
    const [days, hours, minutes] = [Math.floor(whole / 86400), Math.floor(whole / 3600) % 24, Math.floor(whole / 60) % 60];
    if (days) return `${days} d ${hours} h`;
    if (hours) return `${hours} h ${minutes} min`;
    if (minutes) return `${minutes} min ${whole % 60} s`;
    return `${seconds > 0 && seconds < 10 ? seconds.toFixed(1) : whole} s`;
}

export const span = milliseconds => (milliseconds < 1000 ? counted(milliseconds, 'millisecond') : duration(milliseconds / 1000));

/** In the chosen time zone. A time that is shown can be pasted into "From". */
export function time(milliseconds) {
    const date = new Date(milliseconds + zoneOffsetMs(milliseconds));
    if (milliseconds < 0) return unknown;
    return isNaN(date) ? `${milliseconds} ms` : date.toISOString().replace('T', ' ').replace('Z', '');
}

export const capital = text => text.charAt(0).toUpperCase() + text.slice(1);
