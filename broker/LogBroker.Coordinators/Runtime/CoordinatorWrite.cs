using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>A record to write. A null value is a tombstone.</summary>
public readonly record struct RecordToWrite(byte[] Key, byte[]? Value)
{
    /// <summary>Upper bound on a record's overhead in a batch: its lengths, deltas and count are varints.</summary>
    private const int OverheadBytes = 32;

    public long Bytes => OverheadBytes + Key.Length + (Value?.Length ?? 0);
}

/// <summary>Records of one group or transactional id that commit atomically, in one batch. Used only from the partition's loop.</summary>
public sealed class CoordinatorWrite(CoordinatedEntity entity, IReadOnlyList<RecordToWrite> records)
{
    internal CoordinatedEntity Entity => entity;

    internal IReadOnlyList<RecordToWrite> Records => records;

    internal long Bytes { get; } = records.Sum(r => r.Bytes);

    /// <summary>Updates the in-memory state once the records are committed.</summary>
    internal Action? Apply { get; init; }

    /// <summary>Completion callback: receives null, or why the commit is not confirmed. Called at most once.</summary>
    public Action<BrokerError?>? Callback { get; set; }

    /// <summary>Sends messages to clients once the records are committed.</summary>
    internal List<Action> Notifications { get; } = [];

    /// <summary>When the request fails with OutcomeUnknown, in milliseconds of monotonic time.</summary>
    internal long DeadlineMs { get; init; } = long.MaxValue;

    internal void Complete(BrokerError? error)
    {
        Action<BrokerError?>? response = Callback;
        Callback = null;
        response?.Invoke(error);
    }
}
