namespace LogBroker.Queues;

/// <summary>A node's limits for all queues. The internal ones are lowered only by tests. Immutable.</summary>
public sealed record QueueSettings
{
    /// <summary>Partitions of <c>__share_group_state</c> when it is created.</summary>
    public int Partitions { get; init; } = 12;

    /// <summary>Memory for the state of unfinished records. One partition of one queue may use a quarter.</summary>
    public long MemoryBytesMax { get; init; } = 256L * 1024 * 1024;

    internal int QueuesMax { get; init; } = 10_000;

    internal int SegmentBytes { get; init; } = 32 * 1024 * 1024;

    /// <summary>A page covers 2 to this power of offsets; at most 8. Stored state depends on it.</summary>
    internal int PageBits { get; init; } = 8;

    /// <summary>At this size of a state write, further changes wait for the next one.</summary>
    internal int WriteBytesTarget { get; init; } = 1024 * 1024;

    /// <summary>Records that one scan of the log returns.</summary>
    internal int ScanRecordsMax { get; init; } = 8_192;

    /// <summary>A key with this many blocked records is parked.</summary>
    internal int BlockedPerKeyMax { get; init; } = 1_000;

    internal int ParkedKeysMax { get; init; } = 64;

    /// <summary>With this many unwritten dead letters, a partition stops delivering.</summary>
    internal int DeadLetteringMax { get; init; } = 1_000;
}
