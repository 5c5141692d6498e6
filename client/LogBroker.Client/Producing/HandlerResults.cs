namespace LogBroker.Client;

/// <summary>A result: a copy of a record that an exactly-once handler has produced, kept for a later transaction.</summary>
/// <param name="Topic">Its topic.</param>
/// <param name="Record">The record.</param>
/// <param name="Options">The options of the producer that the handler called.</param>
internal sealed record HandlerResult(string Topic, ProducerRecord Record, ProducerOptions Options)
{
    public ProducerRecord Record { get; set; } = Record;

    public TableKey? Key => Record.Key is { } key ? new TableKey(Topic, key) : null;
}

/// <summary>
/// Collects the records that one attempt of an exactly-once handler writes. They reach the broker only if the attempt succeeds, so a
/// transaction never stays open while a handler runs. Thread-safe.
/// </summary>
internal sealed class HandlerResults(TableReads reads)
{
    private readonly Lock _lock = new();
    private readonly List<HandlerResult> _results = [];

    /// <summary>The last result of each key. Null until the call reads a table.</summary>
    private Dictionary<TableKey, HandlerResult>? _latest;
    private bool _isClosed;

    /// <summary>Set if the call has tried a write that could lose an update. That ends the handler, even if the call catches it.</summary>
    public InvalidOperationException? Refusal { get; private set; }

    private Dictionary<TableKey, HandlerResult> Latest => _latest ??= _results
        .Where(static result => result.Key is not null).GroupBy(static result => result.Key!.Value).ToDictionary(g => g.Key, g => g.Last());

    /// <summary>Adds a record. It is validated now, so that an invalid one fails the handler's call, not the transaction.</summary>
    /// <exception cref="LogBrokerException">The record is too large, or its topic or partition does not exist.</exception>
    /// <exception cref="InvalidOperationException">It has a condition or could lose an update, or the attempt has ended.</exception>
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
        Add(result);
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
                _latest = null;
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

    /// <summary>Notes a table read. Returns the uncommitted write that answers it, or null if the table does.</summary>
    public HandlerResult? Read(TableKey key)
    {
        lock (_lock)
        {
            return Latest.GetValueOrDefault(key) ?? reads.Read(key);
        }
    }

    /// <summary>As <see cref="Read"/>, for all keys with a prefix.</summary>
    public HandlerResult[] Scan(TableKey prefix)
    {
        lock (_lock)
        {
            return [.. Latest.Where(own => own.Key.StartsWith(prefix)).Select(own => own.Value).UnionBy(reads.Scan(prefix), r => r.Key)];
        }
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

    private void Add(HandlerResult result)
    {
        lock (_lock)
        {
            if (_isClosed)
            {
                throw LateWrite(result.Topic);
            }

            if (result.Key is { } key)
            {
                if (reads.CheckWrite(key) is { } refusal)
                {
                    throw Refusal = refusal;
                }

                _latest?[key] = result;
            }

            _results.Add(result);
        }
    }

    private static InvalidOperationException LateWrite(string topic) => new(
        $"a record for {topic} comes from a task that an exactly-once handler has left running, so it belongs to no transaction; "
        + "await the task in the handler, or let it write through another client");
}
