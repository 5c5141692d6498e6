using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// The broker API that all listeners (gRPC, Kafka) call. Thread-safe. Expected failures are returned
/// as <see cref="BrokerError"/>; exceptions are bugs or a dying process, except for cancellation of waits.
/// </summary>
public interface IBroker
{
    /// <summary>This node.</summary>
    NodeId NodeId { get; }

    /// <summary>The cluster it belongs to; zeros before it is formed.</summary>
    ClusterId ClusterId { get; }

    /// <summary>False while the node waits for its cluster to be formed.</summary>
    bool IsFormed { get; }

    /// <summary>An error until the node has caught up with the metadata and can tell whether a topic exists; then null.</summary>
    BrokerError? NotReady { get; }

    /// <summary>This node's own health; cheap to read.</summary>
    BrokerHealth Health { get; }

    /// <summary>As <see cref="Nodes"/>, with the members that this node cannot reach.</summary>
    IReadOnlyList<BrokerNode> AllNodes { get; }

    /// <summary>Topics and their partitions as of the last applied metadata record; immutable, cheap to read.</summary>
    TopicCatalog Topics { get; }

    /// <summary>
    /// Produces one v2 record batch to a partition. The broker takes ownership of the buffer and always returns it to its pool.
    /// <paramref name="sink"/> is called exactly once, on any thread, even if the batch is rejected; in batch order per partition.
    /// </summary>
    /// <returns>Completes when the next batch of the same caller may be submitted without overtaking this one or overrunning the
    /// queue; it never carries a failure.</returns>
    ValueTask Produce(in ProduceCommand command, BatchBuffer batch, IProduceCallback sink);

    /// <summary>Allocates a producer id durably, or the next epoch of a given one.</summary>
    ValueTask<Result<ProducerIdentity>> InitProducer(ProducerIdentity? current, CancellationToken cancellation);

    /// <summary>Long poll: waits for the minimum bytes, a partition error, or the timeout. The caller disposes the response.</summary>
    ValueTask<Result<FetchAnswer>> Fetch(FetchCommand command, CancellationToken cancellation);

    /// <summary>Translates a position of a partition to an offset.</summary>
    ValueTask<Result<OffsetAnswer>> FindOffset(TopicPartition partition, LogQuery query, CancellationToken cancellation);

    /// <summary>Finds the end offset of a leader epoch in the partition leader's log.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="epoch">The epoch to look up.</param>
    /// <param name="leaderEpoch">The present epoch as the client knows it, or <see cref="Epoch.None"/>.</param>
    Result<EpochEnd> FindEpochEnd(TopicPartition partition, Epoch epoch, Epoch leaderEpoch);

    /// <summary>Returns a partition's leader and log start as this node currently knows them; cheap.</summary>
    KnownPartition Find(TopicPartition partition);

    /// <summary>Waits for a partition hosted on this node to have a leader; false on timeout.</summary>
    ValueTask<bool> UntilLed(TopicPartition partition, int waitMs, CancellationToken cancellation);

    /// <summary>Looks up the newest records for keys of a compacted partition in this replica's materialized table.</summary>
    ValueTask<Result<TableGetResult>> GetTable(TableGet request, CancellationToken cancellation);

    /// <summary>A page of the keys of a compacted partition, in order of their bytes.</summary>
    ValueTask<Result<TablePage>> ScanTable(TableScan request, CancellationToken cancellation);

    /// <summary>Creates a topic; durable when it returns.</summary>
    ValueTask<Result<TopicDescription>> CreateTopic(CreateTopicCommand command, CancellationToken cancellation);

    /// <summary>Changes configuration keys of a topic.</summary>
    ValueTask<Result<TopicDescription>> AlterTopic(AlterTopicCommand command, CancellationToken cancellation);

    /// <summary>Raises the number of partitions of a topic.</summary>
    ValueTask<Result<TopicDescription>> AddPartitions(AddPartitionsCommand command, CancellationToken cancellation);

    /// <summary>Deletes a topic by name and, when given, id; its files are removed when the deletion is committed.</summary>
    ValueTask<Result<TopicId>> DeleteTopic(string topic, TopicId? id, bool validateOnly, CancellationToken cancellation);

    /// <summary>Advances the log start of a partition; offset -1 means the high watermark. Returns the new log start.</summary>
    ValueTask<Result<Offset>> DeleteRecords(TopicPartition partition, Offset before, bool validateOnly, CancellationToken cancellation);

    /// <summary>A topic with the present state of its partitions.</summary>
    Result<TopicDescription> DescribeTopic(string topic);

