using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>A broker.</summary>
/// <param name="NodeId">Its id, from 1.</param>
/// <param name="Address">Where clients reach it, as <c>host:port</c>.</param>
/// <param name="Rack">Its rack, or empty.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BrokerNode(int NodeId, string Address, string Rack)
{
    /// <summary>Its software version, or empty.</summary>
    public string Version { get; init; } = "";
}

/// <summary>The nodes of a cluster and the leaders of partitions.</summary>
/// <param name="ClusterId">The cluster.</param>
/// <param name="NodeId">The responding node.</param>
/// <param name="Nodes">All nodes.</param>
/// <param name="Topics">The requested topics that exist.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClusterMetadata(string ClusterId, int NodeId, IReadOnlyList<BrokerNode> Nodes, IReadOnlyList<TopicMetadata> Topics);

/// <summary>The client-facing metadata of a topic.</summary>
/// <param name="Name">Its name.</param>
/// <param name="TopicId">32 lower-case hex digits.</param>
/// <param name="Partitions">Its partitions, by number.</param>
/// <param name="MessageBytesMax">
/// The largest batch that it accepts, in bytes: max.message.bytes, or less when a segment or a request cannot hold as much.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TopicMetadata(string Name, string TopicId, IReadOnlyList<PartitionMetadata> Partitions, int MessageBytesMax)
{
    /// <summary>Its ids in the clusters that it was mirrored from. Mirrored records may name those.</summary>
    internal IReadOnlyList<string> OriginIds { get; init; } = [];

    /// <summary>Its own id, followed by <see cref="OriginIds"/>.</summary>
    internal IEnumerable<string> AllIds => OriginIds.Prepend(TopicId);
}

/// <summary>The client-facing metadata of a partition.</summary>
/// <param name="Partition">Its number, from 0.</param>
/// <param name="LeaderNodeId">The node that leads it; 0 for none.</param>
/// <param name="LeaderEpoch">The leader epoch.</param>
/// <param name="ReplicaNodeIds">The nodes that host a replica.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PartitionMetadata(int Partition, int LeaderNodeId, int LeaderEpoch, IReadOnlyList<int> ReplicaNodeIds)
{
    /// <summary>The error that a node reports for a replica that needs an operator's repair; or null.</summary>
    internal Google.Rpc.Status? ReplicaError { get; init; }

    internal IReadOnlyList<Protocol.V1.PartitionMetadata.Types.Recovery> Recoveries { get; init; } = [];

    /// <summary>The first offset that a recovery has given to another record since a time; the greatest number if none has.</summary>
    internal long ReusedSince(DateTimeOffset time) => Recoveries.Where(recovery => recovery.TimeMs >= time.ToUnixTimeMilliseconds())
        .Select(static recovery => recovery.Offset).DefaultIfEmpty(long.MaxValue).Min();
}

