using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>The state of a group. The numeric values are those of the gRPC API.</summary>
public enum GroupState
{
    /// <summary>A value that this version of the client does not know.</summary>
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

/// <summary>The state of a group member. The numeric values are those of the gRPC API.</summary>
public enum GroupMemberState
{
    /// <summary>A value that this version of the client does not know.</summary>
    Unspecified = 0,

    /// <summary>It has its assigned partitions.</summary>
    Stable = 1,

    /// <summary>It has to give up partitions.</summary>
    Revoking = 2,

    /// <summary>Other members still have partitions that are assigned to it.</summary>
    Waiting = 3,
}

/// <summary>The kind of group, which decides where partitions are assigned. The numeric values are those of the gRPC API.</summary>
public enum GroupKind
{
    /// <summary>The group only has committed offsets.</summary>
    Unspecified = 0,

    /// <summary>One of the members assigns partitions, in Kafka's classic protocol.</summary>
    Classic = 1,

    /// <summary>The broker assigns partitions, to members that use this SDK or a Kafka client.</summary>
    Consumer = 2,
}

/// <summary>The group protocol that a member uses. The numeric values are those of the gRPC API.</summary>
public enum GroupMemberProtocol
{
    /// <summary>A value that this version of the client does not know.</summary>
    Unspecified = 0,

    /// <summary>LogBroker's own API, which this SDK uses.</summary>
    LogBroker = 1,

    /// <summary>Kafka's new protocol (<c>group.protocol=consumer</c>).</summary>
    Consumer = 2,

    /// <summary>Kafka's classic protocol (<c>group.protocol=classic</c>).</summary>
    Classic = 3,
}

/// <summary>An entry of the list of groups.</summary>
/// <param name="Group">Its id.</param>
/// <param name="State">Its state.</param>
/// <param name="Members">How many members it has.</param>
/// <param name="Epoch">The group epoch.</param>
/// <param name="CoordinatorNodeId">The node that coordinates it.</param>
public sealed record GroupSummary(string Group, GroupState State, int Members, int Epoch, int CoordinatorNodeId)
{
    /// <summary>The kind of group.</summary>
    public GroupKind Kind { get; init; }

    /// <summary><c>consumer</c>, or a classic group's own type such as <c>connect</c>; empty if it only has committed offsets.</summary>
    public string ProtocolType { get; init; } = "";
}

/// <summary>A group as its coordinator sees it.</summary>
public sealed record GroupDescription
{
    /// <summary>Its id.</summary>
    public required string Group { get; init; }

    /// <summary>Its state.</summary>
    public required GroupState State { get; init; }

    /// <summary>The group epoch, which increases when members or topics change.</summary>
    public required int Epoch { get; init; }

    /// <summary>The epoch for which the assignment was computed.</summary>
    public required int AssignmentEpoch { get; init; }

    /// <summary>The assignor: <c>uniform</c> or <c>range</c>; in a classic group, the one that its members agreed on.</summary>
    public required string Assignor { get; init; }

    /// <summary>The node that coordinates it.</summary>
    public required int CoordinatorNodeId { get; init; }

    /// <summary>Its members, by id.</summary>
    public required IReadOnlyList<GroupMember> Members { get; init; }

    /// <summary>Every partition that is assigned, or about to be, or has a committed offset, by topic and number.</summary>
    public required IReadOnlyList<GroupPartition> Partitions { get; init; }

    /// <summary>What the group is waiting for, in one sentence; empty if it is not waiting.</summary>
    public required string WaitingFor { get; init; }

    /// <summary>How long the group has been waiting.</summary>
    public required TimeSpan Waiting { get; init; }

    /// <summary>How often the assignment has changed since this coordinator took over.</summary>
    public required long Rebalances { get; init; }

    /// <summary>The kind of group.</summary>
    public GroupKind Kind { get; init; }

    /// <summary>As <see cref="GroupSummary.ProtocolType"/>.</summary>
    public string ProtocolType { get; init; } = "";

    /// <summary>The <see cref="ConsumerOptions.Filter"/> that all members must have; empty for none.</summary>
    public string Filter { get; init; } = "";
}

/// <summary>A member of a group.</summary>
public sealed record GroupMember
{
    /// <summary>The id that it chose.</summary>
    public required string MemberId { get; init; }

    /// <summary>Its <see cref="ConsumerOptions.GroupInstanceId"/>, or empty.</summary>
    public required string InstanceId { get; init; }

    /// <summary>Its <see cref="LogBrokerClientOptions.ClientId"/>.</summary>
    public required string ClientId { get; init; }

    /// <summary>Its rack, or empty.</summary>
    public required string Rack { get; init; }

    /// <summary>The address from which it last connected.</summary>
    public required string Address { get; init; }

    /// <summary>The member epoch: that of the last assignment that it adopted.</summary>
    public required int Epoch { get; init; }

    /// <summary>Its state.</summary>
    public required GroupMemberState State { get; init; }

    /// <summary>The topics that it subscribed to by name.</summary>
    public required IReadOnlyList<string> Topics { get; init; }

    /// <summary>The regular expression that it subscribed with; empty for none.</summary>
    public required string TopicRegex { get; init; }

    /// <summary>The partitions that it currently owns.</summary>
    public required IReadOnlyList<TopicPartition> Held { get; init; }

