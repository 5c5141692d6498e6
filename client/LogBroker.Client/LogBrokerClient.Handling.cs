namespace LogBroker.Client;

/// <summary>Runs record handlers and replays dead letters.</summary>
public sealed partial class LogBrokerClient
{
    private AsyncLocal<HandlerResults?>? _handlerResults;

    /// <summary>
    /// Collects the records that the calling exactly-once handler produces; null outside one. The async local is created only when such a
    /// handler first runs, so other clients do not pay for it.
    /// </summary>
    internal HandlerResults? HandlerResults
    {
        get => _handlerResults?.Value;
        set => LazyInitializer.EnsureInitialized(ref _handlerResults, static () => new()).Value = value;
    }

    /// <summary>
    /// Joins a group and calls a handler for each record until it is cancelled. Different keys are handled in parallel, and the records of
    /// one key in order. A record whose handler throws is retried and finally written to a dead-letter topic. An offset is committed only
    /// when all earlier records are handled or stored in the dead-letter topic, so delivery is at least once. With
    /// <see cref="HandlerOptions.ExactlyOnce"/>, <c>read_committed</c> consumers see each record that the handler writes exactly once.
    /// </summary>
    /// <remarks>
    /// A record is handled when its call has returned, and the records that the call has started on any producer are written. Slow
    /// handlers and long retries do not count against <see cref="ConsumerOptions.MaxPollInterval"/>.
    /// </remarks>
    /// <param name="consumer">The group and its topics.</param>
    /// <param name="handler">
    /// Handles a record, and throws when it cannot. Its token is cancelled after <see cref="HandlerOptions.AttemptTimeout"/> or
    /// <see cref="HandlerOptions.DrainTimeout"/>, and when the membership is lost.
    /// </param>
    /// <param name="options">Concurrency, retries and dead letters; null for the defaults.</param>
    /// <param name="keyDeserializer">Null for the default of <see cref="Serde"/>.</param>
    /// <param name="valueDeserializer">Null for the default of <see cref="Serde"/>.</param>
    /// <param name="cancellationToken">
    /// Stops handling: finishes and commits in-flight work, leaves the group, and throws <see cref="OperationCanceledException"/>.
    /// </param>
    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    /// <exception cref="NotSupportedException">A deserializer is missing and there is no default for its type.</exception>
    /// <exception cref="LogBrokerException">Reading or a transaction failed permanently, or the group rejects the member.</exception>
    public Task HandleAsync<TKey, TValue>(
        ConsumerOptions consumer,
        Func<Record<TKey, TValue>, CancellationToken, Task> handler,
        HandlerOptions? options = null,
        IDeserializer<TKey>? keyDeserializer = null,
        IDeserializer<TValue>? valueDeserializer = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(handler);
        options ??= new HandlerOptions();
        options.Validate(consumer);
        var call = new HandlerCall<TKey, TValue>(_calls, consumer.GroupId, options, new(keyDeserializer, valueDeserializer), handler);
        return new HandlerRun(this, consumer with { Filter = options.FilterWith(consumer) }, options, call).RunAsync(cancellationToken);
    }

    /// <summary>
    /// Like <see cref="HandleAsync"/>, but calls the handler with up to <see cref="HandlerOptions.BatchSize"/> consecutive records of one
    /// partition, as for a bulk insert. Partitions are handled in parallel, and the batches of each in order. When the handler throws, it
    /// gets the records again in smaller batches, so it should store all of a batch or nothing. Only a record that fails alone is retried
    /// with backoff, and becomes a dead letter.
    /// </summary>
    /// <inheritdoc cref="HandleAsync" path="/param|/exception"/>
    public Task HandleBatchesAsync<TKey, TValue>(
        ConsumerOptions consumer,
        Func<IReadOnlyList<Record<TKey, TValue>>, CancellationToken, Task> handler,
        HandlerOptions? options = null,
        IDeserializer<TKey>? keyDeserializer = null,
        IDeserializer<TValue>? valueDeserializer = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(handler);
        options ??= new HandlerOptions();
        options.Validate(consumer);
        options = options.ForBatches();
        consumer = consumer with { Filter = options.FilterWith(consumer) };
        var pair = new DeserializerPair<TKey, TValue>(keyDeserializer, valueDeserializer);
        var alone = new HandlerCall<TKey, TValue>(_calls, consumer.GroupId, options, pair, (record, token) => handler([record], token));
        var batches = new BatchCall<TKey, TValue>(_calls, consumer.GroupId, options, pair, handler);
        return new HandlerRun(this, consumer, options, alone, batches).RunAsync(cancellationToken);
    }

