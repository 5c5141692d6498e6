namespace LogBroker.Client;

/// <summary>Creates transactional producers, and processes records exactly once.</summary>
public sealed partial class LogBrokerClient
{
    private const int RecordsPerTransactionMax = 1_000;

    /// <summary>Lists, describes and aborts transactions.</summary>
    public TransactionsAdmin Transactions => new(_calls);

    /// <summary>Creates a producer of transactions. See <see cref="TransactionOptions.TransactionalId"/> for the id.</summary>
    /// <exception cref="ArgumentException">The id is empty or too long.</exception>
    public TransactionalProducer CreateTransactionalProducer(string transactionalId) =>
        CreateTransactionalProducer(new TransactionOptions { TransactionalId = transactionalId });

    /// <summary>Creates a producer of transactions with these options.</summary>
    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    public TransactionalProducer CreateTransactionalProducer(TransactionOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return new TransactionalProducer(this, options);
    }

    /// <summary>
    /// Joins a group and calls a handler for each record, in order, until it is cancelled. What the handler writes to the transaction is
    /// committed together with the record's offset, so readers see it exactly once. The records that are available, up to 1,000, share a
    /// transaction. After a rebalance or a failover the handler may be called again for a record, so it should have no other effects.
    /// </summary>
    /// <param name="consumer">The group and its topics. Its commit mode is ignored.</param>
    /// <param name="transactions">The transactional id of this instance, and its producer's settings.</param>
    /// <param name="handler">Writes a record's results. If it throws, the transaction is aborted and this call throws the same.</param>
    /// <param name="cancellationToken">Aborts the open transaction, leaves the group, and throws
    /// <see cref="OperationCanceledException"/>.</param>
    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    /// <exception cref="ProducerFencedException">Another instance has the same transactional id.</exception>
    /// <exception cref="LogBrokerException">Reading failed permanently, or a result cannot be written.</exception>
    public async Task TransformAsync(
        ConsumerOptions consumer, TransactionOptions transactions, Func<ConsumedRecord, Transaction, CancellationToken, ValueTask> handler,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(consumer);
        ArgumentNullException.ThrowIfNull(handler);
        await using Consumer member = CreateConsumer(consumer with { CommitMode = CommitMode.Manual });
        await using TransactionalProducer producer = CreateTransactionalProducer(transactions);
        var run = new TransformRun(_calls, member, producer, handler);
        await run.FencePreviousAsync(cancellationToken).ConfigureAwait(false);
        await foreach (IReadOnlyList<ConsumedRecord> batch in
            member.ConsumeBatchesAsync(RecordsPerTransactionMax, TimeSpan.Zero, cancellationToken).ConfigureAwait(false))
        {
            await run.TransformAsync(batch, cancellationToken).ConfigureAwait(false);
        }
    }
}
