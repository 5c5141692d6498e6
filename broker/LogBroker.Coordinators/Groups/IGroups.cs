using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// Consumer groups of a broker. Each group has one coordinator: the leader of the partition of <c>__consumer_offsets</c> that its id hashes
/// to. Other nodes return NotCoordinator with the coordinator's address; a coordinator that is taking over returns CoordinatorLoading.
/// Thread-safe; expected failures come back as errors.
/// </summary>
public interface IGroups
{
    /// <summary>Kafka's classic protocol, and other operations that are specific to Kafka clients.</summary>
    IClassicGroups Classic { get; }

    /// <summary>Finds a group's coordinator. The first call makes the controller create the offsets topic.</summary>
    ValueTask<Result<CoordinatorLocation>> FindCoordinator(string group, CancellationToken cancellation);

    /// <summary>
    /// Starts or resumes a membership. All results, including rejections, go to the sink, which is called on broker threads, one call at a
    /// time, and must not block.
    /// </summary>
    /// <returns>The handle for the member's stream.</returns>
    IMembership Join(OpenMemberStreamRequest opening, IMemberSink sink);

    /// <summary>Starts or renews the membership of a member that polls instead of streaming. It leaves with <see cref="Leave"/>.</summary>
    ValueTask<Result<MemberHeartbeatResult>> Heartbeat(MemberHeartbeat heartbeat, CancellationToken cancellation);

    /// <summary>Ends a membership immediately; null, or UnknownMember, FencedMemberEpoch and the like. Durable when it returns.</summary>
    ValueTask<BrokerError?> Leave(string group, string member, int memberEpoch, bool temporarily, CancellationToken cancellation);

    /// <summary>Stores offsets, durable on a majority when it returns.</summary>
    /// <returns>Per offset, in order, null or why it was not stored; or an error for the whole commit.</returns>
    ValueTask<Result<BrokerError?[]>> Commit(OffsetCommit commit, CancellationToken cancellation);

    /// <summary>Returns committed offsets of the given partitions, or of all if null. Confirms leadership, so they are current.</summary>
    /// <returns>The offsets, or CoordinatorLoading while an open transaction may replace the offset of a given partition.</returns>
    ValueTask<Result<StoredOffset[]>> FetchCommitted(
        string group, IReadOnlyList<TopicPartition>? partitions, CancellationToken cancellation);

    /// <summary>
    /// Returns committed offsets, and marks those that an open transaction may replace as unstable. Rejects an unknown member or a wrong
    /// epoch, except in a classic group.
    /// </summary>
    ValueTask<Result<StoredOffset[]>> FetchCommitted(OffsetFetch fetch, CancellationToken cancellation);

    /// <summary>Groups that this node coordinates, in order of id.</summary>
    ValueTask<IReadOnlyList<GroupListing>> List(CancellationToken cancellation);

    /// <summary>
    /// As <see cref="List"/>, but only ids after a given one. They are sorted as they are enumerated, so a page need not sort all groups.
    /// </summary>
    ValueTask<IEnumerable<GroupListing>> ListAfter(string group, CancellationToken cancellation);

    /// <summary>Describes a group's current state; UnknownGroup if it does not exist.</summary>
    ValueTask<Result<DescribedGroup>> Describe(string group, CancellationToken cancellation);

    /// <summary>
    /// Sets or deletes committed offsets of an empty group; otherwise GroupNotEmpty names the members. With <paramref name="validateOnly"/>
    /// it only returns what would change.
    /// </summary>
    ValueTask<Result<OffsetChange[]>> Alter(
        string group, IReadOnlyList<OffsetTarget> targets, bool validateOnly, CancellationToken cancellation);

    /// <summary>Validates a filter, or "" for none. Call it before a member joins with one.</summary>
    BrokerError? CheckFilter(string filter);

    /// <summary>Sets the normalized filter of an empty group, or removes it with "". Creates a missing group.</summary>
    ValueTask<BrokerError?> SetFilter(string group, string filter, CancellationToken cancellation);

    /// <summary>Deletes an empty group and its offsets. Returns null, UnknownGroup or GroupNotEmpty.</summary>
    ValueTask<BrokerError?> Delete(string group, bool validateOnly, CancellationToken cancellation);
}

/// <summary>A request to commit offsets.</summary>
/// <param name="Group">The group.</param>
/// <param name="Member">The member, or "" for a commit without membership, which only an empty group accepts.</param>
/// <param name="MemberEpoch">Its epoch.</param>
/// <param name="Offsets">At most 10,000.</param>
public sealed record OffsetCommit(string Group, string Member, int MemberEpoch, IReadOnlyList<OffsetToStore> Offsets)
{
    /// <summary>The transaction that the offsets belong to, or null. They take effect when it commits.</summary>
    public TransactionalWrite? Transaction { get; init; }
}

/// <summary>A request for committed offsets.</summary>
/// <param name="Group">The group.</param>
/// <param name="Member">The member, or "".</param>
/// <param name="MemberEpoch">Its epoch.</param>
/// <param name="Partitions">Null for all.</param>
public sealed record OffsetFetch(string Group, string Member, int MemberEpoch, IReadOnlyList<TopicPartition>? Partitions)
{
    /// <summary>True to wait up to a second for open transactions that have offsets of these partitions.</summary>
    public bool WaitsUntilStable { get; init; }
}

/// <summary>A committed offset; -1 when nothing is committed.</summary>
public readonly record struct StoredOffset(TopicPartition Partition, long Offset, int LeaderEpoch, string Metadata, long CommittedAtMs)
{
    /// <summary>Nothing is committed.</summary>
    public static StoredOffset None(TopicPartition partition) => new(partition, -1, -1, "", 0);

    /// <summary>The original offset, if <see cref="Offset"/> was rewound after a recovery from a lost majority; else 0.</summary>
    public long LostOffset { get; init; }

    /// <summary>True if an open transaction may still replace it.</summary>
    public bool IsUnstable { get; init; }

    /// <summary>False for <see cref="None"/>. Kafka's clients can commit negative offsets (<see cref="LogicalOffset"/>).</summary>
    public bool IsCommitted => Offset != -1 || CommittedAtMs > 0;
}

/// <summary>An offset to set; -1 deletes the commit.</summary>
public readonly record struct OffsetTarget(TopicPartition Partition, long Offset);

/// <summary>The committed offset before and after a change (or a dry run); -1 for none.</summary>
public readonly record struct OffsetChange(TopicPartition Partition, long Before, long After);

/// <summary>A group in a list.</summary>
public sealed record GroupListing(string Group, GroupPhase Phase, int Members, int Epoch)
{
    /// <summary>The group as Kafka's tools show it.</summary>
    public KafkaGroupInfo Kafka { get; init; } = KafkaGroupInfo.Of(Phase);

    /// <summary>The filter that all members must have, or "".</summary>
    public string Filter { get; init; } = "";
}

/// <summary>A group with its partitions.</summary>
/// <param name="Group">The group and its members.</param>
/// <param name="Coordinator">The node that coordinates it.</param>
/// <param name="Partitions">Every partition that is assigned or has a committed offset, in order.</param>
public sealed record DescribedGroup(GroupDescription Group, NodeId Coordinator, IReadOnlyList<DescribedPartition> Partitions);

/// <summary>A partition as a group sees it.</summary>
/// <param name="Committed">The committed offset; -1 if there is none.</param>
/// <param name="Member">The owning member, or "".</param>
/// <param name="HighWatermark">Its last stable offset if the coordinator's node leads it; else -1.</param>
public readonly record struct DescribedPartition(StoredOffset Committed, string Member, long HighWatermark);
