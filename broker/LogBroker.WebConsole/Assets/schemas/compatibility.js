// The compatibility levels, and the dialog that sets a subject's.
import { ask } from '../shared/api.js';
import { h } from '../shared/dom.js';
import { confirm, field, select, warnings } from '../shared/widgets.js';

/** @type {Record<string, string>} What each level requires of a new version. */
export const levels = {
    BACKWARD: 'reads the records of the latest version',
    BACKWARD_TRANSITIVE: 'reads the records of all earlier versions',
    FORWARD: 'writes records that the latest version reads',
    FORWARD_TRANSITIVE: 'writes records that all earlier versions read',
    FULL: 'reads the records of the latest version, and writes records that it reads',
    FULL_TRANSITIVE: 'reads the records of all earlier versions, and writes records that they read',
    NONE: 'may be any valid schema',
};

export const levelOptions = Object.keys(levels).map(level => [level, level]);

/** @type {(before: string, after: string) => string[]} */
function lostGuarantees(before, after) {
    const checks = (/** @type {string} */ level, /** @type {string} */ way) => level.startsWith(way) || level.startsWith('FULL');
    const loses = (/** @type {string} */ way) => checks(before, way) && !checks(after, way);
    const lost = [];
    if (loses('BACKWARD')) lost.push('Consumers with a new version may fail on the records that are in the topic');
    if (loses('FORWARD')) lost.push('Consumers with an older version may fail on new records');
    if (before.endsWith('TRANSITIVE') && !after.endsWith('TRANSITIVE') && after !== 'NONE') {
        lost.push('A new version is no longer checked against those before the latest');
    }
    return lost;
}

/** @type {(subject: string, changed: () => unknown) => void} */
export function changeLevel(subject, changed) {
    /** @type {() => Promise<{ own: string | null, inherited: string }>} */
    const current = () => ask('GET compatibility', { subject });

    /** @param {Record<string, string>} values */
    async function plan({ level }) {
        const { own, inherited } = await current();
        if ((own ?? '') === level) throw new Error('Nothing would change.');
        const [before, after] = [own ?? inherited, level || inherited];
        const lost = lostGuarantees(before, after);
        return {
            title: `Change the compatibility of ${subject}?`,
            content: [
                h('p', 'From ', h('strong', before), ' to ', h('strong', after), level ? '. ' : ', the level of the registry. ',
                    `A new version then ${levels[after]}. Existing versions are not checked again.`),
                warnings(lost),
            ],
            verb: lost.length ? 'Change anyway' : 'Change',
            isDangerous: lost.length > 0,
            replaces: [own, inherited],
            async act() {
                await ask('POST compatibility', { subject, level });
                await changed();
                return `The compatibility of ${subject} is now ${after}`;
            },
        };
    }
    const title = `Change the compatibility of ${subject}`;
    async function load() {
        const { own, inherited } = await current();
        const options = [['', `As the registry (${inherited})`], ...levelOptions];
        return { title, content: field('Level', select({ name: 'level', value: own ?? '' }, options)), plan };
    }
    confirm({ title, load });
}
