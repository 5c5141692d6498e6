using LogBroker.Mirror.Source.Registry;

namespace LogBroker.Mirror.Source;

/// <summary>
/// Reads the cluster that is mirrored, and never changes it. Thread-safe. Every call has a timeout and throws <see cref="SourceException"/>
/// when it fails as a whole; the next call reconnects. Errors of single partitions, topics and groups are part of the results.
/// </summary>
internal interface ISourceCluster : IAsyncDisposable
{
    /// <summary>Returns the brokers and all topics that the user may describe.</summary>
    Task<SourceMetadata> GetMetadataAsync(CancellationToken cancellation);

    /// <summary>Returns one offset of each partition. Finds the leaders itself, and retries briefly while they change.</summary>
    Task<IReadOnlyDictionary<SourcePartition, SourceOffset>> ListOffsetsAsync(
        IReadOnlyCollection<SourcePartition> partitions, SourceOffsetKind kind, CancellationToken cancellation);

    /// <summary>
    /// Fetches raw batches with <c>read_committed</c> from a broker of the latest metadata. The broker fills the response in the order of
    /// <paramref name="positions"/>, so the caller rotates them. Concurrent calls use separate connections.
    /// </summary>
    Task<SourceFetch> FetchAsync(
        int brokerId, IReadOnlyList<FetchPosition> positions, SourceFetchLimits limits, CancellationToken cancellation);

    /// <summary>Lists the groups of all brokers. Fails if a broker is unreachable, because the list would be incomplete.</summary>
    Task<IReadOnlyList<SourceGroup>> ListGroupsAsync(CancellationToken cancellation);

    /// <summary>Returns all committed offsets of each group.</summary>
    Task<IReadOnlyList<SourceGroupOffsets>> GetCommittedOffsetsAsync(IReadOnlyCollection<string> groups, CancellationToken cancellation);

    /// <summary>
    /// Returns the selected queues, or share groups, that read a topic. Those in <paramref name="known"/> are read even if no broker lists
    /// them, as happens while their coordinator changes.
    /// </summary>
    Task<IReadOnlyList<SourceQueue>> GetQueuesAsync(Func<string, bool> includes, IEnumerable<string> known, CancellationToken cancellation);

    /// <summary>Returns the parts of a queue's state in one partition, or null if the source is a Kafka or has a node of 0.6.0.</summary>
    Task<IReadOnlyList<byte[]>?> ExportQueueAsync(string queue, SourcePartition partition, CancellationToken cancellation);

    /// <summary>Creates a reader of the schema registry that is built into a LogBroker.</summary>
    ISourceRegistry OpenRegistry();

    /// <summary>Returns all settings of each topic, defaults included.</summary>
    Task<IReadOnlyList<SourceTopicConfig>> GetTopicConfigsAsync(IReadOnlyCollection<string> topics, CancellationToken cancellation);

    /// <summary>Returns a setting of one of the brokers, or null if it is unknown or the user may not read it.</summary>
    Task<string?> GetBrokerSettingAsync(string name, CancellationToken cancellation);

    /// <summary>Returns all ACLs, or null if the source has no authorizer.</summary>
    Task<IReadOnlyList<SourceAcl>?> GetAclsAsync(CancellationToken cancellation);

    /// <summary>Returns all quotas, or null if the source cannot list them (Kafka before 2.6).</summary>
    Task<IReadOnlyList<SourceQuota>?> GetQuotasAsync(CancellationToken cancellation);

    /// <summary>Returns the names of all SCRAM users, or null if the source cannot list them (Kafka before 2.7).</summary>
    Task<IReadOnlyList<string>?> GetScramUsersAsync(CancellationToken cancellation);
}