    /// <summary>Its target assignment.</summary>
    public required IReadOnlyList<TopicPartition> Target { get; init; }

    /// <summary>The partitions that it has to give up.</summary>
    public required IReadOnlyList<TopicPartition> Revoking { get; init; }

    /// <summary>The time since the coordinator last received a message from it.</summary>
    public required TimeSpan Silence { get; init; }

    /// <summary>How long the coordinator waits for a heartbeat before it removes the member.</summary>
    public required TimeSpan SessionTimeout { get; init; }

    /// <summary>The group protocol that it uses.</summary>
    public GroupMemberProtocol Protocol { get; init; }

    /// <summary>Why it has no partitions, or which of its topics do not exist, as a human-readable sentence; else empty.</summary>
    public string WaitReason { get; init; } = "";
}

/// <summary>A partition of a group.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">Its number, from 0.</param>
/// <param name="MemberId">The member that owns it; empty for none.</param>
/// <param name="Committed">The next offset to read; -1 when nothing is committed.</param>
/// <param name="HighWatermark">The end of the partition: its last stable offset; -1 when its leader was unavailable.</param>
/// <param name="CommittedAt">When it was committed; null when nothing is.</param>
/// <param name="Metadata">The metadata that was stored with the commit.</param>
public sealed record GroupPartition(
    string Topic, int Partition, string MemberId, long Committed, long HighWatermark, DateTimeOffset? CommittedAt, string Metadata)
{
    /// <summary>The log start of the partition; -1 when its leader was unavailable.</summary>
    public long LogStart { get; init; } = -1;

    /// <summary>
    /// Records from the committed offset to the end, without those that were deleted; null when one of the two is not known. With nothing
    /// committed it counts from the start of the partition, where <see cref="AutoOffsetReset.Earliest"/> begins.
    /// </summary>
    public long? Lag => LagFrom < 0 || HighWatermark < 0 ? null : Gaps.RecordsBetween(LagFrom, HighWatermark);

    /// <summary>
    /// Offsets that the group has not committed, from the oldest open transaction on. Readers of committed records cannot get them yet, and
    /// <see cref="Lag"/> does not count them. Null when the leader was unavailable.
    /// </summary>
    public long? HeldBack { get; init; }

    internal IReadOnlyList<OffsetGap> Gaps { get; init; } = [];

    internal long LagFrom => Math.Max(Committed, LogStart);

    internal TopicPartition Id => new(Topic, Partition);
}

/// <summary>The lag of a group.</summary>
/// <param name="Group">Its id.</param>
/// <param name="Partitions">Every partition that is assigned, or about to be, or has a committed offset, by topic and number.</param>
public sealed record GroupLag(string Group, IReadOnlyList<PartitionLag> Partitions)
{
    /// <summary>The total lag in records; null if that of any partition is not known.</summary>
    public long? Records => Partitions.Any(static p => p.Records is null) ? null : Partitions.Sum(static p => p.Records);

    /// <summary>
    /// The offsets that open transactions hold back; null if unknown for any partition. The group has caught up only if both this and
    /// <see cref="Records"/> are 0.
    /// </summary>
    public long? HeldBack => Partitions.Any(static p => p.HeldBack is null) ? null : Partitions.Sum(static p => p.HeldBack);

    /// <summary>The largest time lag of any partition; zero without lag, null if one is unknown or times were not requested.</summary>
    public TimeSpan? Time
    {
        get
        {
            if (Partitions.Count == 0)
            {
                return TimeSpan.Zero;
            }

            return Partitions.Any(static p => p.Time is null) ? null : Partitions.Max(static p => p.Time);
        }
    }
}

/// <summary>The lag of a group in one partition.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">Its number, from 0.</param>
/// <param name="Committed">The next offset to read; -1 when nothing is committed.</param>
/// <param name="HighWatermark">The end of the partition: its last stable offset; -1 when its leader was unavailable.</param>
/// <param name="Records">
/// Records between the two, or from the start of the partition when nothing is committed or the committed record was deleted; null when one
/// of them is not known.
/// </param>
/// <param name="Time">
/// How long the oldest unread record has been in the partition, regardless of its timestamp; zero if there is none, null if unknown.
/// </param>
/// <param name="MemberId">The member that owns it; empty for none.</param>
public sealed record PartitionLag(
    string Topic, int Partition, long Committed, long HighWatermark, long? Records, TimeSpan? Time, string MemberId)
{
    /// <summary>As <see cref="GroupPartition.HeldBack"/>.</summary>
    public long? HeldBack { get; init; }
}

/// <summary>A group's committed offset of one partition.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">Its number, from 0.</param>
/// <param name="Offset">The next offset to read.</param>
/// <param name="CommittedAt">When it was committed.</param>
/// <param name="Metadata">The metadata that was stored with the commit.</param>
public sealed record GroupOffset(string Topic, int Partition, long Offset, DateTimeOffset CommittedAt, string Metadata);

/// <summary>A group and its lag.</summary>
/// <param name="Summary">The group.</param>
/// <param name="Lag">Its lag; null when the group was deleted meanwhile, or its coordinator cannot be reached.</param>
public sealed record GroupWithLag(GroupSummary Summary, GroupLag? Lag);