    /// <summary>Returns the current leaders and replicas of a topic's partitions, or null for an unknown topic; cheap.</summary>
    TopicPlaces? Locate(string topic);

    /// <summary>Counts and health of this node.</summary>
    BrokerStatus Status { get; }

    /// <summary>Consumer groups.</summary>
    IGroups Groups { get; }

    /// <summary>Users, ACLs and quotas.</summary>
    IAccess Access { get; }

    /// <summary>Changes of the nodes, and of the replicas of partitions.</summary>
    IMoves Moves { get; }

    /// <summary>Forwards requests between the listeners of different nodes.</summary>
    INodeCalls NodeCalls { get; }

    /// <summary>The cluster as this node sees it.</summary>
    ClusterDescription DescribeCluster();

    /// <summary>
    /// Transfers a partition's leadership to one of its replicas (<see cref="Protocol.NodeId.None"/>: the preferred one). Must be called
    /// on the leader. Completes when another node leads, or with an error.
    /// </summary>
    ValueTask<Result<NodeId>> TransferLeader(TopicPartition partition, NodeId to, CancellationToken cancellation);

    /// <summary>Drains a node of its leaderships, or undrains it. Commits to the metadata log, so only the controller can.</summary>
    ValueTask<BrokerError?> SetDraining(NodeId node, bool isDraining, CancellationToken cancellation);

    /// <summary>The currently reachable nodes, this one included, in order of id.</summary>
    IReadOnlyList<BrokerNode> Nodes { get; }

    /// <summary>The leader of the metadata log, as far as this node knows, or none.</summary>
    NodeId Controller { get; }

    /// <summary>The replication factor of a new topic that does not specify one.</summary>
    int ReplicationFactorDefault { get; }

    /// <summary>True when every member supports the feature, including members that are down.</summary>
    bool Supports(ClusterFeature feature);
}

/// <summary>A node that clients can be sent to.</summary>
/// <param name="Node">The node.</param>
/// <param name="KafkaAddress">HOST:PORT advertised to Kafka clients; "" for a node that they cannot reach.</param>
/// <param name="Rack">Its rack, or "".</param>
/// <param name="Listeners">The advertised addresses of its named listeners.</param>
public sealed record BrokerNode(NodeId Node, string KafkaAddress, string Rack, ListenerAddresses Listeners = default);

/// <summary>The acknowledgement level that a producer requests. The numbers are wire values.</summary>
public enum RequiredAcks
{
    /// <summary>A majority has it, as durably as the topic says.</summary>
    Quorum = 1,

    /// <summary>The leader has appended it, as durably as the topic says.</summary>
    Leader = 2,

    /// <summary>The leader has accepted it.</summary>
    None = 3,
}

/// <summary>The durability that a batch had reached when it was acknowledged. The numbers are wire values.</summary>
public enum ReachedDurability
{
    /// <summary>Accepted, not appended.</summary>
    None = 1,

    /// <summary>Leader's page cache.</summary>
    LeaderMemory = 2,

    /// <summary>Leader's disk.</summary>
    LeaderFsync = 3,

    /// <summary>Page cache of a majority.</summary>
    QuorumMemory = 4,

    /// <summary>Disk of a majority.</summary>
    QuorumFsync = 5,
}

/// <summary>The parameters of a produce request.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="CorrelationId">Passed back to the callback.</param>
/// <param name="Acks">What to wait for.</param>
/// <param name="TimeoutMs">How long to wait, 1 to <see cref="Limits.ProduceTimeoutMsMax"/>.</param>
/// <param name="LeaderEpoch">The epoch the client expects, or <see cref="Epoch.None"/>.</param>
public readonly record struct ProduceCommand(
    TopicPartition Partition,
    ulong CorrelationId,
    RequiredAcks Acks,
    int TimeoutMs,
    Epoch LeaderEpoch)
{
    /// <summary>
    /// The offset that the first record must get, 0 or more, or null: else <see cref="ErrorCode.OffsetMismatch"/> and nothing is written.
    /// </summary>
    public long? ExpectedOffset { get; init; }

    /// <summary>
    /// The offset of the newest record of the key of the batch's only record, -1 for none, or null: else
    /// <see cref="ErrorCode.KeyVersionMismatch"/> and nothing is written. Compacted topics only.
    /// </summary>
    public long? ExpectedKeyVersion { get; init; }

    /// <summary>True for a Kafka client, whose batch <see cref="BatchMender"/> validates and normalizes.</summary>
    public bool IsFromKafka { get; init; }

    /// <summary>True if the caller has no other batch in flight and holds no lock, so the batch may be written on its thread.</summary>
    public bool IsOnlyInFlight { get; init; }

    /// <summary>True while nodes of the first release must be able to decompress the batch.</summary>
    internal bool IsForFirstRelease { get; init; }
}

