using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Commits the offsets of an exactly-once handler in transactions, together with the results (the records that the handler has produced) of
/// the input before those offsets. After an abort the results stay in memory, and the next commit writes them again. The group fences a
/// former owner of a partition (KIP-447), so each run can use a random transactional id. Called under the consumer's commit lock.
/// </summary>
/// <param name="client">The handler's client.</param>
/// <param name="group">The handler's group.</param>
/// <param name="onFault">Called when no later commit can succeed.</param>
internal sealed class HandlerTransactions(LogBrokerClient client, string group, Action<Exception> onFault) : IAsyncDisposable
{
    /// <summary>Results are visible only after their commit, so commits are more frequent than usual.</summary>
    public static readonly TimeSpan CommitIntervalMax = TimeSpan.FromMilliseconds(100);

    /// <summary>Small, so that a transaction ends well within its timeout. One input record's results are never split.</summary>
    private const long TransactionBytes = 1024 * 1024;

    private TransactionalProducer _producer = CreateProducer(client, group);

    /// <summary>Commits offsets with their results.</summary>
    /// <exception cref="LogBrokerException">Some offsets were not committed, or their outcome is unknown.</exception>
    public async Task CommitAsync(ConsumerCore consumer, Func<List<PendingCommit>> getOffsets, TimeSpan limit, CancellationToken cancel)
    {
        using var timeout = new CancellationTokenSource(limit, client.Options.TimeProvider);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancel);
        try
        {
            // The last transaction's outcome decides which results are left.
            await SettleAsync(either.Token).ConfigureAwait(false);
            List<PendingCommit> left = getOffsets();
            while (left.Count > 0)
            {
                left = await CommitOneAsync(consumer, left, either.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException e) when (!cancel.IsCancellationRequested)
        {
            throw new LogBrokerException(ErrorCode.Timeout, $"its transactions did not end within {limit.TotalSeconds:0.###} s", e);
        }
        catch (LogBrokerException e) when (!e.IsRetriable && !CoordinatorCalls.MayRetry(e))
        {
            onFault(e);
            throw;
        }
    }

    public ValueTask DisposeAsync() => _producer.DisposeAsync();

    /// <summary>The timeout is short, as in Kafka Streams: a crashed instance blocks committed readers until it expires.</summary>
    private static TransactionalProducer CreateProducer(LogBrokerClient client, string group) => client.CreateTransactionalProducer(
        new TransactionOptions { TransactionalId = $"{group}-{Guid.NewGuid():N}", Timeout = TimeSpan.FromSeconds(10) });

    /// <summary>The options of the handler's producer, with the overrides that a transaction needs.</summary>
    private static ProducerOptions ForTransactions(ProducerOptions options) =>
        options with { Acks = Acks.Quorum, EnableIdempotence = true, CompressOversizedRecords = true, PropagateTraceContext = false };

    private static async Task WriteAsync(Transaction transaction, List<HandlerResult> results, CancellationToken cancel)
    {
        try
        {
            foreach (HandlerResult result in results)
            {
                await transaction.EnqueueAsync(result.Topic, result.Record, cancel).ConfigureAwait(false);
            }
        }
        catch (LogBrokerException)
        {
            // The transaction remembers the failure. Its commit then throws, and reports whether a retry can succeed.
        }
    }

    private async Task SettleAsync(CancellationToken cancel)
    {
        try
        {
            await _producer.EnsureReadyAsync(cancel).ConfigureAwait(false);
        }
        catch (ProducerFencedException) when (!_producer.IsInDoubt)
        {
            await ReplaceProducerAsync().ConfigureAwait(false);
        }
    }

    /// <summary>For a fenced producer: an operator has aborted its transaction, or its id has expired. Nothing was committed.</summary>
    private async Task ReplaceProducerAsync()
    {
        await _producer.DisposeAsync().ConfigureAwait(false);
        _producer = CreateProducer(client, group);
    }

    /// <summary>Commits one transaction. Returns the offsets whose results did not all fit into it.</summary>
    private async Task<List<PendingCommit>> CommitOneAsync(ConsumerCore consumer, List<PendingCommit> offsets, CancellationToken cancel)
    {
        var results = new List<HandlerResult>();
        long bytesLeft = TransactionBytes;
        var reached = new PendingCommit[offsets.Count];
        for (int i = 0; i < reached.Length; i++)
        {
            PendingCommit wanted = offsets[i];
            long offset = wanted.Held.Work?.Results.CopyBefore(wanted.Offset, results, ref bytesLeft) ?? wanted.Offset;
            reached[i] = offset == wanted.Offset ? wanted : new PendingCommit(wanted.Held, offset, -1);
        }

        using var span = CommitSpan.Start(client.Calls, group, offsets.Count);
        ProducerOptions? options = results.Count > 0 ? ForTransactions(results[0].Options) : null;
        await using Transaction transaction =
            await _producer.BeginAsync(new HandledOffsets(consumer, reached), options, cancel).ConfigureAwait(false);
        await WriteAsync(transaction, results, cancel).ConfigureAwait(false);
        try
        {
            await transaction.CommitAsync(cancel).ConfigureAwait(false);
            return [.. offsets.Where((wanted, i) => wanted != reached[i])];
        }
        catch (ProducerFencedException e)
        {
            span.Fail(e);
            await ReplaceProducerAsync().ConfigureAwait(false);
            return offsets;
        }
        catch (LogBrokerException e)
        {
            span.Fail(e);
            throw;
        }
    }

    /// <summary>The offsets of one transaction. An abort leaves the consumer where it is, because the results are kept.</summary>
    private sealed class HandledOffsets(ConsumerCore consumer, PendingCommit[] offsets) : TransactionOffsets(consumer)
    {
        public override void OnCommitted()
        {
            foreach (var commit in offsets)
            {
                commit.Held.Work?.Results.RemoveBefore(commit.Offset);
            }

            base.OnCommitted();
        }

        public override void OnAborted()
        {
        }

        protected override IReadOnlyList<PendingCommit>? OffsetsToCommit() => offsets;
    }
}