    /// <summary>
    /// Calls a handler for a group's dead letters of one topic that have not been replayed yet, then returns. The handler sees the topic,
    /// partition, offset and timestamp of the original record. A record that fails again goes back to the dead-letter topic for the next
    /// replay. Each dead letter is handled at least once.
    /// </summary>
    /// <param name="topic">The topic of the original records, not the dead-letter topic.</param>
    /// <param name="group">The group whose handler failed. Its members may keep running.</param>
    /// <param name="handler">As in <see cref="HandleAsync"/>.</param>
    /// <param name="options">The options of the group's handler, with the same dead-letter topic; null for the defaults.</param>
    /// <param name="keyDeserializer">Null for the default of <see cref="Serde"/>.</param>
    /// <param name="valueDeserializer">Null for the default of <see cref="Serde"/>.</param>
    /// <param name="cancellationToken">Stops it early. The next replay resumes there.</param>
    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    /// <exception cref="RecordsDeletedException">
    /// Records of the dead-letter topic were deleted after an earlier replay, or during this one. All others are replayed.
    /// </exception>
    /// <exception cref="LogBrokerException">The cluster is unavailable, or rejects a request. The call is safe to repeat.</exception>
    public Task<ReplayResult> ReplayDeadLettersAsync<TKey, TValue>(
        string topic,
        string group,
        Func<Record<TKey, TValue>, CancellationToken, Task> handler,
        HandlerOptions? options = null,
        IDeserializer<TKey>? keyDeserializer = null,
        IDeserializer<TValue>? valueDeserializer = null,
        CancellationToken cancellationToken = default)
    {
        (DeadLetterReplay replay, IHandlerCall call) = PrepareReplay(topic, group, handler, options, keyDeserializer, valueDeserializer);
        return replay.RunAsync(call, cancellationToken);
    }

    /// <summary>
    /// Runs <see cref="ReplayDeadLettersAsync"/> now, and again after each <see cref="RequestReplayAsync"/>, such as the console's. It has
    /// the same parameters and exceptions, and runs until it is cancelled.
    /// </summary>
    public Task ReplayDeadLettersOnRequestAsync<TKey, TValue>(
        string topic,
        string group,
        Func<Record<TKey, TValue>, CancellationToken, Task> handler,
        HandlerOptions? options = null,
        IDeserializer<TKey>? keyDeserializer = null,
        IDeserializer<TValue>? valueDeserializer = null,
        CancellationToken cancellationToken = default)
    {
        (DeadLetterReplay replay, IHandlerCall call) = PrepareReplay(topic, group, handler, options, keyDeserializer, valueDeserializer);
        return replay.RunOnRequestAsync(call, cancellationToken);
    }

    /// <summary>
    /// Makes the applications that run <see cref="ReplayDeadLettersOnRequestAsync"/> replay a group's dead letters. It completes when the
    /// request is stored. It needs Write on the dead-letter topic's name plus <c>.replays</c>, and Create until that topic exists.
    /// </summary>
    /// <param name="topic">The topic of the original records.</param>
    /// <param name="group">The group whose handler failed.</param>
    /// <param name="deadLetterTopic">The handler's <see cref="HandlerOptions.DeadLetterTopic"/>.</param>
    /// <param name="cancellationToken">Ends the wait; the request may still be stored.</param>
    public Task RequestReplayAsync(
        string topic, string group, string? deadLetterTopic = null, CancellationToken cancellationToken = default) =>
        new DeadLetterReplay(this, topic, group, new() { DeadLetterTopic = deadLetterTopic }).Requests.AddAsync(cancellationToken);

    /// <summary>
    /// Reads the dead letters that <see cref="ReplayDeadLettersAsync"/> would replay now, without changing anything.
    /// <see cref="DeadLetter.From"/> returns their origin and reason.
    /// </summary>
    /// <param name="topic">The topic of the original records.</param>
    /// <param name="group">The group whose handler failed.</param>
    /// <param name="deadLetterTopic">The handler's <see cref="HandlerOptions.DeadLetterTopic"/>.</param>
    /// <param name="cancellationToken">Ends the read.</param>
    public IAsyncEnumerable<ConsumedRecord> ReadDeadLettersAsync(
        string topic, string group, string? deadLetterTopic = null, CancellationToken cancellationToken = default) =>
        ReadDeadLettersAsync(topic, group, deadLetterTopic, includeGaps: false, cancellationToken);

    /// <summary>
    /// Like the other overload. With <paramref name="includeGaps"/> it also returns the dead letters that stand for deleted records, until
    /// a replay has skipped them; see <see cref="DeadLetter.DeletedUntil"/>.
    /// </summary>
    public IAsyncEnumerable<ConsumedRecord> ReadDeadLettersAsync(
        string topic, string group, string? deadLetterTopic, bool includeGaps, CancellationToken cancellationToken = default) =>
        new DeadLetterReplay(this, topic, group, new() { DeadLetterTopic = deadLetterTopic }).ReadAsync(includeGaps, cancellationToken);

    private (DeadLetterReplay Replay, IHandlerCall Call) PrepareReplay<TKey, TValue>(
        string topic, string group, Func<Record<TKey, TValue>, CancellationToken, Task> handler, HandlerOptions? options,
        IDeserializer<TKey>? keys, IDeserializer<TValue>? values)
    {
        ArgumentNullException.ThrowIfNull(handler);
        options ??= new HandlerOptions();
        var replay = new DeadLetterReplay(this, topic, group, options);
        return (replay, new HandlerCall<TKey, TValue>(_calls, replay.ReplayGroup, options, new(keys, values), handler));
    }
}
