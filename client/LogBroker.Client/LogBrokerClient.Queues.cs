namespace LogBroker.Client;

/// <summary>Runs record handlers on work queues.</summary>
public sealed partial class LogBrokerClient
{
    /// <summary>Creates, describes, changes and redrives work queues.</summary>
    public QueuesAdmin Queues => field ??= new QueuesAdmin(this);

    /// <summary>
    /// Calls a handler for the records that a queue delivers from one topic, until it is cancelled. Any number of workers share the
    /// records. Returning accepts a record, once the records that the call has enqueued are written. Throwing releases it, so that the
    /// broker retries it after a backoff and dead-letters it after the last attempt. Locks are renewed until then. Delivery is at least
    /// once.
    /// </summary>
    /// <param name="topic">The topic. The worker waits for it if it is missing, and adds it to a queue that does not read it yet.</param>
    /// <param name="queue">
    /// The queue. A missing one is created with the filter, order, attempts, backoff and dead-letter topic of <paramref name="options"/>.
    /// The settings of an existing one win, with a warning in the log; only another filter is an error.
    /// </param>
    /// <param name="handler">
    /// Handles a record, and throws when it cannot; <see cref="RetryLaterException"/> names the delay. Its token is cancelled after
    /// <see cref="HandlerOptions.AttemptTimeout"/> or <see cref="HandlerOptions.DrainTimeout"/>, and before a lock that could not be
    /// renewed ends. The token is valid only during the call.
    /// </param>
    /// <param name="options">Concurrency, retries and dead letters; null for the defaults.</param>
    /// <param name="keyDeserializer">Null for the default of <see cref="Serde"/>.</param>
    /// <param name="valueDeserializer">Null for the default of <see cref="Serde"/>.</param>
    /// <param name="cancellationToken">
    /// Stops the worker: it gives back unstarted records, finishes and settles the running calls, and throws
    /// <see cref="OperationCanceledException"/>.
    /// </param>
    /// <exception cref="ArgumentException">An option is out of its range, or <see cref="HandlerOptions.ExactlyOnce"/> is set.</exception>
    /// <exception cref="NotSupportedException">A deserializer is missing and there is no default for its type.</exception>
    /// <exception cref="LogBrokerException">The queue was deleted, or a permission is missing. Outages are waited out.</exception>
    public Task HandleQueueAsync<TKey, TValue>(
        string topic, string queue, Func<Record<TKey, TValue>, CancellationToken, Task> handler, HandlerOptions? options = null,
        IDeserializer<TKey>? keyDeserializer = null, IDeserializer<TValue>? valueDeserializer = null,
        CancellationToken cancellationToken = default)
    {
        Check.Topic(topic);
        return CreateWorker(topic, queue, handler, options, keyDeserializer, valueDeserializer).RunAsync(cancellationToken);
    }

    /// <summary>
    /// Like the other overload, for all topics of a queue that exists. It changes no setting of the queue.
    /// </summary>
    public Task HandleQueueAsync<TKey, TValue>(
        string queue, Func<Record<TKey, TValue>, CancellationToken, Task> handler, HandlerOptions? options = null,
        IDeserializer<TKey>? keyDeserializer = null, IDeserializer<TValue>? valueDeserializer = null,
        CancellationToken cancellationToken = default) =>
        CreateWorker(null, queue, handler, options, keyDeserializer, valueDeserializer).RunAsync(cancellationToken);

    private WorkerRun CreateWorker<TKey, TValue>(
        string? topic, string queue, Func<Record<TKey, TValue>, CancellationToken, Task> handler, HandlerOptions? options,
        IDeserializer<TKey>? keys, IDeserializer<TValue>? values)
    {
        ArgumentNullException.ThrowIfNull(handler);
        options ??= new HandlerOptions();
        options.ValidateForQueue(topic, queue);
        var call = new HandlerCall<TKey, TValue>(_calls, queue, options, new(keys, values), handler);
        return new WorkerRun(this, new QueueSubscription(this, topic, queue, options), options, call);
    }
}
