using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// Kafka's classic group protocol: members join, the group leader assigns partitions, and each member fetches its assignment. Calls wait
/// until the group responds. The coordinator is the same as for <see cref="IGroups"/>; other nodes return
/// <see cref="KafkaError.NotCoordinator"/>. Thread-safe.
/// </summary>
public interface IClassicGroups
{
    /// <summary>Joins a group or rejoins it; returns when the members of the next generation are known.</summary>
    ValueTask<ClassicJoinResponse> Join(ClassicJoin join, CancellationToken cancellation);

    /// <summary>Submits the assignments (group leader) or waits for them, and returns the member's own.</summary>
    ValueTask<ClassicSyncResponse> Sync(ClassicSync sync, CancellationToken cancellation);

    /// <summary>Keeps a member alive, and tells it to rejoin by <see cref="KafkaError.RebalanceInProgress"/>.</summary>
    ValueTask<KafkaError> Heartbeat(string group, ClassicIdentity member, int generation, CancellationToken cancellation);

    /// <summary>Removes members from a group.</summary>
    /// <returns>The request-level error, and an error code for each member.</returns>
    ValueTask<(KafkaError Error, KafkaError[] Members)> Leave(
        string group, IReadOnlyList<ClassicIdentity> members, CancellationToken cancellation);

    /// <summary>
    /// Stores offsets by Kafka's rules, for both protocols: any member may commit for any partition. Durable on a majority when it returns.
    /// </summary>
    /// <returns>
    /// The request-level error, and a code for each offset. <see cref="KafkaError.GroupIdNotFound"/> is for request version 9 and
    /// newer; older versions use <see cref="KafkaError.IllegalGeneration"/> instead.
    /// </returns>
    ValueTask<(KafkaError Error, KafkaError[] Offsets)> Commit(ClassicCommit commit, CancellationToken cancellation);

    /// <summary>Deletes committed offsets of topics that no member subscribes to. The group need not be empty.</summary>
    /// <returns>The request-level error, and a code for each partition.</returns>
    ValueTask<(KafkaError Error, KafkaError[] Partitions)> DeleteOffsets(
        string group, IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation);
}

/// <summary>Identifies a member.</summary>
/// <param name="MemberId">The id assigned by the coordinator, or "" if it has none yet.</param>
/// <param name="InstanceId">The static membership id, which survives restarts, or null.</param>
public readonly record struct ClassicIdentity(string MemberId, string? InstanceId);

/// <summary>A JoinGroup request.</summary>
public sealed record ClassicJoin(
    string Group,
    ClassicIdentity Member,
    string ClientId,
    string Host,
    int SessionTimeoutMs,
    int RebalanceTimeoutMs,
    string ProtocolType,
    IReadOnlyList<ClassicProtocol> Protocols)
{
    /// <summary>True from JoinGroup v4: a new member first gets its id, with <see cref="KafkaError.MemberIdRequired"/>.</summary>
    public bool RequiresMemberId { get; init; }

    /// <summary>True from JoinGroup v9: a returning leader may be told to skip the assignment.</summary>
    public bool MaySkipAssignment { get; init; }
}

/// <summary>A JoinGroup response. Only the leader receives the member list.</summary>
public sealed record ClassicJoinResponse(KafkaError Error, string MemberId)
{
    /// <summary>The generation, or -1 with an error.</summary>
    public int Generation { get; init; } = -1;

    /// <summary>The type of the group, such as "consumer".</summary>
    public string? ProtocolType { get; init; }

    /// <summary>The protocol that was chosen.</summary>
    public string? Protocol { get; init; }

    /// <summary>The member id of the leader, or "".</summary>
    public string Leader { get; init; } = "";

    /// <summary>True when the leader has nothing to assign.</summary>
    public bool SkipsAssignment { get; init; }

    /// <summary>All members with their metadata for the protocol, for the leader; else empty.</summary>
    public IReadOnlyList<(ClassicIdentity Member, byte[] Metadata)> Members { get; init; } = [];
}

/// <summary>A SyncGroup request. The leader's carries the assignments of all members.</summary>
public sealed record ClassicSync(
    string Group,
    ClassicIdentity Member,
    int Generation,
    string? ProtocolType,
    string? Protocol,
    IReadOnlyList<(string MemberId, byte[] Assignment)> Assignments);

/// <summary>A member's assignment.</summary>
public sealed record ClassicSyncResponse(KafkaError Error, string? ProtocolType, string? Protocol, byte[] Assignment);

/// <summary>Offsets that a Kafka client commits.</summary>
/// <param name="Group">The group.</param>
/// <param name="Member">The member, with the id "" for a commit without membership, which only an empty group accepts.</param>
/// <param name="Generation">The generation, or the member epoch of a consumer-protocol member; -1 without membership.</param>
/// <param name="Offsets">At most 10,000.</param>
public sealed record ClassicCommit(string Group, ClassicIdentity Member, int Generation, IReadOnlyList<OffsetToStore> Offsets)
{
    /// <summary>
    /// True from OffsetCommit v9: the client understands member epoch errors. If false, a consumer-protocol member is rejected with
    /// <see cref="KafkaError.UnsupportedVersion"/>.
    /// </summary>
    public bool SupportsEpochs { get; init; }

    /// <summary>The transaction that the offsets belong to, or null. They take effect when it commits.</summary>
    public TransactionalWrite? Transaction { get; init; }
}
