using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>What a group is doing; numbers as on the wire.</summary>
public enum GroupState
{
    /// <summary>A broker that this version does not understand.</summary>
    Unspecified = 0,

    /// <summary>It has no members.</summary>
    Empty = 1,

    /// <summary>The assignment is being computed.</summary>
    Assigning = 2,

    /// <summary>Some members do not have all their assigned partitions yet.</summary>
    Reconciling = 3,

    /// <summary>Every member has its assigned partitions.</summary>
    Stable = 4,
}

/// <summary>What a member is doing; numbers as on the wire.</summary>
public enum GroupMemberState
{
    /// <summary>A broker that this version does not understand.</summary>
    Unspecified = 0,

    /// <summary>It has its assigned partitions.</summary>
    Stable = 1,

    /// <summary>It has to give up partitions.</summary>
    Revoking = 2,

    /// <summary>Other members still have partitions that are assigned to it.</summary>
    Waiting = 3,
}

/// <summary>Who shares out the partitions of a group; numbers as on the wire.</summary>
public enum GroupKind
{
    /// <summary>Nobody, in a group that has only commits; or a broker that does not say.</summary>
    Unspecified = 0,

    /// <summary>One of the members, by Kafka's classic protocol.</summary>
    Classic = 1,

    /// <summary>The broker, for members of the SDK and of Kafka's clients.</summary>
    Consumer = 2,
}

/// <summary>How a member speaks with the broker; numbers as on the wire.</summary>
public enum GroupMemberProtocol
{
    /// <summary>A broker that does not say.</summary>
    Unspecified = 0,

    /// <summary>By the API of LogBroker, as this SDK does.</summary>
    LogBroker = 1,

    /// <summary>By Kafka's new protocol (<c>group.protocol=consumer</c>).</summary>
    Consumer = 2,

    /// <summary>By Kafka's classic protocol (<c>group.protocol=classic</c>).</summary>
    Classic = 3,
}

/// <summary>An entry of the list of groups.</summary>
/// <param name="Group">Its id.</param>
/// <param name="State">What it is doing.</param>
/// <param name="Members">How many members it has.</param>
/// <param name="Epoch">The number of its last change.</param>
/// <param name="CoordinatorNodeId">The node that coordinates it.</param>
public sealed record GroupSummary(string Group, GroupState State, int Members, int Epoch, int CoordinatorNodeId)
{
    /// <summary>Who shares out its partitions.</summary>
    public GroupKind Kind { get; init; }

    /// <summary>
    /// <c>consumer</c>, or what else the members of a classic group are, such as <c>connect</c>; empty for a group that has only commits.
    /// </summary>
    public string ProtocolType { get; init; } = "";
}

/// <summary>A group as its coordinator sees it.</summary>
public sealed record GroupDescription
{
    /// <summary>Its id.</summary>
    public required string Group { get; init; }

    /// <summary>What it is doing.</summary>
    public required GroupState State { get; init; }

    /// <summary>The number of its last change: members or topics.</summary>
    public required int Epoch { get; init; }

    /// <summary>The epoch for which the assignment was computed.</summary>
    public required int AssignmentEpoch { get; init; }

    /// <summary>
    /// How partitions are assigned: <c>uniform</c> or <c>range</c>; in a classic group what its members have agreed on.
    /// </summary>
    public required string Assignor { get; init; }

    /// <summary>The node that coordinates it.</summary>
    public required int CoordinatorNodeId { get; init; }

    /// <summary>Its members, by id.</summary>
    public required IReadOnlyList<GroupMember> Members { get; init; }

    /// <summary>Every partition that is assigned, or about to be, or has a committed offset, by topic and number.</summary>
    public required IReadOnlyList<GroupPartition> Partitions { get; init; }

    /// <summary>What is being waited for, in one sentence; empty when nothing is.</summary>
    public required string WaitingFor { get; init; }

    /// <summary>How long that has been waited for.</summary>
    public required TimeSpan Waiting { get; init; }

    /// <summary>How often the assignment has changed since this coordinator took over.</summary>
    public required long Rebalances { get; init; }

    /// <summary>Who shares out its partitions.</summary>
    public GroupKind Kind { get; init; }

    /// <summary>As <see cref="GroupSummary.ProtocolType"/>.</summary>
    public string ProtocolType { get; init; } = "";
}

/// <summary>A member of a group.</summary>
public sealed record GroupMember
{
    /// <summary>The id that it chose.</summary>
    public required string MemberId { get; init; }

    /// <summary>Its <see cref="ConsumerOptions.GroupInstanceId"/>, or empty.</summary>
    public required string InstanceId { get; init; }

    /// <summary>The program, as <see cref="LogBrokerClientOptions.ClientId"/> says.</summary>
    public required string ClientId { get; init; }

    /// <summary>Its rack, or empty.</summary>
    public required string Rack { get; init; }

