using System.Collections.Immutable;
using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>A message between two nodes. May be lost, duplicated, delayed or reordered, even within a stream. Immutable.</summary>
/// <remarks>Rule numbers refer to docs/internals/replication.md.</remarks>
public abstract record PeerMessage;

/// <summary>A message between two replicas of one partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Directory">The sending replica's directory id: the node's, unless the replica was rebuilt separately (R21).</param>
/// <param name="Message">The message.</param>
public sealed record PartitionMessage(PartitionId Partition, DirectoryId Directory, RaftMessage Message) : PeerMessage
{
    /// <summary>
    /// The log entries sent with a <see cref="FetchResult"/>: a slice of the sender's log, or null. A response that restarts the follower's
    /// log or grants it voting rights carries the producer snapshot instead. The transport disposes it after writing or dropping the
    /// message.
    /// </summary>
    public LogSlice? Entries { get; init; }

    /// <summary>When the first of the entries was appended, milliseconds since 1970-01-01; 0 if not sent.</summary>
    public long AppendedMs { get; init; }

    /// <summary>A final time by which all the entries had been appended, from which retention counts (R60); 0 if not sent.</summary>
    public long AppendedByMs { get; init; }

    /// <summary>
    /// The log entries received with a <see cref="FetchResult"/>; the receiver returns the buffer. Null when there are none.
    /// </summary>
    public BatchBuffer? Received { get; init; }
}

/// <summary>Reports that a node is alive, and which partitions it leads (R28). Sent to every peer at each heartbeat interval.</summary>
/// <param name="Sequence">Rises by one per heartbeat of this run of the process to this peer.</param>
/// <param name="EchoBoot">The boot id in the last heartbeat received from the peer.</param>
/// <param name="EchoSequence">The sequence of that heartbeat, 0 for none: proves that the other direction works.</param>
/// <param name="LeadershipsDigest">A digest over all (partition, epoch) that the sender leads, independent of their order.</param>
/// <param name="LeadershipsCount">The number of partitions that the sender leads.</param>
/// <param name="IsLeaving">The sender is about to stop: do not transfer leadership to it.</param>
public sealed record Heartbeat(
    long Sequence, BootId EchoBoot, long EchoSequence, ulong LeadershipsDigest, int LeadershipsCount, bool IsLeaving) : PeerMessage
{
    /// <summary>The sender's data directory and its generation.</summary>
    public DiskGeneration Disk { get; init; }

    /// <summary>The generation that the sender has stored for the receiver's data directory, in the run <see cref="EchoBoot"/>.</summary>
    public StoredGeneration EchoDisk { get; init; }

    /// <summary>
    /// A digest over <see cref="PartitionLeadership.Lagging"/> of all that the sender leads; 0 when all replicas are in sync.
    /// </summary>
    public ulong LaggingDigest { get; init; }

    /// <summary>The sender's condition. Unless it is healthy, receivers ignore <see cref="IsLeaving"/>, which 0.6.0 then sets.</summary>
    public NodeCondition Condition { get; init; }

    /// <summary>The sender's clocks (R60).</summary>
    public ClockReport Clocks { get; init; }

    /// <summary>True while a preStop hook delays the sender's stop. The sender still serves, and may lead.</summary>
    public bool IsWaitingToStop { get; init; }
}

/// <summary>One partition that a node leads.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Epoch">The epoch led.</param>
public readonly record struct PartitionLeadership(PartitionId Partition, Epoch Epoch)
{
    /// <summary>The out-of-sync replicas. By id, because the receiver's voter set may differ.</summary>
    public IReadOnlyList<NodeId> Lagging { get => field ?? []; init; }
}

/// <summary>All partitions that the sender leads; sent when a digest does not match (R28).</summary>
public sealed record LeadershipsReport(IReadOnlyList<PartitionLeadership> Partitions) : PeerMessage;

/// <summary>Requests a <see cref="LeadershipsReport"/>, because a heartbeat's digest does not match the known list.</summary>
public sealed record LeadershipsQuery : PeerMessage;

/// <summary>Cluster bootstrap: the configured node with the lowest id asks each peer whether it has no cluster yet (R27).</summary>
public sealed record BootstrapQuery : PeerMessage;

/// <summary>The response: whether the sender has no cluster yet; else the cluster that it belongs to.</summary>
public sealed record BootstrapReport(bool IsEmpty, ClusterId? Cluster) : PeerMessage;

/// <summary>Announces a bootstrapped cluster to its members and to nodes that want to join (R27).</summary>
public sealed record ClusterOffered(ClusterId Cluster, IReadOnlyList<BootstrapVoter> BootstrapVoters) : PeerMessage;

/// <summary>The current member list. Sent only if the cluster uses <see cref="ClusterFeature.Membership"/>.</summary>
public sealed record MemberListUpdate(ClusterMembers Members) : PeerMessage;

/// <summary>Registers a node with the controller; repeated until the metadata contains the registration.</summary>
public sealed record NodeRegistration(NodeRecord Node) : PeerMessage
{
    /// <summary>The cluster's defaults that the node has in its configuration; null from a node of 0.6.0.</summary>
    public ImmutableSortedDictionary<string, string>? Defaults { get; init; }
}