/// <summary>The health of a cluster, as the responding node sees it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClusterStatus
{
    /// <summary>The cluster.</summary>
    public required string ClusterId { get; init; }

    /// <summary>The responding node.</summary>
    public required int NodeId { get; init; }

    /// <summary>Its version.</summary>
    public required string Version { get; init; }

    /// <summary>How long it has been serving.</summary>
    public required TimeSpan Uptime { get; init; }

    /// <summary>True when nothing needs attention.</summary>
    public required bool IsHealthy { get; init; }

    /// <summary>A human-readable one-sentence summary.</summary>
    public required string Summary { get; init; }

    /// <summary>Topics, without internal ones.</summary>
    public required int Topics { get; init; }

    /// <summary>Partitions.</summary>
    public required int Partitions { get; init; }

    /// <summary>Partitions without a leader.</summary>
    public required int PartitionsLeaderless { get; init; }

    /// <summary>Partitions that the responding node leads and that have a replica which is not in sync.</summary>
    public int PartitionsUnderReplicated { get; init; }

    /// <summary>False until the cluster bootstrap has completed.</summary>
    public bool IsFormed { get; init; } = true;

    /// <summary>The leader of the metadata log, which alone changes topics; 0 when the responding node knows none.</summary>
    public int ControllerNodeId { get; init; }

    /// <summary>Nodes that the responding node cannot reach, or that cannot reach it.</summary>
    public IReadOnlyList<int> NodeIdsUnheard { get; init; } = [];

    /// <summary>Damaged partitions.</summary>
    public required int PartitionsQuarantined { get; init; }

    /// <summary>Free bytes of the data disk.</summary>
    public required long DiskFreeBytes { get; init; }

    /// <summary>Total bytes of the data disk.</summary>
    public required long DiskTotalBytes { get; init; }

    /// <summary>Bytes of all logs.</summary>
    public required long LogBytes { get; init; }

    /// <summary>All nodes.</summary>
    public required IReadOnlyList<BrokerNode> Nodes { get; init; }

    /// <summary>The problems that need attention.</summary>
    public required IReadOnlyList<ClusterProblem> Problems { get; init; }

    /// <summary>The node's ports that other machines reach without encryption or authentication, each in a sentence.</summary>
    public IReadOnlyList<string> OpenPorts { get; init; } = [];

    /// <summary>The settings that must be the same on every node and are not, each in a sentence.</summary>
    public IReadOnlyList<string> DifferingSettings { get; init; } = [];

    /// <summary>The prefixes of topic names that are near or above their limit of bytes, each in a sentence.</summary>
    public IReadOnlyList<string> LimitWarnings { get; init; } = [];

    /// <summary>From the controller, by id of an unreachable node: when healing begins, how far it is, or why it cannot act.</summary>
    public IReadOnlyDictionary<int, string> Healing { get; init; } = new Dictionary<int, string>();

    /// <summary>The node's damaged replicas and the age of its scrub cycle.</summary>
    public ScrubState? Scrub { get; init; }

    /// <summary>The queues for which retention keeps records beyond their time limit, in the partitions that the node leads.</summary>
    public IReadOnlyList<QueueRetentionWait> RetentionWaits { get; init; } = [];
}

/// <summary>A queue's oldest unfinished job, which retention keeps beyond the topic's time limit with all later records.</summary>
/// <param name="Queue">The queue.</param>
/// <param name="Partition">The job's partition.</param>
/// <param name="Offset">Its offset.</param>
/// <param name="Age">The time since its append.</param>
/// <param name="IsScheduled">True if it is not due yet, and no other job has been ready for longer than the time limit.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record QueueRetentionWait(string Queue, TopicPartition Partition, long Offset, TimeSpan Age, bool IsScheduled);

/// <summary>Something that needs attention.</summary>
/// <param name="Sentence">A one-sentence description.</param>
/// <param name="Command">A command line that shows more.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClusterProblem(string Sentence, string Command)
{
    /// <summary>True for a problem of the responding node; false for a cluster problem, which other nodes may see differently.</summary>
    public bool IsOfNode { get; init; }

    /// <summary>True when something does not work now.</summary>
    public bool IsCritical { get; init; }
}

/// <summary>One entry of a node's configuration.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The value.</param>
/// <param name="Origin">Where it comes from: default, file, environment or flag.</param>
/// <param name="Documentation">Its description.</param>
/// <param name="Unit">The unit of the value, or empty.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NodeConfigEntry(string Key, string Value, string Origin, string Documentation, string Unit);

/// <summary>The offset that a position resolves to in a partition.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The offset.</param>
/// <param name="Timestamp">The record's timestamp, if the position was a time and a record matched; else null.</param>
/// <param name="LeaderEpoch">The leader epoch of the response.</param>
public sealed record ListedOffset(string Topic, int Partition, long Offset, DateTimeOffset? Timestamp, int LeaderEpoch)
{
    /// <summary>How long the record at the offset has been in the partition; null when it was not requested or is not known.</summary>
    internal TimeSpan? Age { get; init; }

    /// <summary>True if only transaction markers and aborted records follow the offset. Requested with <see cref="Age"/>.</summary>
    internal bool OnlyMarkersFollow { get; init; }

    internal IReadOnlyList<OffsetGap> Gaps { get; init; } = [];
}
