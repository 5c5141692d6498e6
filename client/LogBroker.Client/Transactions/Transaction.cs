using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// A set of records, and optionally a consumer's offsets, that are committed atomically; created by <see cref="TransactionalProducer"/>.
/// Disposing of it without <see cref="CommitAsync"/> aborts it. Once a record has failed, it can only abort.
/// </summary>
/// <remarks>Any number of threads may write, but their calls must have returned before it is committed or aborted.</remarks>
public sealed class Transaction : IAsyncDisposable
{
    /// <summary>
    /// How long an implicit abort tries to reach the coordinator. After that the next transaction, or the timeout, ends this one.
    /// </summary>
    private static readonly TimeSpan AbortTimeMax = TimeSpan.FromSeconds(5);

    private readonly TransactionalProducer _owner;
    private readonly Producer _records;
    private readonly TransactionOffsets? _offsets;
    private volatile Stage _stage;
    private volatile bool _hasRecords;
    private LogBrokerException? _failure;
    private int _commitAttempts;

    internal Transaction(TransactionalProducer owner, Producer records, TransactionOffsets? offsets)
    {
        _owner = owner;
        _records = records;
        _offsets = offsets;
    }

    private enum Stage
    {
        Open,

        /// <summary>All writes are acknowledged, and the coordinator may have been asked to commit.</summary>
        Committing,

        /// <summary>It can never commit, but the coordinator may not know yet.</summary>
        Aborting,

        Committed,
        Aborted,
    }

    /// <summary>True while a commit was requested and its outcome is unknown.</summary>
    internal bool IsInDoubt => _stage == Stage.Committing;

    private bool HasWritten => _hasRecords || _offsets is { HasSent: true };

    /// <summary>Buffers a record, as <see cref="Producer.EnqueueAsync(string, ProducerRecord, CancellationToken)"/> does.</summary>
    /// <exception cref="LogBrokerException">The record was rejected; <see cref="CommitAsync"/> then fails too.</exception>
    /// <exception cref="InvalidOperationException">The transaction has ended.</exception>
    public ValueTask EnqueueAsync(string topic, ProducerRecord record, CancellationToken cancellationToken = default)
    {
        BeginWrite();
        try
        {
            ValueTask enqueued = _records.EnqueueAsync(topic, record, cancellationToken);
            return enqueued.IsCompletedSuccessfully ? enqueued : ObserveAsync(enqueued);
        }
        catch (Exception e)
        {
            Fail(e);
            throw;
        }
    }

    /// <summary>Serializes and buffers a record. A null serializer selects the default of <see cref="Serde"/>.</summary>
    /// <inheritdoc cref="EnqueueAsync(string, ProducerRecord, CancellationToken)" path="/exception"/>
    public async ValueTask EnqueueAsync<TKey, TValue>(
        string topic, TKey key, TValue value, ISerializer<TKey>? keySerializer = null, ISerializer<TValue>? valueSerializer = null,
        CancellationToken cancellationToken = default)
    {
        BeginWrite();
        try
        {
            await _records.For(topic, keySerializer, valueSerializer).EnqueueAsync(key, value, cancellationToken: cancellationToken)
                .ConfigureAwait(false);
        }
        catch (Exception e)
        {
            Fail(e);
            throw;
        }
    }

    /// <summary>Waits until the buffered records are acknowledged. Committed readers still do not see them.</summary>
    /// <exception cref="LogBrokerException">A record has failed; <see cref="CommitAsync"/> then fails too.</exception>
    public async Task FlushAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            await _records.FlushAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (LogBrokerException e)
        {
            Fail(_records.Core.Reports.FirstFailureEver ?? e);
        }

