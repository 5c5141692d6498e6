namespace LogBroker.Client;

/// <summary>
/// Writes records to any number of topics; created by <see cref="LogBrokerClient.CreateProducer(ProducerOptions?)"/>. Thread-safe: share
/// it. With <see cref="ProducerOptions.EnableIdempotence"/>, the default, a partition's records are written exactly once and in the order
/// of the calls, despite lost responses, errors and restarts. Batches are retried until <see cref="ProducerOptions.DeliveryTimeout"/>.
/// </summary>
/// <remarks>
/// Nothing was written when a call fails, unless the failure is an <see cref="OutcomeUnknownException"/>.
/// <see cref="ProducerOptions.BufferBytes"/> bounds the memory: when it is full, calls wait.
/// </remarks>
public sealed class Producer : IProducer, IAsyncDisposable, IDisposable
{
    private readonly LogBrokerClient _client;
    private readonly ProducerCore _core;

    /// <summary>Null unless this is a view from <see cref="CreateFlushScope"/>.</summary>
    private readonly FlushScope? _scope;

    internal Producer(LogBrokerClient client, ProducerOptions options, string? transactionalId = null)
    {
        options.Validate();
        Options = options;
        _client = client;
        _core = new ProducerCore(client, options) { TransactionalId = transactionalId };
    }

    private Producer(Producer viewed, FlushScope scope)
    {
        Options = viewed.Options;
        _client = viewed._client;
        _core = viewed._core;
        _scope = scope;
    }

    /// <summary>The options that the producer was created with.</summary>
    public ProducerOptions Options { get; }

    /// <summary>The memory held by records that are not yet acknowledged.</summary>
    public long BufferedBytes => _core.BufferedBytes;

    /// <summary>Runs in place of disposal. A host closes its producer itself, after the services that use it.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Func<Task>? OnDisposing { get; set; }

    internal ProducerCore Core => _core;

    private bool IsTraced => SdkTelemetry.Source.HasListeners() && Options.PropagateTraceContext;

    /// <summary>Collects the records when an exactly-once handler is the caller. Otherwise null, as in a transaction's producer.</summary>
    private HandlerResults? Results => _core.TransactionalId is null ? _client.HandlerResults : null;

    /// <summary>
    /// Returns a typed view that writes to one topic. Views share this producer's buffer and connections, are cheap, and need not be
    /// disposed of. A null serializer selects the default of <see cref="Serde"/>.
    /// </summary>
    /// <exception cref="NotSupportedException">A serializer is missing and there is no default for its type.</exception>
    /// <exception cref="LogBrokerException">The topic name is not well-formed.</exception>
    public Producer<TKey, TValue> For<TKey, TValue>(
        string topic, ISerializer<TKey>? keySerializer = null, ISerializer<TValue>? valueSerializer = null)
    {
        Check.Topic(topic);
        return new(this, topic, keySerializer ?? Serde.Default<TKey>(), valueSerializer ?? Serde.Default<TValue>(), isView: true);
    }

    /// <summary>
    /// Returns a view whose flush throws if and only if a record that was enqueued through it has failed since its last flush, from
    /// whichever method or task. Create one for each request or job that shares this producer. It shares the buffer and the connections,
    /// and need not be disposed of. A failure that it has not reported also fails the attempt of the handler that enqueued the record, or
    /// else this producer's disposal and its flush outside of handlers.
    /// </summary>
    public Producer CreateFlushScope() => new(this, new FlushScope(_scope));

    /// <summary>For a host: the flush scope of a service scope. It also throws for unreported failures that belong to no scope.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Producer CreateServiceScope() => new(this, new FlushScope(_scope) { ReplacesProducer = true });

    IProducer IProducer.CreateFlushScope() => CreateFlushScope();

    /// <summary>As <see cref="LogBrokerClient.OpenTable"/>, but it writes through this producer and need not be disposed of.</summary>
    /// <exception cref="InvalidOperationException">The table's partitioner does not match this producer's.</exception>
    public Table<TKey, TValue> OpenTable<TKey, TValue>(
        string topic, ISerde<TKey>? keys = null, ISerde<TValue>? values = null, TableReadOptions? options = null)
    {
        Check.Topic(topic);
        return (options?.Partitioner is { } named ? named.Equals(Options.Partitioner) : StockPartitioners.All.Contains(Options.Partitioner))
            ? new(_client, topic, keys ?? Serde.Default<TKey>(), values ?? Serde.Default<TValue>(), options ?? new TableReadOptions(), this)
            : throw new InvalidOperationException(
                $"Partitioner is {Options.Partitioner.GetType().Name}, so table {topic} would not find its keys; open it with the client, "
                + "or give both the same partitioner");
    }

    /// <summary>Writes a record and waits for its acknowledgement. Await the <see cref="ValueTask"/> only once.</summary>
    /// <remarks>In a handler, the attempt waits for the record, and fails with it unless the call has awaited it.</remarks>
    /// <param name="topic">The topic.</param>
    /// <param name="record">The record; its bytes may be reused when the call returns, unless the call had to wait for memory or
    /// metadata.</param>
    /// <param name="cancellationToken">Ends the wait. The record may still be written.</param>
    /// <exception cref="LogBrokerException">It was not written.</exception>
    /// <exception cref="OutcomeUnknownException">It may have been written.</exception>
    /// <exception cref="ObjectDisposedException">The producer was disposed of.</exception>
    public ValueTask<ProduceReceipt> ProduceAsync(string topic, ProducerRecord record, CancellationToken cancellationToken = default) =>
        StartedWrite.Track(Produce(topic, record, cancellationToken));