/// <summary>The result of producing one batch: an acknowledgement, or an error.</summary>
/// <param name="Error">Null when it was acknowledged.</param>
/// <param name="BaseOffset">Offset of the first record; <see cref="Offset.None"/> with acks none.</param>
/// <param name="LeaderEpoch">The epoch it was written in.</param>
/// <param name="Durability">The durability reached.</param>
/// <param name="IsDuplicate">True when it had been written before.</param>
/// <param name="AppendTimeMs">Broker time for LogAppendTime topics, else -1.</param>
public readonly record struct ProduceOutcome(
    BrokerError? Error,
    Offset BaseOffset,
    Epoch LeaderEpoch,
    ReachedDurability Durability,
    bool IsDuplicate,
    long AppendTimeMs)
{
    /// <summary>The node that a move will probably make the leader, or none.</summary>
    public NodeId NextLeader { get; init; }
}

/// <summary>The callback for produce results. Called on the broker's own threads: hand off and return, never block or throw.</summary>
public interface IProduceCallback
{
    /// <summary>One batch is done.</summary>
    void Completed(ulong correlationId, in ProduceOutcome outcome);
}

/// <summary>A producer id and its epoch.</summary>
public readonly record struct ProducerIdentity(ProducerId Id, short Epoch);

/// <summary>One partition of a fetch.</summary>
public readonly record struct FetchItem(TopicPartition Partition, Offset Offset, int BytesMax, Epoch LeaderEpoch)
{
    /// <summary>The leader epoch of the last response that brought the reader to this offset, or none (R50).</summary>
    public Epoch LastFetchedEpoch { get; init; }
}

/// <summary>A long poll.</summary>
/// <param name="Items">At most <see cref="Limits.PartitionsPerNodeMax"/>.</param>
/// <param name="BytesMin">Respond as soon as this many bytes are available, at least 1.</param>
/// <param name="BytesMax">In sum; the first partition with data may exceed it by one batch.</param>
/// <param name="WaitMsMax">0 responds immediately.</param>
public sealed record FetchCommand(IReadOnlyList<FetchItem> Items, int BytesMin, int BytesMax, int WaitMsMax)
{
    /// <summary>True when a follower may serve the fetch, up to the high watermark that it knows.</summary>
    public bool AllowsFollower { get; init; }

    /// <summary>Skips batches emptied by compaction. A slice may then start after its offset, and has records if any follow.</summary>
    public bool SkipsEmptied { get; init; }

    /// <summary>The item that is served first, so that the same ones are not always starved when the response is full.</summary>
    public int FirstItem { get; init; }
}

/// <summary>One partition's result. The slice is empty when there is an error or nothing new.</summary>
public readonly record struct FetchedItem(
    BrokerError? Error,
    LogSlice Slice,
    Offset LogStart,
    Offset HighWatermark,
    Epoch LeaderEpoch);

/// <summary>A fetch response, in request order. Dispose it when its bytes were written.</summary>
public sealed class FetchAnswer(FetchedItem[] items) : IDisposable
{
    /// <summary>One per partition of the request.</summary>
    public ReadOnlySpan<FetchedItem> Items => items;

    /// <summary>The bytes of all slices.</summary>
    public long Bytes => items.Sum(static item => (long)item.Slice.Length);

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (ref readonly FetchedItem item in items.AsSpan())
        {
            item.Slice.Dispose();
        }
    }
}

/// <summary>The kind of an offset lookup.</summary>
public enum LogQueryKind
{
    /// <summary>The log start, plus <see cref="LogQuery.Value"/> records, at most the high watermark.</summary>
    AfterStart,

    /// <summary>The high watermark, minus <see cref="LogQuery.Value"/> records, at least the log start.</summary>
    BeforeEnd,

    /// <summary>The first record with a timestamp of at least <see cref="LogQuery.Value"/> ms, or the high watermark.</summary>
    Timestamp,

    /// <summary><see cref="LogQuery.Value"/> itself, checked against both ends.</summary>
    Offset,

    /// <summary>The first record with the largest timestamp; <see cref="Protocol.Offset.None"/> when there is none.</summary>
    LargestTimestamp,
}

