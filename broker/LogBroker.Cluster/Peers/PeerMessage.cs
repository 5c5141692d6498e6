using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>Who is at the other end: proven when the link was made.</summary>
/// <param name="Node">The node.</param>
/// <param name="Directory">Its data directory.</param>
/// <param name="Boot">The run of its process.</param>
public sealed record PeerIdentity(NodeId Node, DirectoryId Directory, BootId Boot);

/// <summary>
/// One message between two nodes. May be lost, repeated, delayed and reordered; nothing relies on the order of a stream. Immutable.
/// </summary>
public abstract record PeerMessage;

/// <summary>A message between two replicas of one partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Directory">The directory id the sending replica speaks for: the node's, unless the replica was rebuilt apart (R21).</param>
/// <param name="Message">The message.</param>
public sealed record PartitionMessage(PartitionId Partition, DirectoryId Directory, RaftMessage Message) : PeerMessage
{
    /// <summary>
    /// Items that a <see cref="FetchResult"/> sends: a lease on the sender's log, or null; with a reset and a readmission what is stored of
    /// producers stands in their place. The transport disposes it when the bytes were
    /// written or the message was dropped.
    /// </summary>
    public LogSlice? Items { get; init; }

    /// <summary>When the first of the items was appended, milliseconds since 1970-01-01; 0 when that is not said.</summary>
    public long AppendedMs { get; init; }

    /// <summary>Items that a <see cref="FetchResult"/> brought: the receiver returns the buffer. Null when there are none.</summary>
    public BatchBuffer? Received { get; init; }
}

/// <summary>Says that a node lives, and what it leads (R28). Sent to every peer at each heartbeat interval.</summary>
/// <param name="Sequence">Rises by one per heartbeat of this run of the process to this peer.</param>
/// <param name="EchoBoot">The run of the peer whose heartbeat was heard last.</param>
/// <param name="EchoSequence">The sequence of that heartbeat, 0 for none: proves that the other direction works.</param>
/// <param name="LedDigest">A digest over all (partition, epoch) that the sender leads, independent of their order.</param>
/// <param name="LedCount">How many these are.</param>
/// <param name="IsLeaving">The sender is about to stop: nothing is handed to it to lead.</param>
public sealed record Heartbeat(
    long Sequence, BootId EchoBoot, long EchoSequence, ulong LedDigest, int LedCount, bool IsLeaving) : PeerMessage
{
    /// <summary>The disk that the sender's replicas speak for; no age from older versions, which do not say.</summary>
    public DiskAge Disk { get; init; }

    /// <summary>What the sender has stored of the disk of the run <see cref="EchoBoot"/>.</summary>
    public DiskNote Noted { get; init; }

    /// <summary>A digest over <see cref="LedPartition.Lagging"/> of all that the sender leads; 0 when all replicas are in sync.</summary>
    public ulong LaggingDigest { get; init; }

    /// <summary>The sender's condition. Unless it is healthy, <see cref="IsLeaving"/> is set only for older versions.</summary>
    public NodeCondition Condition { get; init; }
}

/// <summary>One partition that a node leads.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Epoch">The epoch led.</param>
public readonly record struct LedPartition(PartitionId Partition, Epoch Epoch)
{
    /// <summary>
    /// The replicas that are not in sync; none from older nodes, which do not say. By id, for the receiver may know other voters.
    /// </summary>
    public IReadOnlyList<NodeId> Lagging { get => field ?? []; init; }
}

/// <summary>All that the sender leads; sent when a digest does not match (R28).</summary>
public sealed record LedPartitions(IReadOnlyList<LedPartition> Partitions) : PeerMessage;

/// <summary>Asks for a <see cref="LedPartitions"/>: the digest of a heartbeat does not fit what is known.</summary>
public sealed record LedPartitionsAsked : PeerMessage;

/// <summary>The lowest configured node asks who is empty (R27).</summary>
public sealed record FormingAsked : PeerMessage;

/// <summary>The answer: whether the sender is empty; else the cluster that it belongs to.</summary>
public sealed record FormingAnswered(bool IsEmpty, ClusterId? Cluster) : PeerMessage;

/// <summary>A cluster that was formed: offered to those who are in it or want to join (R27).</summary>
public sealed record ClusterOffered(ClusterId Cluster, IReadOnlyList<FormedVoter> FormedWith) : PeerMessage;

/// <summary>Who belongs to the cluster now. Sent only where it uses <see cref="ClusterFeature.Membership"/>.</summary>
public sealed record RosterTold(Roster Roster) : PeerMessage;

/// <summary>A node tells the controller who it is; repeated until the metadata says so.</summary>
public sealed record NodeRegistration(NodeRecord Node) : PeerMessage;

/// <summary>Asks the controller to create the topic of consumer groups, unless there is one; repeated by whoever misses it.</summary>
public sealed record OffsetsTopicAsked : PeerMessage;

/// <summary>
/// Asks the controller to note that a feature is in use; repeated by whoever misses it. Goes only to nodes that are known to read the
/// feature.
/// </summary>
public sealed record FeatureAsked(ClusterFeature Feature) : PeerMessage;

/// <summary>
/// A coordinator of groups asks how far the partitions are that the receiver leads. Older nodes take it for a
/// <see cref="LedPartitionsAsked"/>, in whose frame it travels, and answer that.
/// </summary>
/// <param name="Round">Chosen by the sender; the answer repeats it.</param>
/// <param name="Places">Where groups are; at most <see cref="PlacesMax"/>.</param>
public sealed record PartitionEndsAsked(long Round, IReadOnlyList<GroupPlace> Places) : PeerMessage
{
    /// <summary>Most places in one message: the receiver may read a piece of a log for each.</summary>
    public const int PlacesMax = 2_000;
}

/// <summary>Where a group is in a partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Next">What the group reads next; <see cref="Offset.None"/> where it has committed nothing.</param>
public readonly record struct GroupPlace(PartitionId Partition, Offset Next);

/// <summary>The answer to a <see cref="PartitionEndsAsked"/>.</summary>
/// <param name="Round">As it was asked.</param>
/// <param name="Ends">One for each place, in the same order.</param>
public sealed record PartitionEndsTold(long Round, IReadOnlyList<PartitionEnd> Ends) : PeerMessage;

/// <summary>How far a partition is, seen from a group's place in it.</summary>
/// <param name="LogStart">The first offset kept; <see cref="Offset.None"/> when the sender does not lead the partition.</param>
/// <param name="HighWatermark">The end of what can be read.</param>
/// <param name="FirstMs">
/// When the first record at or behind the place was appended, in milliseconds since 1970-01-01; 0 when there is none.
/// </param>
public readonly record struct PartitionEnd(Offset LogStart, Offset HighWatermark, long FirstMs)
{
    /// <summary>Said by who does not lead the partition.</summary>
    public static PartitionEnd Unknown { get; } = new(Offset.None, Offset.None, 0);
}

/// <summary>
/// The door of a node asks that of another (<see cref="INodeCalls"/>). Older nodes take it for a <see cref="LedPartitionsAsked"/>, in whose
/// frame it travels, and answer that.
/// </summary>
/// <param name="Id">Chosen by the sender; the answer repeats it.</param>
/// <param name="Question">What is asked; at least one byte.</param>
public sealed record DoorAsked(Guid Id, ReadOnlyMemory<byte> Question) : PeerMessage;

/// <summary>The answer to a <see cref="DoorAsked"/>.</summary>
/// <param name="Id">As it was asked.</param>
/// <param name="Answer">The answer.</param>
public sealed record DoorAnswered(Guid Id, ReadOnlyMemory<byte> Answer) : PeerMessage;