        if ((_records.Core.Reports.FirstFailureEver ?? _failure) is { } failure)
        {
            throw failure;
        }
    }

    /// <summary>Writes the records and the consumer's offsets in parallel, then commits. When it returns, the commit is durable.</summary>
    /// <param name="cancellationToken">Ends the wait. The transaction may still commit: call again to find out.</param>
    /// <exception cref="TransactionAbortedException">It was aborted. The producer can begin the next one.</exception>
    /// <exception cref="ProducerFencedException">It was aborted, and the producer cannot be used any more.</exception>
    /// <exception cref="OutcomeUnknownException">It may or may not be committed. Call again to find out; do not write its records
    /// again.</exception>
    /// <exception cref="InvalidOperationException">It was aborted before.</exception>
    public async Task CommitAsync(CancellationToken cancellationToken = default)
    {
        if (_stage is Stage.Aborting or Stage.Aborted)
        {
            throw new InvalidOperationException("the transaction was aborted; begin a new one");
        }

        LogBrokerException? failure = _stage == Stage.Open ? await TryPrepareAsync(cancellationToken).ConfigureAwait(false) : null;
        failure ??= _stage == Stage.Committing ? await TryCommitAsync(cancellationToken).ConfigureAwait(false) : null;
        if (failure is not null)
        {
            await TryAbortAsync(cancellationToken).ConfigureAwait(false);
            throw new TransactionAbortedException(failure);
        }
    }

    /// <summary>
    /// Aborts it, and makes its consumer return the records again. It never commits after this call, even if that throws.
    /// </summary>
    /// <exception cref="ProducerFencedException">The producer cannot be used any more.</exception>
    /// <exception cref="LogBrokerException">The coordinator is unavailable. The next transaction, or the timeout, ends this
    /// one.</exception>
    /// <exception cref="InvalidOperationException">It is committed, or may be.</exception>
    public Task AbortAsync(CancellationToken cancellationToken = default) => _stage is Stage.Committing or Stage.Committed
        ? throw new InvalidOperationException("the transaction is committed, or may be; call CommitAsync again to find out")
        : AbortCoreAsync(cancellationToken);

    /// <summary>Aborts it unless a commit was requested. Takes five seconds at most, and never throws for an unavailable broker.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_stage == Stage.Open)
        {
            try
            {
                await TryAbortAsync(CancellationToken.None).ConfigureAwait(false);
            }
            catch (ProducerFencedException)
            {
                // The next transaction reports it.
            }
        }
    }

    /// <summary>Repeats a commit or abort that the coordinator has not confirmed, before the next transaction begins.</summary>
    internal Task CompletePendingEndAsync(CancellationToken cancellation) => _stage switch
    {
        Stage.Open => throw new InvalidOperationException(
            "a producer has one transaction at a time; commit or dispose of the open one first"),
        Stage.Committing => CommitAsync(cancellation),
        Stage.Aborting => AbortAsync(cancellation),
        _ => Task.CompletedTask,
    };

    private void BeginWrite()
    {
        if (_stage != Stage.Open)
        {
            throw new InvalidOperationException("the transaction has ended; begin a new one");
        }

        _hasRecords = true;
    }

    private async ValueTask ObserveAsync(ValueTask enqueued)
    {
        try
        {
            await enqueued.ConfigureAwait(false);
        }
        catch (Exception e)
        {
            Fail(e);
            throw;
        }
    }

    private void Fail(Exception why)
    {
        LogBrokerException failure = why as LogBrokerException
            ?? new LogBrokerException(ErrorCode.InvalidArgument, $"a record was not written: {why.Message}", why);
        Interlocked.CompareExchange(ref _failure, failure, null);
    }

    /// <summary>Waits until all writes are acknowledged. Returns the first failure, or null.</summary>
    private async Task<LogBrokerException?> TryPrepareAsync(CancellationToken cancellation)
    {
        try
        {
            Task records = FlushAsync(cancellation);
            Task? offsets = _failure is null ? _offsets?.SendAsync(_owner.Identity, cancellation) : null;
            await Task.WhenAll(records, offsets ?? Task.CompletedTask).ConfigureAwait(false);
            _stage = HasWritten ? Stage.Committing : Stage.Committed;
            return null;
        }
        catch (LogBrokerException e)
        {
            return e;
        }
    }

    /// <summary>Asks the coordinator to commit. Returns null, or why the transaction is certainly not committed.</summary>
    private async Task<LogBrokerException?> TryCommitAsync(CancellationToken cancellation)
    {
        try
        {
            await _owner.EndAsync(commits: true, () => _commitAttempts++, cancellation).ConfigureAwait(false);
            _offsets?.OnCommitted();
            _stage = Stage.Committed;
            return null;
        }
        catch (LogBrokerException e) when (
            e.Reason == ErrorCode.InvalidTransactionState || (e is ProducerFencedException && _commitAttempts == 1))
        {
            return e;
        }
        catch (LogBrokerException e)
        {
            // Even if the producer is fenced, an earlier attempt may have committed: the coordinator remembers only the last transaction of
            // a transactional id.
            throw new OutcomeUnknownException($"the transaction may or may not be committed: {e.Message}", e);
        }
    }

    private async Task TryAbortAsync(CancellationToken cancellation)
    {
        try
        {
            using var timeout = new CancellationTokenSource(AbortTimeMax, _records.Core.Clock);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
            await AbortCoreAsync(either.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (
            e is OperationCanceledException or ObjectDisposedException or LogBrokerException and not ProducerFencedException)
        {
            // The stage stays Aborting, so the abort is repeated before the next transaction.
        }
    }

    private async Task AbortCoreAsync(CancellationToken cancellation)
    {
        if (_stage is Stage.Open or Stage.Committing)
        {
            _stage = Stage.Aborting;
            _offsets?.OnAborted();
            await (_hasRecords ? _owner.DropRecordsAsync() : Task.CompletedTask).ConfigureAwait(false);
        }

        if (_stage == Stage.Aborting && HasWritten)
        {
            await _owner.EndAsync(commits: false, onAttempt: null, cancellation).ConfigureAwait(false);
        }

        _stage = Stage.Aborted;
    }
}
