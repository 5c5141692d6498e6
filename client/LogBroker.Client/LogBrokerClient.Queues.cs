namespace LogBroker.Client;

/// <summary>Runs record handlers on work queues.</summary>
public sealed partial class LogBrokerClient
{
    /// <summary>Creates, describes and changes work queues, and cancels and redrives their jobs.</summary>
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
    /// The settings of an existing one win, with a warning in the log; only another filter and an unset dead-letter topic are errors.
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
    /// <exception cref="LogBrokerException">
    /// The queue was deleted, its dead-letter topic is unset, or a permission is missing. Outages are waited out.
    /// </exception>
    public Task HandleQueueAsync<TKey, TValue>(
        string topic, string queue, Func<Record<TKey, TValue>, CancellationToken, Task> handler, HandlerOptions? options = null,
        IDeserializer<TKey>? keyDeserializer = null, IDeserializer<TValue>? valueDeserializer = null,
        CancellationToken cancellationToken = default)
    {
        Check.Topic(topic);
        WorkerQueue[] queues = [new(queue) { Topic = topic }];
        return HandleQueueAsync(queues, handler, options, keyDeserializer, valueDeserializer, cancellationToken);
    }

    /// <summary>
    /// Like the overload with a topic, for all topics of a queue that exists. It changes no setting of the queue.
    /// </summary>
    public Task HandleQueueAsync<TKey, TValue>(
        string queue, Func<Record<TKey, TValue>, CancellationToken, Task> handler, HandlerOptions? options = null,
        IDeserializer<TKey>? keyDeserializer = null, IDeserializer<TValue>? valueDeserializer = null,
        CancellationToken cancellationToken = default) =>
        HandleQueueAsync([new WorkerQueue(queue)], handler, options, keyDeserializer, valueDeserializer, cancellationToken);

    /// <summary>
    /// Like the other overloads, for queues in order of priority. They share the <see cref="HandlerOptions.Concurrency"/>: a free call
    /// takes the job of the earliest queue, among the jobs that the worker has received. No running call is interrupted. While earlier
    /// queues keep all calls busy, the later ones get none, and their jobs go back to other workers without losing an attempt.
    /// </summary>
    /// <example><code>
    /// await client.HandleQueueAsync&lt;string, string&gt;([new("urgent"), new("bulk")], SendAsync, cancellationToken: stop);
    /// </code></example>
    public Task HandleQueueAsync<TKey, TValue>(
        IReadOnlyList<WorkerQueue> queues, Func<Record<TKey, TValue>, CancellationToken, Task> handler, HandlerOptions? options = null,
        IDeserializer<TKey>? keyDeserializer = null, IDeserializer<TValue>? valueDeserializer = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(handler);
        options ??= new HandlerOptions();
        options.ValidateForQueues(queues);
        DeserializerPair<TKey, TValue> deserializers = new(keyDeserializer, valueDeserializer);
        List<QueueHandler> handlers = [];
        foreach (WorkerQueue queue in queues)
        {
            var subscription = new QueueSubscription(this, queue.Topic, queue.Name, queue.OptionsFrom(options));
            var call = new HandlerCall<TKey, TValue>(_calls, queue.Name, options, deserializers, handler) { Queue = queue.Name };
            handlers.Add(new QueueHandler(subscription, call));
        }

        return new WorkerRun(this, handlers, options).RunAsync(cancellationToken);
    }
}
