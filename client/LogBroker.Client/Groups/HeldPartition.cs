using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>A partition of one topic: another topic that has got the same name has other partitions.</summary>
/// <param name="Id">Name and number.</param>
/// <param name="TopicId">The topic's id, 32 lower-case hex digits; empty when the coordinator did not say it.</param>
internal readonly record struct PartitionKey(TopicPartition Id, string TopicId);

/// <summary>
/// One partition that a member holds, from its assignment until it is given up. Guarded by the lock of <see cref="Holdings"/>.
/// </summary>
internal sealed class HeldPartition(PartitionKey key)
{
    public PartitionKey Key => key;

    public TopicPartition Id => key.Id;

    /// <summary>What is being read; null while it is not: not prepared yet, paused, stalled, or given up.</summary>
    public PartitionCursor? Cursor { get; set; }

    /// <summary>True once the committed offset is known, and a place to begin.</summary>
    public bool IsPrepared { get; set; }

    /// <summary>True once it may be read: it was prepared, or a seek set the place.</summary>
    public bool IsBegun { get; set; }

    /// <summary>The next offset to hand out; -1 until it is known.</summary>
    public long Position { get; set; } = -1;

    /// <summary>Everything before this offset was handled; -1 until it is known.</summary>
    public long Proven { get; set; } = -1;

    /// <summary>The leader epoch of the record before it; -1 when it is not known.</summary>
    public int ProvenEpoch { get; set; } = -1;

    /// <summary>The records that a handler works on after later ones were requested; null without a handler.</summary>
    public PartitionWork? Work { get; set; }

    /// <summary>What may be committed: all that is proven, but nothing past a record that a handler has not finished.</summary>
    public PendingCommit Committable =>
        Work?.FirstPending is { } pending && pending < Proven ? new(this, pending, -1) : new(this, Proven, ProvenEpoch);

    /// <summary>What the group has stored; -1 for nothing.</summary>
    public long Committed { get; set; } = -1;

    /// <summary>That of the last cursor, for the next one; 0 after a seek.</summary>
    public int LastFetchedEpoch { get; set; }

    /// <summary>The end as the last answer said; -1 until there was one.</summary>
    public long HighWatermark { get; set; } = -1;

    public bool IsPaused { get; set; }

    /// <summary>True once the group takes it away: no more records are returned.</summary>
    public bool IsGivenUp { get; set; }

    /// <summary>True since the user was told that it goes.</summary>
    public bool IsTold { get; set; }

    /// <summary>True when others may have it already, so that nothing can be committed for it.</summary>
    public bool IsLost { get; set; }

    /// <summary>True when reading it failed. The next request reads on.</summary>
    public bool IsStalled { get; set; }

    /// <summary>True when it may be read, once its position is known.</summary>
    public bool IsReadable => !IsPaused && !IsGivenUp && !IsLost;
}

/// <summary>An offset that is being committed.</summary>
/// <param name="Held">The partition.</param>
/// <param name="Offset">The next offset to read.</param>
/// <param name="LeaderEpoch">Of the record before it; -1 when it is not known.</param>
internal readonly record struct PendingCommit(HeldPartition Held, long Offset, int LeaderEpoch);
