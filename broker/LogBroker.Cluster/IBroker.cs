using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// The broker API that all listeners (gRPC, Kafka) call. Thread-safe. Expected failures are returned
/// as <see cref="BrokerError"/>; exceptions are bugs or a dying process, except for cancellation of waits.
/// </summary>
public interface IBroker
{
    /// <summary>This node.</summary>
    NodeId NodeId { get; }

    /// <summary>The id of this node's cluster; all zeros until the cluster is bootstrapped.</summary>
    ClusterId ClusterId { get; }

    /// <summary>False while the node waits for the cluster bootstrap.</summary>
    bool IsBootstrapped { get; }

    /// <summary>An error until the node has caught up with the metadata and can tell whether a topic exists; then null.</summary>
    BrokerError? NotReady { get; }

    /// <summary>This node's own health; cheap to read.</summary>
    BrokerHealth Health { get; }

    /// <summary>Like <see cref="Nodes"/>, but includes unreachable members.</summary>
    IReadOnlyList<BrokerNode> AllNodes { get; }

    /// <summary>Topics and their partitions as of the last applied metadata record; immutable, cheap to read.</summary>
    TopicCatalog Topics { get; }

    /// <summary>
    /// Produces one v2 record batch to a partition. The broker takes ownership of the buffer and always returns it to its pool.
    /// <paramref name="callback"/> is called exactly once, on any thread, even if the batch is rejected; in batch order per partition.
    /// </summary>
    /// <returns>Completes when the next batch of the same caller may be submitted without overtaking this one or overrunning the
    /// queue; it never carries a failure.</returns>
    ValueTask Produce(in ProduceCommand command, BatchBuffer batch, IProduceCallback callback);

    /// <summary>Records that a listener refused a batch itself, so that the producer's next batch does not overtake its retry.</summary>
    /// <param name="partition">The partition. A topic id that this node does not know takes the place of the name.</param>
    /// <param name="header">The batch's header, which need not be valid.</param>
    /// <param name="callback">The callback of the connection's other batches. It is not called.</param>
    void RecordRefusal(TopicPartition partition, ReadOnlySpan<byte> header, IProduceCallback callback);

    /// <summary>Returns a random producer id, or the next epoch of a given one. Any node can, also without a controller.</summary>
    ValueTask<Result<ProducerIdentity>> InitProducer(ProducerIdentity? current, CancellationToken cancellation);

    /// <summary>Long poll: waits for the minimum bytes, a partition error, or the timeout. The caller disposes the response.</summary>
    ValueTask<Result<FetchedSlices>> Fetch(FetchCommand command, CancellationToken cancellation);

    /// <summary>Looks up an offset by timestamp, or relative to the start or end of a partition (Kafka's ListOffsets).</summary>
    ValueTask<Result<FoundOffset>> FindOffset(TopicPartition partition, LogQuery query, CancellationToken cancellation);

    /// <summary>Finds the end offset of a leader epoch in the partition leader's log.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="epoch">The epoch to look up.</param>
    /// <param name="leaderEpoch">The present epoch as the client knows it, or <see cref="Epoch.None"/>.</param>
    Result<EpochEnd> FindEpochEnd(TopicPartition partition, Epoch epoch, Epoch leaderEpoch);

    /// <summary>Returns a partition's leader and log start as this node currently knows them; cheap.</summary>
    KnownPartition Find(TopicPartition partition);

    /// <summary>Waits for a partition hosted on this node to have a leader; false on timeout.</summary>
    ValueTask<bool> WaitForLeader(TopicPartition partition, int waitMs, CancellationToken cancellation);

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
    TopicLocations? Locate(string topic);

    /// <summary>Counts and health of this node.</summary>
    BrokerStatus Status { get; }

    /// <summary>Consumer groups.</summary>
    IGroups Groups { get; }

    /// <summary>Transactional ids and their transactions.</summary>
    ITransactions Transactions { get; }

    /// <summary>The indexes that let a search skip records.</summary>
    ISearchIndexes SearchIndexes { get; }

    /// <summary>Work queues.</summary>
    IQueues Queues { get; }

    /// <summary>Where retention waits for queues, in the partitions that this node leads. At most a second old.</summary>
    IEnumerable<RetentionWait> RetentionWaits { get; }

    /// <summary>What the controller does about each unreachable node; empty on other nodes.</summary>
    /// <param name="mayName">True for a topic that the caller may see.</param>
    IReadOnlyList<HealingStatus> DescribeHealing(Func<string, bool> mayName);

    /// <summary>The search for damage in this node's segments.</summary>
    IScrubber Scrubber { get; }

    /// <summary>Mirror topics.</summary>
    IMirrors Mirrors { get; }

    /// <summary>Tiered storage, backups and the restore.</summary>
    IArchive Archive { get; }

    /// <summary>The schema registry's data.</summary>
    ISchemas Schemas { get; }

    /// <summary>Users, ACLs and quotas.</summary>
    IAccess Access { get; }

    /// <summary>Cluster membership changes and partition reassignments.</summary>
    IMoves Moves { get; }

    /// <summary>Forwards requests between the listeners of different nodes.</summary>
    INodeCalls NodeCalls { get; }

    /// <summary>The cluster as this node sees it. For a verdict on the replicas' progress, use <see cref="DescribeProgress"/>.</summary>
    ClusterDescription DescribeCluster();

    /// <summary>
    /// Like <see cref="DescribeCluster"/>, with only such progress as this node's leaders measured after the call. It is empty for a
    /// partition whose leader did not report within a second.
    /// </summary>
    /// <param name="topic">The topic whose progress is wanted; null for all.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<ClusterDescription> DescribeProgress(string? topic, CancellationToken cancellation);

    /// <summary>
    /// Waits a few seconds at most until the reachable nodes, this one included, have reported the in-sync replicas of the partitions that
    /// they lead. Returns the nodes that have: what <see cref="Locate"/> says of their partitions is newer than this call.
    /// </summary>
    Task<IReadOnlySet<NodeId>> AwaitLeaderReports(CancellationToken cancellation);

    /// <summary>
    /// Transfers a partition's leadership to one of its replicas (<see cref="Protocol.NodeId.None"/>: the preferred one). Must be called
    /// on the leader. Completes when another node leads, or with an error.
    /// </summary>
    ValueTask<Result<NodeId>> TransferLeader(TopicPartition partition, NodeId to, CancellationToken cancellation);

    /// <summary>Lets an offline partition continue from its best replica, which may lose records. Only on the controller.</summary>
    Task<Result<PartitionRecoveryPlan>> RecoverPartition(RecoverPartitionCommand command, CancellationToken cancellation);

    /// <summary>
    /// Starts or stops draining a node of its leaderships. Only the controller can, because it writes to the metadata log.
    /// </summary>
    ValueTask<BrokerError?> SetDraining(NodeId node, bool isDraining, CancellationToken cancellation);

    /// <summary>The currently reachable nodes, this one included, in order of id.</summary>
    IReadOnlyList<BrokerNode> Nodes { get; }

    /// <summary>True if a node of a cluster has announced its shutdown. One that only waits in its preStop hook has not.</summary>
    bool IsStopping(NodeId node);

    /// <summary>The leader of the metadata log, as far as this node knows, or none.</summary>
    NodeId Controller { get; }

    /// <summary>The cluster's defaults for topics, offsets and transactional ids.</summary>
    IDefaults Defaults { get; }

    /// <summary>The limits for prefixes of topic names.</summary>
    ITopicLimits TopicLimits { get; }

    /// <summary>The replication factor of a new topic that does not specify one.</summary>
    int ReplicationFactorDefault { get; }
}
