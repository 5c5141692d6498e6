namespace LogBroker.Client;

/// <summary>A key of a table. Compared by content.</summary>
internal readonly record struct TableKey(string Topic, OrderingKey Key)
{
    public TableKey(string topic, ReadOnlyMemory<byte> key)
        : this(topic, new OrderingKey(key))
    {
    }

    public bool StartsWith(TableKey prefix) => Topic == prefix.Topic && Key.Bytes.Span.StartsWith(prefix.Key.Bytes.Span);
}

/// <summary>
/// The table reads of one call of an exactly-once handler. The call may read and then write only the keys of its own records, because no
/// other call handles those at the same time, and their uncommitted writes are in this process. Guarded by the lock of
/// <see cref="HandlerResults"/>.
/// </summary>
/// <param name="records">The call's record, or its batch.</param>
/// <param name="earlier">The results of the partition's finished records.</param>
/// <param name="consumer">The handler's input.</param>
/// <param name="order">The handler's order.</param>
internal sealed class TableReads(PendingRecord[] records, UncommittedResults earlier, ConsumerOptions consumer, HandlingOrder order)
{
    private HashSet<TableKey>? _keys;
    private List<TableKey>? _prefixes;

    private HashSet<OrderingKey> OwnKeys =>
        field ??= [.. records.Where(static r => r.Record.Key is not null).Select(static r => new OrderingKey(r.Record.Key!.Value))];

    /// <summary>Notes a read. Returns an earlier call's uncommitted write of the key, if it is a key of this call; else null.</summary>
    public HandlerResult? Read(TableKey key)
    {
        (_keys ??= []).Add(key);
        return OwnKeys.Contains(key.Key) ? earlier.FindLatest(key) : null;
    }

    /// <summary>As <see cref="Read"/>, for all keys with a prefix.</summary>
    public IEnumerable<HandlerResult> Scan(TableKey prefix)
    {
        (_prefixes ??= []).Add(prefix);
        return OwnKeys.Select(key => new TableKey(prefix.Topic, key))
            .Where(key => key.StartsWith(prefix)).Select(earlier.FindLatest).OfType<HandlerResult>();
    }

    /// <summary>Returns the error for a write that could lose an update; else null.</summary>
    public InvalidOperationException? CheckWrite(TableKey key)
    {
        bool wasRead = _keys?.Contains(key) == true || _prefixes?.Exists(key.StartsWith) == true;
        if (!wasRead || WhyShared(key) is not { } why)
        {
            return null;
        }

        ConsumedRecord record = records[0].Record;
        return new InvalidOperationException(
            $"the exactly-once handler of offset {record.Offset} of {record.Topic}/{record.Partition} reads and then writes a key of table "
            + $"{key.Topic}, which could lose updates, because {why}; or switch ExactlyOnce off, and write with ExpectedKeyVersion");
    }

    /// <summary>Why another call may use the key at the same time, and the way out; null if none can.</summary>
    private string? WhyShared(TableKey key)
    {
        if (records[0].Origin is not null)
        {
            return "a replay runs beside the group's handler. Write the dead letters to their topic again";
        }

        if (order == HandlingOrder.None)
        {
            return "Order is None. Set it to Key";
        }

        if (consumer.Topics.Count > 1 || !string.IsNullOrEmpty(consumer.TopicRegex))
        {
            return "the handler reads several topics. Copy them into one";
        }

        return OwnKeys.Contains(key.Key) ? null : "it is not the key of the record. Copy the records into a topic with the table's keys";
    }
}
