namespace LogBroker.Client;

/// <summary>A copy of a record that is read but not yet handled.</summary>
internal sealed class PendingRecord
{
    public PendingRecord(in ConsumedRecord record, HandlingOrder order)
    {
        Record = record.Copy();
        Node = new LinkedListNode<PendingRecord>(this);
        OrderingKey = order == HandlingOrder.None
            ? null : new OrderingKey(order == HandlingOrder.Key ? Record.Key.GetValueOrDefault() : default);
        Bytes = (Record.Key?.Length ?? 0) + (Record.Value?.Length ?? 0)
            + Record.Headers.Sum(static h => h.Key.Length + (h.Value?.Length ?? 0));
    }

    public ConsumedRecord Record { get; }

    /// <summary>In a replay, where the record came from; else null.</summary>
    public DeadLetter? Origin { get; init; }

    public long Offset => Record.Offset;

    public long Bytes { get; }

    /// <summary>The ordering key that it shares with the records it must follow; null if it is unordered.</summary>
    public OrderingKey? OrderingKey { get; }

    /// <summary>Its node in the list of the pending records of its partition.</summary>
    public LinkedListNode<PendingRecord> Node { get; }

    /// <summary>The next record with the same ordering key, which waits for this one.</summary>
    public PendingRecord? Next { get; set; }

    /// <summary>Guarded by the lock of <see cref="PartitionWork"/>.</summary>
    public CallStage Stage { get; set; }

    /// <summary>Its first call, if that may start before the earlier records of its key are finished; else null.</summary>
    public EarlyCall? EarlyCall { get; set; }
}

/// <summary>Decides whether the next record of a key may be called before this one is finished.</summary>
internal enum CallStage
{
    /// <summary>Not yet: its first call has not returned.</summary>
    First,

    /// <summary>Yes: its first call has returned.</summary>
    Returned,

    /// <summary>No: its attempt has failed, or its early call was discarded.</summary>
    Repeating,
}

/// <summary>Records of a partition with equal ordering keys are handled sequentially. Compared by content.</summary>
internal readonly record struct OrderingKey(ReadOnlyMemory<byte> Bytes)
{
    public bool Equals(OrderingKey other) => Bytes.Span.SequenceEqual(other.Bytes.Span);

    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.AddBytes(Bytes.Span);
        return hash.ToHashCode();
    }
}