/// <summary>An offset lookup.</summary>
public readonly record struct LogQuery(LogQueryKind Kind, long Value)
{
    /// <summary>Also returns how long the record at that offset has been in the partition; costs a read.</summary>
    public bool WithAge { get; init; }

    /// <summary>The epoch that the client expects, or <see cref="Epoch.None"/>.</summary>
    public Epoch LeaderEpoch { get; init; }
}

/// <summary>The result of an offset lookup.</summary>
/// <param name="Offset">The offset.</param>
/// <param name="TimestampMs">The timestamp of the record there when a time was asked for, else -1.</param>
/// <param name="LeaderEpoch">The epoch of the leader that responded.</param>
public readonly record struct OffsetAnswer(Offset Offset, long TimestampMs, Epoch LeaderEpoch)
{
    /// <summary>If requested, the milliseconds since the first record at or after the offset was appended; 0 if there is none.</summary>
    public long AgeMs { get; init; }

    /// <summary>The epoch in which the record at the offset was written; at the end of the log that of the last one.</summary>
    public Epoch RecordEpoch { get; init; }
}

/// <summary>Where an epoch ends.</summary>
/// <param name="Epoch">
/// The largest epoch in the log that is not above the requested one; the requested one itself if the log starts after it;
/// <see cref="Protocol.Epoch.None"/> when it is above all.
/// </param>
/// <param name="End">The offset after its last record, or <see cref="Offset.None"/>.</param>
public readonly record struct EpochEnd(Epoch Epoch, Offset End);

/// <summary>A partition as a node knows it.</summary>
/// <param name="Leader">Its leader, if reachable, or none.</param>
/// <param name="LeaderEpoch">The epoch of the last leader that is known.</param>
/// <param name="LogStart">The first offset kept; <see cref="Offset.None"/> on a node without a replica.</param>
public readonly record struct KnownPartition(NodeId Leader, Epoch LeaderEpoch, Offset LogStart);

/// <summary>A request to create a topic. Zero counts mean the broker's defaults.</summary>
public sealed record CreateTopicCommand(
    string Name,
    int Partitions,
    int ReplicationFactor,
    IReadOnlyDictionary<string, string> Config,
    string RequestId,
    bool ValidateOnly)
{
    /// <summary>The replicas of each partition, the preferred leader first; null leaves the choice to the controller.</summary>
    public IReadOnlyList<IReadOnlyList<NodeId>>? Replicas { get; init; }
}

/// <summary>A request to add partitions to a topic.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partitions">The new total partition count.</param>
/// <param name="ValidateOnly">Validates the request without applying it.</param>
public sealed record AddPartitionsCommand(string Topic, int Partitions, bool ValidateOnly)
{
    /// <summary>The replicas of each new partition, the preferred leader first; null leaves the choice to the controller.</summary>
    public IReadOnlyList<IReadOnlyList<NodeId>>? Replicas { get; init; }
}

/// <summary>A request to change a topic's configuration.</summary>
public sealed record AlterTopicCommand(
    string Name,
    IReadOnlyDictionary<string, string> Set,
    IReadOnlyCollection<string> Unset,
    bool ValidateOnly);

/// <summary>The state of a partition at a moment.</summary>
public enum PartitionState
{
    /// <summary>Has a leader and serves.</summary>
    Online = 1,

    /// <summary>Has no leader.</summary>
    Leaderless = 2,

    /// <summary>Damaged; serves nothing until an operator decides.</summary>
    Quarantined = 3,
}

/// <summary>Describes a partition.</summary>
public sealed record PartitionDescription(
    int Partition,
    NodeId Leader,
    Epoch LeaderEpoch,
    Offset LogStart,
    Offset HighWatermark,
    long SizeBytes,
    PartitionState State,
    string Detail);

/// <summary>Describes a topic.</summary>
public sealed record TopicDescription(
    string Name,
    TopicId Id,
    int ReplicationFactor,
    IReadOnlyDictionary<string, string> Overrides,
    TopicConfig Config,
    IReadOnlyList<PartitionDescription> Partitions)
{
    /// <summary>See <see cref="TopicInfo.IgnoresCompressionType"/>.</summary>
    public bool IgnoresCompressionType { get; init; }
}

/// <summary>Counts and health of a node at a moment.</summary>
public sealed record BrokerStatus(
    int Topics,
    int Partitions,
    int PartitionsLeaderless,
    int PartitionsQuarantined,
    long LogBytes,
    long DiskFreeBytes,
    long DiskTotalBytes,
    bool DiskFull)
{
    /// <summary>Partitions led here with replicas that are not in sync.</summary>
    public int PartitionsUnderReplicated { get; init; }
}