    /// <summary>
    /// Buffers a record, waiting only for buffer space and, on the first record of a topic, for its metadata. If the record fails later,
    /// the next <see cref="FlushAsync"/> throws. This is the fast path: it allocates nothing per record. In a handler, the attempt waits
    /// for the record, and fails with it unless the call has flushed it.
    /// </summary>
    /// <exception cref="LogBrokerException">The record is too large, or its topic or partition does not exist.</exception>
    /// <exception cref="ObjectDisposedException">The producer was disposed of.</exception>
    public ValueTask EnqueueAsync(string topic, ProducerRecord record, CancellationToken cancellationToken = default) =>
        Track(Enqueue(topic, record, null, null, cancellationToken));

    /// <summary>Buffers a record and reports its result to a callback. <see cref="FlushAsync"/> does not throw for this record.</summary>
    public ValueTask EnqueueAsync(
        string topic,
        ProducerRecord record,
        DeliveryCallback onDelivered,
        object? state = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(onDelivered);
        return Track(Enqueue(topic, record, onDelivered, state, cancellationToken));
    }

    /// <summary>Sends everything now and waits until every buffered record is acknowledged or has failed.</summary>
    /// <remarks>
    /// It throws for the caller's own records: those that were enqueued through this scope, in this call of a handler, or else directly on
    /// the producer. Except on a scope from <see cref="CreateFlushScope"/>, it also throws for unreported failures that belong to no scope
    /// or call. Callers that share a producer outside of handlers and service scopes need <see cref="CreateFlushScope"/>.
    /// </remarks>
    /// <exception cref="LogBrokerException">Records that were enqueued without a callback have failed.</exception>
    public Task FlushAsync(CancellationToken cancellationToken = default) => _core.FlushAsync(_scope, cancellationToken);

    /// <summary>
    /// Flushes and closes the streams. It may take up to <see cref="ProducerOptions.DeliveryTimeout"/>, and throws for the failures that no
    /// flush has reported. A scope does nothing.
    /// </summary>
    public ValueTask DisposeAsync() => new(OnDisposing?.Invoke() ?? CloseAsync(CancellationToken.None));

    /// <summary>As <see cref="DisposeAsync"/>, but blocks the thread.</summary>
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    /// <summary>As <see cref="DisposeAsync"/>. Once the token is cancelled, unacknowledged records fail, and are logged.</summary>
    public Task CloseAsync(CancellationToken cancellationToken)
    {
        if (_scope is not null)
        {
            return Task.CompletedTask;
        }

        _core.FlushFailures.ForgetCaller();
        return _core.FlushAndCloseAsync(cancellationToken);
    }

    /// <summary>
    /// Returns the listener of a record that is being enqueued. No async method may lie between the application and this call. If the
    /// listener has a <see cref="Delivery.Call"/>, the caller removes the record from its pending ones after it has passed the record on.
    /// </summary>
    internal Delivery BeginEnqueue(DeliveryCallback? callback = null, object? state = null)
    {
        if (_core.TransactionalId is not null || Results is not null)
        {
            return new Delivery(callback, state);
        }

        var delivery = new Delivery((object?)callback ?? _scope, state, HandlerScope.AddPendingToCurrent());
        if (!delivery.HasListener)
        {
            _core.FlushFailures.OnEnqueueWithoutOwner();
        }

        return delivery;
    }

    /// <summary>Enqueues a record with its listener from <see cref="BeginEnqueue"/>.</summary>
    internal ValueTask EnqueueAsync(string topic, in ProducerRecord record, in Delivery delivery, CancellationToken cancellation) =>
        IsTraced ? Append(topic, TraceHeaders.AddTo(record), delivery, cancellation) : Append(topic, record, delivery, cancellation);

    /// <summary>As <see cref="StartedWrite.Track(ValueTask)"/>, except in a transaction, which reports its records itself.</summary>
    internal ValueTask Track(ValueTask enqueued) => _core.TransactionalId is null ? StartedWrite.Track(enqueued) : enqueued;

    /// <summary>As <see cref="ProduceAsync"/>, for a caller that tracks a task of its own.</summary>
    internal ValueTask<ProduceReceipt> Produce(string topic, in ProducerRecord record, CancellationToken cancel) =>
        IsTraced ? AppendAndWait(topic, TraceHeaders.AddTo(record), cancel) : AppendAndWait(topic, record, cancel);

    /// <summary>Enqueues a record for a caller that tracks the task.</summary>
    internal ValueTask Enqueue(string topic, in ProducerRecord record, DeliveryCallback? callback, object? state, CancellationToken cancel)
    {
        Delivery delivery = BeginEnqueue(callback, state);
        try
        {
            return EnqueueAsync(topic, record, delivery, cancel);
        }
        finally
        {
            delivery.Call?.RemovePending();
        }
    }

    private ValueTask<ProduceReceipt> AppendAndWait(string topic, in ProducerRecord record, CancellationToken cancel) =>
        Results is { } results ? results.AddAsync(_core, topic, record, cancel) : _core.ProduceAsync(topic, record, cancel);

    private ValueTask Append(string topic, in ProducerRecord record, in Delivery delivery, CancellationToken cancel) =>
        Results is { } results
            ? results.EnqueueAsync(_core, topic, record, delivery.Target as DeliveryCallback, delivery.State, cancel)
            : _core.EnqueueAsync(topic, record, delivery, cancel);
}