/// <summary>Asks the controller to create the offsets topic if it is missing; repeated until it exists.</summary>
public sealed record OffsetsTopicRequest : PeerMessage;

/// <summary>
/// Asks the controller to create the transactions topic. Sent only once <see cref="ClusterFeature.Transactions"/> is in use.
/// </summary>
public sealed record TransactionsTopicRequest : PeerMessage;

/// <summary>A request or response about work queues.</summary>
public sealed record QueueMessage(Protocol.Peer.V1.QueueFrame Frame) : PeerMessage;

/// <summary>Requests the metadata log's high watermark, or responds.</summary>
public sealed record MetadataEndMessage(Protocol.Peer.V1.MetadataEndFrame Frame) : PeerMessage;

/// <summary>Asks how far the metadata is applied, or responds. Sent once <see cref="ClusterFeature.Snapshots"/> is in use.</summary>
public sealed record MetadataAppliedMessage(Protocol.Peer.V1.MetadataAppliedFrame Frame) : PeerMessage;

/// <summary>Requests the state of replicas, or responds.</summary>
public sealed record ReplicaStatesMessage(Protocol.Peer.V1.ReplicaStatesFrame Frame) : PeerMessage;

/// <summary>Requests a copy of a damaged batch.</summary>
public sealed record CopiesRequestMessage(Protocol.Peer.V1.CopiesRequest Frame) : PeerMessage;

/// <summary>The response to a <see cref="CopiesRequestMessage"/>.</summary>
public sealed record CopiesResponseMessage(Protocol.Peer.V1.CopiesResponse Frame) : PeerMessage;

/// <summary>A change of the schema registry, or the response.</summary>
public sealed record RegistryMessage(Protocol.Peer.V1.RegistryFrame Frame) : PeerMessage;

/// <summary>Asks the controller to commit this record.</summary>
public sealed record ArchiveMessage(Protocol.Peer.V1.PartitionsArchived Frame) : PeerMessage;

/// <summary>Asks the controller to mark a feature as in use; repeated until it is. Sent only to nodes known to support it.</summary>
public sealed record FeatureRequest(ClusterFeature Feature) : PeerMessage;

/// <summary>
/// A group coordinator's request for the end offsets of partitions that the receiver leads. It travels in the frame of
/// <see cref="LeadershipsQuery"/>.
/// </summary>
/// <param name="Round">Chosen by the sender; the response echoes it.</param>
/// <param name="Positions">The groups' positions; at most <see cref="PositionsMax"/>.</param>
public sealed record PartitionOffsetsQuery(long Round, IReadOnlyList<LagPosition> Positions) : PeerMessage
{
    /// <summary>Maximum positions in one message: the receiver may read a piece of a log for each.</summary>
    public const int PositionsMax = 2_000;
}

/// <summary>A group's position in a partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Next">The offset that the group reads next; <see cref="Offset.None"/> where it has committed nothing.</param>
public readonly record struct LagPosition(PartitionId Partition, Offset Next);

/// <summary>The response to a <see cref="PartitionOffsetsQuery"/>.</summary>
/// <param name="Round">From the request.</param>
/// <param name="Offsets">One for each position, in the same order.</param>
public sealed record PartitionOffsetsReport(long Round, IReadOnlyList<PartitionOffsets> Offsets) : PeerMessage;

/// <summary>A partition's offsets, for computing a group's lag.</summary>
/// <param name="LogStart">The first offset kept; <see cref="Offset.None"/> when the sender does not lead the partition.</param>
/// <param name="HighWatermark">The offset after the last committed record.</param>
/// <param name="FirstMs">Append time of the first record at or after the position, in Unix milliseconds; 0 if there is none.</param>
public readonly record struct PartitionOffsets(Offset LogStart, Offset HighWatermark, long FirstMs)
{
    /// <summary>Returned by a node that does not lead the partition.</summary>
    public static PartitionOffsets Unknown { get; } = new(Offset.None, Offset.None, 0);

    /// <summary>The offsets that open transactions hold back; null if the sender does not report them.</summary>
    public UnstableOffsets? Unstable { get; init; }
}

/// <summary>The offsets from a partition's last stable offset to its high watermark.</summary>
public readonly record struct UnstableOffsets(Offset From, Offset Until)
{
    /// <summary>Counts those that a group at <paramref name="next"/> has not passed.</summary>
    public long CountFrom(Offset next) => Math.Max(0, Until.Value - Math.Max(From.Value, next.Value));
}

/// <summary>
/// A request forwarded by another node's listener (<see cref="INodeCalls"/>). It travels in the frame of
/// <see cref="LeadershipsQuery"/>.
/// </summary>
/// <param name="Id">Chosen by the sender; the response echoes it.</param>
/// <param name="Payload">The request payload; at least one byte.</param>
public sealed record ForwardedRequest(Guid Id, ReadOnlyMemory<byte> Payload) : PeerMessage;

/// <summary>The response to a <see cref="ForwardedRequest"/>.</summary>
/// <param name="Id">From the request.</param>
/// <param name="Payload">The response payload.</param>
public sealed record ForwardedResponse(Guid Id, ReadOnlyMemory<byte> Payload) : PeerMessage;
