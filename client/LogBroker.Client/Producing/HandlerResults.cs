namespace LogBroker.Client;

/// <summary>A result: a copy of a record that an exactly-once handler has produced, kept for a later transaction.</summary>
/// <param name="Topic">Its topic.</param>
/// <param name="Record">The record.</param>
/// <param name="Options">The options of the producer that the handler called.</param>
internal sealed record HandlerResult(string Topic, ProducerRecord Record, ProducerOptions Options)
{
    public ProducerRecord Record { get; set; } = Record;
}

/// <summary>
/// Collects the records that one attempt of an exactly-once handler writes. They reach the broker only if the attempt succeeds, so a
/// transaction never stays open while a handler runs. Thread-safe.
/// </summary>
internal sealed class HandlerResults
{
    private readonly Lock _lock = new();
    private readonly List<HandlerResult> _results = [];
    private bool _isClosed;

    /// <summary>Adds a record. It is validated now, so that an invalid one fails the handler's call, not the transaction.</summary>
    /// <exception cref="LogBrokerException">The record is too large, or its topic or partition does not exist.</exception>
    /// <exception cref="InvalidOperationException">The record has a condition, or the attempt has ended.</exception>
    public async ValueTask<ProduceReceipt> AddAsync(ProducerCore producer, string topic, ProducerRecord record, CancellationToken cancel)
    {
        RecordChecks.Check(record);
        if (record.IsConditional)
        {
            throw new InvalidOperationException(
                $"a record for {topic} has {nameof(record.ExpectedOffset)} or {nameof(record.ExpectedKeyVersion)}, but transactions take "
                + "no conditions; remove it, or switch ExactlyOnce off");
        }

        // Added before the first wait, so that records keep the order of the calls.
        var result = new HandlerResult(topic, record.Copy() with { TimestampMs = producer.TimestampMs(record) }, producer.Options);
        lock (_lock)
        {
            _results.Add(_isClosed ? throw LateWrite(topic) : result);
        }

        try
        {
            int partition = await producer.ChoosePartitionAsync(topic, result.Record, cancel).ConfigureAwait(false);
            if (record.Key is not null)
            {
                result.Record = result.Record with { Partition = partition };
            }

            DateTimeOffset time = RecordTime.Of(result.Record.TimestampMs!.Value);
            return new ProduceReceipt(topic, result.Record.Partition ?? -1, -1, time, -1, Durability.None, IsDuplicate: false);
        }
        catch
        {
            lock (_lock)
            {
                _results.RemoveAll(other => ReferenceEquals(other, result));
            }

            throw;
        }
    }

    /// <summary>Like <see cref="AddAsync"/>, and reports the receipt to a callback, if there is one.</summary>
    public async ValueTask EnqueueAsync(
        ProducerCore producer, string topic, ProducerRecord record, DeliveryCallback? onDelivered, object? state, CancellationToken cancel)
    {
        ProduceReceipt receipt = await AddAsync(producer, topic, record, cancel).ConfigureAwait(false);
        onDelivered?.Invoke(state, receipt, null);
    }

    /// <summary>Ends the attempt, and returns its records in the order of the calls.</summary>
    public HandlerResult[] Close()
    {
        lock (_lock)
        {
            _isClosed = true;
            return [.. _results];
        }
    }

    private static InvalidOperationException LateWrite(string topic) => new(
        $"a record for {topic} comes from a task that an exactly-once handler has left running, so it belongs to no transaction; "
        + "await the task in the handler, or let it write through another client");
}
