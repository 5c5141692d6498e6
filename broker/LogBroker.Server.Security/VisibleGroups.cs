using LogBroker.Coordinators;
using LogBroker.Protocol;

namespace LogBroker.Server.Security;

/// <summary>Removes from group descriptions the topics that the caller may not describe.</summary>
public static class VisibleGroups
{
    /// <summary>Describes a group to a caller who may see it.</summary>
    public static async ValueTask<Result<DescribedGroup>> DescribeFor(
        this IGroups groups, Caller caller, string group, CancellationToken cancellation)
    {
        if (caller.CheckGroup(AccessOperation.Describe, group) is { } denied)
        {
            return denied;
        }

        Result<DescribedGroup> found = await groups.Describe(group, cancellation);
        if (!found.IsOk || caller.IsUnrestricted)
        {
            return found;
        }

        GroupDescription full = found.Value.Group;
        return found.Value with
        {
            Partitions = [.. found.Value.Partitions.Where(partition => caller.MayDescribeTopic(partition.Committed.Partition.Topic))],
            Group = full.Members.All(member => SeesAll(caller, member)) ? full : full with
            {
                Members = [.. full.Members.Select(member => SeesAll(caller, member) ? member : Redact(caller, member))],
                WaitingFor = "",
            },
        };
    }

    /// <summary>Filters an assignment for the caller, because the coordinator matches a regular expression against all topics.</summary>
    public static IReadOnlyList<GroupTopicPartitions> Visible(this Caller caller, IReadOnlyList<GroupTopicPartitions> topics) =>
        caller.IsUnrestricted ? topics : [.. topics.Where(topic => caller.MayDescribeTopic(topic.Name))];

    private static bool SeesAll(Caller caller, GroupMemberDescription member) =>
        member.Held.Concat(member.Target).Select(topic => topic.Name).Concat(member.Metadata.Topics).All(caller.MayDescribeTopic);

    private static GroupMemberDescription Redact(Caller caller, GroupMemberDescription member) => member with
    {
        Metadata = member.Metadata with { Topics = [.. member.Metadata.Topics.Where(caller.MayDescribeTopic)] },
        Held = caller.Visible(member.Held),
        Target = caller.Visible(member.Target),
        Revoking = caller.Visible(member.Revoking),
        Classic = member.Classic is null ? null : new ClassicMemberData([], []),
    };
}
