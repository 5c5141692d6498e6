// Says that a group is behind, and the likely reason.
import { isBehind, lagPredicate } from '../samples/lag.js';
import { perSecond } from '../samples/units.js';
import { visible } from '../shared/bytes.js';
import { h } from '../shared/dom.js';
import { counted } from '../shared/format.js';
import { notice } from '../shared/widgets.js';

/** @typedef {import('../samples/lag.js').Lag} Lag */
/** @typedef {{ memberId: string, instanceId: string, clientId: string }} Member */
/** @typedef {{ topic: string, partition: number, memberId: string, records: number | null }} Partition */

/** A partition or member with more than this share of the lag is named as its cause. */
const shareMin = 0.8;

/** @param {Member} member */
export const memberName = member => visible(member.instanceId || member.clientId);

/** @param {Partition[]} partitions */
const lagOf = partitions => partitions.reduce((sum, one) => sum + (one.records || 0), 0);

/**
 * Looks at how the lag is spread over the partitions and members.
 * @param {Member[]} members
 * @param {Partition[]} partitions
 */
function cause(members, partitions) {
    const total = lagOf(partitions);
    const percent = (/** @type {number} */ part) => `${Math.floor((100 * part) / total)} % of the lag`;
    const unassigned = partitions.filter(one => !one.memberId);
    if (lagOf(unassigned) > shareMin * total) {
        return `${percent(lagOf(unassigned))} is in partitions that no member reads, such as those of ${unassigned[0].topic}. `
            + 'Subscribe to that topic again, or reset its offsets.';
    }

    const worst = partitions.reduce((a, b) => ((b.records || 0) > (a.records || 0) ? b : a));
    const owner = members.find(member => member.memberId === worst.memberId);
    if (owner && partitions.length > 1 && lagOf([worst]) > shareMin * total) {
        return `${percent(lagOf([worst]))} is in ${worst.topic}/${worst.partition}, which ${memberName(owner)} reads. `
            + 'Look for a frequent key, or for a record that the member cannot process.';
    }

    const owned = lagOf(partitions.filter(one => one.memberId === worst.memberId));
    if (owner && members.length > 1 && owned > shareMin * total) {
        return `${percent(owned)} is in the partitions of ${memberName(owner)}. Check that member.`;
    }

    const assigned = partitions.length - unassigned.length;
    return members.length < assigned
        ? `It has ${counted(members.length, 'member')} for ${counted(assigned, 'partition')}, so more members would help.`
        : 'Each partition has a member of its own. Make the members faster, or add partitions.';
}

/** @type {(lag: Lag, members: Member[], partitions: Partition[]) => string} */
function reason(lag, members, partitions) {
    if (lag.trend === 'stalled') {
        return members.length ? 'Its members are connected, but commit nothing. They may be stuck on a record, or paused.'
            : 'It has no members. Start its consumers, or delete the group if it is no longer needed.';
    }
    if (!members.length) return 'It has no members now. Its offsets were moved by a former member, another client or a reset.';
    const rates = `Producers write ${perSecond(Math.max(0, (lag.rate || 0) + (lag.slope || 0)))}, and it commits ${perSecond(lag.rate)}.`;
    return lag.trend === 'shrinking' || !lagOf(partitions) ? rates : `${rates} ${cause(members, partitions)}`;
}

/** @type {(lag: Lag | null, members: Member[], partitions: Partition[]) => HTMLElement} */
export const whyBehind = (lag, members, partitions) => h('div', lag && isBehind(lag)
    && notice('warn', h('strong', `The group ${lagPredicate(lag)}`), h('p', reason(lag, members, partitions))));
