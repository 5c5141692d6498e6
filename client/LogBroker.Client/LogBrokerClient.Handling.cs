namespace LogBroker.Client;

/// <summary>Handlers of records.</summary>
public sealed partial class LogBrokerClient
{
    /// <summary>
    /// Joins a group and calls a handler for each record, until it is cancelled. Different keys are handled in parallel, the records of one
    /// key in order. A record whose handler throws is retried, and at last written to a dead-letter topic. An offset is committed only when
    /// all records before it are handled, or acknowledged as dead letters. So each record is handled at least once.
    /// </summary>
    /// <remarks>Slow handlers and long retries do not count against <see cref="ConsumerOptions.MaxPollInterval"/>.</remarks>
    /// <param name="consumer">The group and its topics.</param>
    /// <param name="handler">
    /// Handles a record, and throws when it cannot. Its token is cancelled after <see cref="HandlerOptions.AttemptTimeout"/> or
    /// <see cref="HandlerOptions.DrainTimeout"/>, and when the membership is lost.
    /// </param>
    /// <param name="options">Parallel work, retries and dead letters; null for the defaults.</param>
    /// <param name="keyDeserializer">Null for the default of <see cref="Serde"/>.</param>
    /// <param name="valueDeserializer">Null for the default of <see cref="Serde"/>.</param>
    /// <param name="cancellationToken">
    /// Ends it: begun work is finished and committed, the group is left, and <see cref="OperationCanceledException"/> is thrown.
    /// </param>
    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    /// <exception cref="NotSupportedException">A deserializer is missing and there is no default for its type.</exception>
    /// <exception cref="LogBrokerException">Reading failed for good, or the group refuses the member.</exception>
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
        keyDeserializer ??= Serde.Default<TKey>();
        valueDeserializer ??= Serde.Default<TValue>();
        var call = new HandlerCall<TKey, TValue>(_calls, consumer.GroupId, options, keyDeserializer, valueDeserializer, handler);
        return new HandlerRun(this, consumer, options, call).RunAsync(cancellationToken);
    }
}
