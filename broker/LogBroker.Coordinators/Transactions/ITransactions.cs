using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// The transactions of a broker. Each transactional id has one coordinator: the leader of the partition of <c>__transaction_state</c> that
/// it hashes to. Other nodes return NotCoordinator. A change is durable when its call returns. Thread-safe. T-numbers are rules in
/// docs/internals/transactions.md.
/// </summary>
public interface ITransactions
{
    /// <summary>True if the cluster has never had a transactional id. Lookups check it, so that they do not enable the feature.</summary>
    bool IsUnused { get; }

    /// <summary>Finds an id's coordinator. The first call enables the feature and makes the controller create the topic.</summary>
    ValueTask<Result<CoordinatorLocation>> FindCoordinator(string id, CancellationToken cancellation);

    /// <summary>Gives a producer its id and epoch. Fences the previous producer, and aborts its open transaction.</summary>
    ValueTask<Result<ProducerIdentity>> Init(TransactionInit init, CancellationToken cancellation);

    /// <summary>Adds partitions to the transaction, which begins if none is open.</summary>
    ValueTask<BrokerError?> Add(TransactionCaller caller, IReadOnlyList<PartitionId> partitions, CancellationToken cancellation);

    /// <summary>Adds the partition that holds a group's offsets.</summary>
    ValueTask<BrokerError?> AddGroup(TransactionCaller caller, string group, CancellationToken cancellation);

    /// <summary>Commits or aborts. Returns the producer's identity for its next transaction. May be repeated.</summary>
    ValueTask<Result<ProducerIdentity>> End(TransactionCaller caller, TransactionEnd how, CancellationToken cancellation);

    /// <summary>Aborts an id's open transaction and fences its producer, for an operator. Returns the transaction as it was.</summary>
    ValueTask<Result<TransactionDescription>> Abort(string id, CancellationToken cancellation);

    /// <summary>Aborts the whole transaction that a producer has open in a partition that this node leads (T26).</summary>
    ValueTask<BrokerError?> Abort(TopicPartition partition, ProducerIdentity producer, CancellationToken cancellation);

    /// <summary>Describes an id; UnknownTransactionalId if it does not exist.</summary>
    ValueTask<Result<TransactionDescription>> Describe(string id, CancellationToken cancellation);

    /// <summary>The ids that this node coordinates, in order.</summary>
    ValueTask<Result<TransactionListing>> List(CancellationToken cancellation);

    /// <summary>The idempotent and transactional producers of a partition. A follower knows those of the committed records.</summary>
    ValueTask<Result<ProducerDescription[]>> DescribeProducers(TopicPartition partition, CancellationToken cancellation);
}

/// <summary>A transactional producer's first request (Kafka's InitProducerId).</summary>
/// <param name="Id">The transactional id.</param>
/// <param name="TimeoutMs">How long each of its transactions may stay open.</param>
/// <param name="Current">The identity that it had before an error (KIP-360), or null for a new producer.</param>
public sealed record TransactionInit(string Id, int TimeoutMs, ProducerIdentity? Current)
{
    /// <summary>True if the producer is known to bump its epoch at the end of every transaction.</summary>
    public bool BumpsEpochs { get; init; }
}

/// <summary>The sender of a request about its transaction.</summary>
/// <param name="Id">Its transactional id.</param>
/// <param name="Producer">Its producer id and epoch.</param>
public sealed record TransactionCaller(string Id, ProducerIdentity Producer)
{
    private static long _connections;

    /// <summary>
    /// The connection's number, for version 1 of Kafka's transaction protocol. A client retries on a new connection, so a request that
    /// arrives on an older connection than the id's latest one is late, and is rejected (T8).
    /// </summary>
    public long? Connection { get; init; }

    /// <summary>Numbers a connection when it is accepted.</summary>
    public static long NextConnection() => Interlocked.Increment(ref _connections);

    /// <summary>
    /// True for the error of a late request. Its connection must be closed, so that a client that is still there repeats it.
    /// </summary>
    public static bool IsLate(BrokerError? error) => error?.Metadata.ContainsKey(TransactionCoordinatorErrors.LateKey) == true;
}

/// <summary>How a producer ends its transaction.</summary>
/// <param name="Commits">False to abort.</param>
/// <param name="BumpsEpoch">True if it continues with the epoch of the response, as in version 2 of Kafka's protocol.</param>
public readonly record struct TransactionEnd(bool Commits, bool BumpsEpoch);

/// <summary>The state of a transactional id, with Kafka's names and numbers.</summary>
public enum TransactionPhase
{
    /// <summary>No transaction has begun in this epoch.</summary>
    Empty = 0,

    /// <summary>A transaction is open.</summary>
    Ongoing = 1,

    /// <summary>It is committed, and a partition may lack the marker.</summary>
    PrepareCommit = 2,

    /// <summary>It is aborted, and a partition may lack the marker.</summary>
    PrepareAbort = 3,

    /// <summary>It is committed in all its partitions.</summary>
    CompleteCommit = 4,

    /// <summary>It is aborted in all its partitions.</summary>
    CompleteAbort = 5,
}

/// <summary>A transactional id.</summary>
/// <param name="Id">The id.</param>
/// <param name="Producer">Its producer id and epoch.</param>
/// <param name="Phase">Its state.</param>
/// <param name="TimeoutMs">How long a transaction may stay open.</param>
/// <param name="StartMs">When its last transaction began, in milliseconds since 1970-01-01; -1 in
/// <see cref="TransactionPhase.Empty"/>.</param>
/// <param name="Partitions">The open transaction's partitions. If none is open, the partitions that may lack the last marker.</param>
public sealed record TransactionDescription(
    string Id, ProducerIdentity Producer, TransactionPhase Phase, int TimeoutMs, long StartMs, IReadOnlyList<TopicPartition> Partitions);

/// <summary>A producer as a partition knows it.</summary>
/// <param name="Producer">Its id and epoch.</param>
/// <param name="LastSequence">The sequence number of its last record, or -1.</param>
/// <param name="LastAppendMs">When it last wrote, in milliseconds since 1970-01-01, or -1.</param>
/// <param name="OpenFrom">The first offset of its open transaction, or none.</param>
public sealed record ProducerDescription(ProducerIdentity Producer, int LastSequence, long LastAppendMs, Offset OpenFrom);

/// <summary>The transactional ids that a node coordinates.</summary>
/// <param name="Transactions">In order of id.</param>
/// <param name="Partitions">The partitions of <c>__transaction_state</c> that they come from.</param>
/// <param name="PartitionCount">The number of that topic's partitions; 0 if it does not exist, null if the node cannot tell.</param>
public sealed record TransactionListing(
    IReadOnlyList<TransactionDescription> Transactions, IReadOnlyList<int> Partitions, int? PartitionCount);
