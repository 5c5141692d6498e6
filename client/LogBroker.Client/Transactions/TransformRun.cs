namespace LogBroker.Client;

/// <summary>Runs the transactions of <see cref="LogBrokerClient.TransformAsync"/>, through outages. One caller at a time.</summary>
internal sealed class TransformRun(
    BrokerCalls calls, Consumer consumer, TransactionalProducer producer,
    Func<ConsumedRecord, Transaction, CancellationToken, ValueTask> handler)
{
    private int _failures;

    /// <summary>Aborts what a previous instance left open: the consumer cannot learn its offsets before that.</summary>
    public async Task FencePreviousAsync(CancellationToken cancellation)
    {
        Transaction empty = await BeginAsync(cancellation).ConfigureAwait(false);
        await empty.CommitAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Commits the results of a batch, or makes the consumer return it again.</summary>
    public async Task TransformAsync(IReadOnlyList<ConsumedRecord> batch, CancellationToken cancellation)
    {
        try
        {
            await using Transaction transaction = await BeginAsync(cancellation).ConfigureAwait(false);
            await HandleAsync(batch, transaction, cancellation).ConfigureAwait(false);
            while (!await TryCommitAsync(transaction, cancellation).ConfigureAwait(false))
            {
                await PauseAsync("the outcome of a commit is unknown", cancellation).ConfigureAwait(false);
            }

            _failures = 0;
        }
        catch (TransactionAbortedException e) when (e.IsRetriable)
        {
            await PauseAsync(e.Message, cancellation).ConfigureAwait(false);
        }
    }

    private static async Task<bool> TryCommitAsync(Transaction transaction, CancellationToken cancellation)
    {
        try
        {
            await transaction.CommitAsync(cancellation).ConfigureAwait(false);
            return true;
        }
        catch (OutcomeUnknownException e) when (e.InnerException is LogBrokerException cause && CoordinatorCalls.MayRetry(cause))
        {
            return false;
        }
        catch (OutcomeUnknownException e) when (e.InnerException is ProducerFencedException fence)
        {
            throw new ProducerFencedException(fence.Message, e); // its successor continues from the offsets, whatever the outcome was
        }
    }

    private async Task<Transaction> BeginAsync(CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                return await producer.BeginAsync(consumer, cancellation).ConfigureAwait(false);
            }
            catch (LogBrokerException e) when (CoordinatorCalls.MayRetry(e))
            {
                await PauseAsync(e.Message, cancellation).ConfigureAwait(false);
            }
        }
    }

    private async Task HandleAsync(IReadOnlyList<ConsumedRecord> batch, Transaction transaction, CancellationToken cancellation)
    {
        try
        {
            foreach (ConsumedRecord record in batch)
            {
                await handler(record, transaction, cancellation).ConfigureAwait(false);
            }
        }
        catch (LogBrokerException e) when (transaction.HasFailedWith(e))
        {
            // The commit fails, and says whether another attempt can succeed.
        }
    }

    private Task PauseAsync(string why, CancellationToken cancellation)
    {
        TimeSpan wait = calls.Retry.Wait(++_failures);
        LogEvents.CallRetried(calls.Log, _failures, wait.TotalMilliseconds, why);
        return Task.Delay(wait, calls.Options.TimeProvider, cancellation);
    }
}
