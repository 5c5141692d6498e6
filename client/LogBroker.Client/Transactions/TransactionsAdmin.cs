using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>The state of a transactional id. The names and numbers are Kafka's.</summary>
public enum TransactionState
{
    /// <summary>Its producer has not begun a transaction yet.</summary>
    Empty = 0,

    /// <summary>A transaction is open.</summary>
    Ongoing = 1,

    /// <summary>The last transaction is committed, but a partition may not know yet.</summary>
    PrepareCommit = 2,

    /// <summary>The last transaction is aborted, but a partition may not know yet.</summary>
    PrepareAbort = 3,

    /// <summary>The last transaction is committed.</summary>
    CompleteCommit = 4,

    /// <summary>The last transaction is aborted.</summary>
    CompleteAbort = 5,
}

/// <summary>A transactional id.</summary>
/// <param name="TransactionalId">The id.</param>
/// <param name="State">Its state.</param>
/// <param name="ProducerId">The producer id in its batches.</param>
/// <param name="ProducerEpoch">Its current epoch.</param>
/// <param name="Timeout">How long a transaction may stay open.</param>
/// <param name="Started">When its open or last transaction began; null before the first.</param>
/// <param name="Partitions">
/// The partitions of the open transaction; if none is open, those that may still lack the last transaction's marker.
/// </param>
public sealed record TransactionDescription(
    string TransactionalId, TransactionState State, long ProducerId, int ProducerEpoch, TimeSpan Timeout, DateTimeOffset? Started,
    IReadOnlyList<TopicPartition> Partitions);

/// <summary>
/// Lists, describes and aborts transactions; from <see cref="LogBrokerClient.Transactions"/>. Thread-safe. All methods throw
/// <see cref="LogBrokerException"/>.
/// </summary>
public sealed class TransactionsAdmin
{
    private readonly BrokerCalls _calls;

    internal TransactionsAdmin(BrokerCalls calls) => _calls = calls;

    /// <summary>
    /// Lists the transactional ids of the cluster, ordered by id. While a node is down, it retries until other nodes coordinate its ids.
    /// </summary>
    /// <param name="onlyOpen">True leaves out ids whose last transaction is complete.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task<IReadOnlyList<TransactionDescription>> ListAsync(bool onlyOpen = false, CancellationToken cancellationToken = default)
    {
        IEnumerable<TransactionInfo> listed = await new TransactionLister(_calls, onlyOpen).ListAsync(cancellationToken)
            .ConfigureAwait(false);
        return [.. listed.Select(Of).DistinctBy(static t => t.TransactionalId)
            .OrderBy(static t => t.TransactionalId, StringComparer.Ordinal)];
    }

    /// <summary>Describes a transactional id.</summary>
    /// <exception cref="LogBrokerException">With <see cref="ErrorCode.UnknownTransactionalId"/> if it does not exist.</exception>
    public async Task<TransactionDescription> DescribeAsync(string transactionalId, CancellationToken cancellationToken = default) => Of(
        await CoordinatorOf(transactionalId).ReadAsync(
            TransactionMethods.Describe, () => new() { TransactionalId = transactionalId }, TimeSpan.MaxValue, cancellationToken)
                .ConfigureAwait(false));

    /// <summary>Aborts an id's open transaction in all its partitions, and fences its producer. Changes nothing if none is open.</summary>
    /// <returns>The id's description from before the abort.</returns>
    /// <exception cref="LogBrokerException">With <see cref="ErrorCode.UnknownTransactionalId"/> if it does not exist.</exception>
    public async Task<TransactionDescription> AbortAsync(string transactionalId, CancellationToken cancellationToken = default) => Of(
        await CoordinatorOf(transactionalId).CallAsync(
            TransactionMethods.Abort, () => new() { TransactionalId = transactionalId }, TimeSpan.MaxValue, cancellationToken)
                .ConfigureAwait(false));

    private static TransactionDescription Of(TransactionInfo info) => new(
        info.Producer.TransactionalId,
        (TransactionState)info.State,
        info.Producer.ProducerId,
        info.Producer.ProducerEpoch,
        TimeSpan.FromMilliseconds(info.TimeoutMs),
        info.StartMs < 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(info.StartMs),
        [.. info.Partitions.Select(static p => new TopicPartition(p.Topic, p.Partition_))]);

    private CoordinatorCalls CoordinatorOf(string transactionalId)
    {
        Check.Text(transactionalId, 1, short.MaxValue, nameof(transactionalId));
        return CoordinatorCalls.OfTransaction(_calls, transactionalId, onlyExisting: true);
    }
}
