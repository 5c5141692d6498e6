using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using WireProducer = LogBroker.Protocol.V1.TransactionalProducer;

namespace LogBroker.Client;

/// <summary>
/// Writes records in transactions, one at a time; created by <see cref="LogBrokerClient.CreateTransactionalProducer(string)"/>. Readers see
/// all records of a transaction, or none. Beginning and ending transactions is not thread-safe; writing to one is.
/// </summary>
/// <example><code>
/// await using var producer = client.CreateTransactionalProducer("billing-1");
/// await using var transaction = await producer.BeginAsync();
/// await transaction.EnqueueAsync("invoices", invoice);
/// await transaction.EnqueueAsync("ledger", entry);
/// await transaction.CommitAsync();
/// </code></example>
public sealed class TransactionalProducer : IAsyncDisposable
{
    private readonly LogBrokerClient _client;
    private readonly CoordinatorCalls _coordinator;
    private Producer? _records;
    private WireProducer? _identity;
    private Transaction? _current;
    private ProducerFencedException? _fencedError;
    private bool _isDisposed;

    internal TransactionalProducer(LogBrokerClient client, TransactionOptions options)
    {
        options.Validate();
        _client = client;
        Options = options;
        _coordinator = CoordinatorCalls.OfTransaction(client.Calls, options.TransactionalId, onlyExisting: false);
    }

    /// <summary>The options that the producer was created with.</summary>
    public TransactionOptions Options { get; }

    /// <summary>The producer id and epoch of the current transaction.</summary>
    internal WireProducer Identity => _identity!;

    /// <summary>True if the last transaction may or may not be committed.</summary>
    internal bool IsInDoubt => _current is { IsInDoubt: true };

    /// <summary>
    /// Begins a transaction. Only the first call waits for the broker: it fences earlier producers of the transactional id, and aborts what
    /// they left open. A later call also waits if the previous transaction could not be ended.
    /// </summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="InvalidOperationException">The previous transaction is still open.</exception>
    /// <exception cref="ProducerFencedException">This producer cannot be used any more.</exception>
    /// <exception cref="TransactionAbortedException">The previous commit, whose outcome was unknown, has failed. Begin again.</exception>
    /// <exception cref="LogBrokerException">The coordinator is unavailable, or rejects the id. The call is safe to repeat.</exception>
    public ValueTask<Transaction> BeginAsync(CancellationToken cancellationToken = default) => BeginAsync(null, null, cancellationToken);

    /// <summary>
    /// Begins a transaction that also commits the offsets of all records that a consumer has returned. If it aborts, the consumer returns
    /// those records again. Together they process each record exactly once.
    /// </summary>
    /// <param name="consumer">A consumer with <see cref="CommitMode.Manual"/>, which commits in no other way.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="ArgumentException">The consumer commits automatically.</exception>
    /// <inheritdoc cref="BeginAsync(CancellationToken)" path="/exception"/>
    public ValueTask<Transaction> BeginAsync(Consumer consumer, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(consumer);
        return consumer.Options.CommitMode == CommitMode.Manual ? BeginForAsync(consumer, cancellationToken) : throw new ArgumentException(
            $"the consumer has CommitMode {consumer.Options.CommitMode}, so it would commit outside the transaction; use Manual",
            nameof(consumer));
    }

    /// <summary>Aborts an open transaction, and closes the streams. Never throws for an unavailable broker.</summary>
    public async ValueTask DisposeAsync()
    {
        _isDisposed = true;
        if (_current is { } current)
        {
            await current.DisposeAsync().ConfigureAwait(false);
        }

        await DropRecordsAsync().ConfigureAwait(false);
    }

    /// <summary>Asks the coordinator to end the current transaction. The producer then has the identity of the next one.</summary>
    /// <param name="commits">False to abort.</param>
    /// <param name="onAttempt">Called before each attempt.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="ProducerFencedException">It was fenced.</exception>
    internal async Task EndAsync(bool commits, Action? onAttempt, CancellationToken cancellation)
    {
        EndTransactionRequest Request()
        {
            onAttempt?.Invoke();
            return new EndTransactionRequest { Producer = _identity, Commit = commits };
        }

        try
        {
            _identity = await _coordinator.CallAsync(TransactionMethods.End, Request, TimeSpan.MaxValue, cancellation)
                .ConfigureAwait(false);
        }
        catch (LogBrokerException e) when (e.Reason is ErrorCode.ProducerFenced or ErrorCode.InvalidProducerIdMapping)
        {
            throw _fencedError = new ProducerFencedException(e.Message, e);
        }
    }

    /// <summary>Fails the records that are not acknowledged, and forgets their sequence numbers.</summary>
    internal async Task DropRecordsAsync()
    {
        if (Interlocked.Exchange(ref _records, null) is { } records)
        {
            await records.Core.AbandonAsync(new LogBrokerException(ErrorCode.InvalidTransactionState, "the transaction was aborted"))
                .ConfigureAwait(false);
        }
    }

    /// <summary>Completes the previous transaction's unconfirmed commit or abort, and gets a producer id if there is none yet.</summary>
    internal async ValueTask EnsureReadyAsync(CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        if (_fencedError is { } fence)
        {
            throw new ProducerFencedException(fence.Message, fence);
        }

        if (_current is { } previous)
        {
            await previous.CompletePendingEndAsync(cancellation).ConfigureAwait(false);
        }

        _identity ??= await _coordinator.CallAsync(TransactionMethods.Init, InitRequest, TimeSpan.MaxValue, cancellation)
            .ConfigureAwait(false);
    }

    /// <param name="offsets">The consumer offsets that the transaction also commits; null for none.</param>
    /// <param name="options">The producer options for its records; null keeps the current ones.</param>
    /// <param name="cancellation">Ends the wait.</param>
    internal async ValueTask<Transaction> BeginAsync(TransactionOffsets? offsets, ProducerOptions? options, CancellationToken cancellation)
    {
        await EnsureReadyAsync(cancellation).ConfigureAwait(false);
        if (options is not null && options != _records?.Options)
        {
            await DropRecordsAsync().ConfigureAwait(false);
        }

        _records ??= new Producer(_client, options ?? Options.Producer, Options.TransactionalId);
        _records.Core.TransactionIdentity = new ProducerIdentity(new ProducerId(Identity.ProducerId), (short)Identity.ProducerEpoch);
        return _current = new Transaction(this, _records, offsets);
    }

    private async ValueTask<Transaction> BeginForAsync(Consumer consumer, CancellationToken cancellation)
    {
        Transaction transaction = await BeginAsync(new ReturnedOffsets(consumer.Core), null, cancellation).ConfigureAwait(false);
        consumer.Core.IsInTransaction = true;
        return transaction;
    }

    private InitTransactionsRequest InitRequest() =>
        new() { TransactionalId = Options.TransactionalId, TimeoutMs = (int)Options.Timeout.TotalMilliseconds };
}