    /// <summary>The address from which it last connected.</summary>
    public required string Address { get; init; }

    /// <summary>The number of the last assignment that it has taken over.</summary>
    public required int Epoch { get; init; }

    /// <summary>What it is doing.</summary>
    public required GroupMemberState State { get; init; }

    /// <summary>The topics that it asked for by name.</summary>
    public required IReadOnlyList<string> Topics { get; init; }

    /// <summary>The topics that it asked for by a regular expression; empty for none.</summary>
    public required string TopicRegex { get; init; }

    /// <summary>The partitions that it holds.</summary>
    public required IReadOnlyList<TopicPartition> Held { get; init; }

    /// <summary>The partitions that are assigned to it.</summary>
    public required IReadOnlyList<TopicPartition> Target { get; init; }

    /// <summary>The partitions that it has to give up.</summary>
    public required IReadOnlyList<TopicPartition> Revoking { get; init; }

    /// <summary>How long ago it was last heard.</summary>
    public required TimeSpan Silence { get; init; }

    /// <summary>How long it may be silent before it counts as dead.</summary>
    public required TimeSpan SessionTimeout { get; init; }

    /// <summary>How it speaks with the broker.</summary>
    public GroupMemberProtocol Protocol { get; init; }

    /// <summary>Why it has no partitions, or which of its topics do not exist, in a sentence for people; else empty.</summary>
    public string WaitReason { get; init; } = "";
}

/// <summary>A partition of a group.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">Its number, from 0.</param>
/// <param name="MemberId">Who has it; empty for nobody.</param>
/// <param name="Committed">The next offset to read; -1 when nothing is committed.</param>
/// <param name="HighWatermark">The end of the partition; -1 when its leader could not be asked.</param>
/// <param name="CommittedAt">When it was committed; null when nothing is.</param>
/// <param name="Metadata">What was said with the commit.</param>
public sealed record GroupPartition(
    string Topic, int Partition, string MemberId, long Committed, long HighWatermark, DateTimeOffset? CommittedAt, string Metadata)
{
    /// <summary>The log start of the partition; -1 when its leader could not be asked.</summary>
    public long LogStart { get; init; } = -1;

    /// <summary>
    /// Records from the committed offset to the end, without those that were deleted; null when one of the two is not known. With nothing
    /// committed it counts from the start of the partition, where <see cref="AutoOffsetReset.Earliest"/> begins.
    /// </summary>
    public long? Lag => LagFrom < 0 || HighWatermark < 0 ? null : Math.Max(0, HighWatermark - LagFrom);

    internal long LagFrom => Math.Max(Committed, LogStart);

    internal TopicPartition Id => new(Topic, Partition);
}

/// <summary>How far a group is behind.</summary>
/// <param name="Group">Its id.</param>
/// <param name="Partitions">Every partition that is assigned, or about to be, or has a committed offset, by topic and number.</param>
public sealed record GroupLag(string Group, IReadOnlyList<PartitionLag> Partitions)
{
    /// <summary>Records in all partitions; null when one of them is not known.</summary>
    public long? Records => Partitions.Any(static p => p.Records is null) ? null : Partitions.Sum(static p => p.Records);

    /// <summary>
    /// The longest time of any partition; zero when none is behind, null when one is not known or times were not requested.
    /// </summary>
    public TimeSpan? Time => Partitions.Count == 0 ? TimeSpan.Zero
        : Partitions.Any(static p => p.Time is null) ? null
        : Partitions.Max(static p => p.Time);
}

/// <summary>How far a group is behind in one partition.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">Its number, from 0.</param>
/// <param name="Committed">The next offset to read; -1 when nothing is committed.</param>
/// <param name="HighWatermark">The end of the partition; -1 when its leader could not be asked.</param>
/// <param name="Records">
/// Records between the two, or from the start of the partition when nothing is committed or the committed record was deleted; null when one
/// of them is not known.
/// </param>
/// <param name="Time">
/// How long the first of them has been in the partition, whatever its timestamp says; zero when there is none, null when it is not known.
/// </param>
/// <param name="MemberId">Who has it; empty for nobody.</param>
public sealed record PartitionLag(
    string Topic, int Partition, long Committed, long HighWatermark, long? Records, TimeSpan? Time, string MemberId);

/// <summary>What a group has committed for one partition.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">Its number, from 0.</param>
/// <param name="Offset">The next offset to read.</param>
/// <param name="CommittedAt">When it was committed.</param>
/// <param name="Metadata">What was said with it.</param>
public sealed record GroupOffset(string Topic, int Partition, long Offset, DateTimeOffset CommittedAt, string Metadata);

/// <summary>A group and how far it is behind.</summary>
/// <param name="Summary">The group.</param>
/// <param name="Lag">Its lag; null when the group was deleted meanwhile, or its coordinator cannot be reached.</param>
public sealed record GroupWithLag(GroupSummary Summary, GroupLag? Lag);
