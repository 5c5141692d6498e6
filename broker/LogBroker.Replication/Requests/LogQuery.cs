using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>The kind of an offset lookup.</summary>
public enum LogQueryKind
{
    /// <summary>The log start, plus <see cref="LogQuery.Value"/> records, at most the high watermark.</summary>
    AfterStart,

    /// <summary>The high watermark, minus <see cref="LogQuery.Value"/> records, at least the log start.</summary>
    BeforeEnd,

    /// <summary>The first record with a timestamp of at least <see cref="LogQuery.Value"/> ms, or the high watermark.</summary>
    Timestamp,

    /// <summary><see cref="LogQuery.Value"/> itself, checked against the log start and the high watermark.</summary>
    Offset,

    /// <summary>The first record with the largest timestamp; <see cref="Protocol.Offset.None"/> when there is none.</summary>
    LargestTimestamp,

    /// <summary>The first offset on the leader's disk; earlier ones are in the archive, or deleted.</summary>
    LocalStart,

    /// <summary>The offset after the last one in the archive; <see cref="Protocol.Offset.None"/> if the topic has none.</summary>
    ArchivedEnd,
}

/// <summary>An offset lookup.</summary>
public readonly record struct LogQuery(LogQueryKind Kind, long Value)
{
    /// <summary>Also returns how long the record at that offset has been in the partition; costs a read.</summary>
    public bool WithAge { get; init; }

    /// <summary>True to treat the high watermark as the log end; false for the last stable offset.</summary>
    public bool ReadsUncommitted { get; init; }

    /// <summary>The epoch that the client expects, or <see cref="Epoch.None"/>.</summary>
    public Epoch LeaderEpoch { get; init; }
}

/// <summary>The result of an offset lookup.</summary>
/// <param name="Offset">The offset.</param>
/// <param name="TimestampMs">The timestamp of the record there when a time was asked for, else -1.</param>
/// <param name="LeaderEpoch">The epoch of the leader that responded.</param>
public readonly record struct FoundOffset(Offset Offset, long TimestampMs, Epoch LeaderEpoch)
{
    /// <summary>If requested, the milliseconds since the first record at or after the offset was appended; 0 if there is none.</summary>
    public long AgeMs { get; init; }

    /// <summary>With <see cref="AgeMs"/>: true if nothing but transaction markers and aborted records follows the offset.</summary>
    public bool OnlyMarkersFollow { get; init; }

    /// <summary>The epoch in which the record at the offset was written; at the log end, the last epoch.</summary>
    public Epoch RecordEpoch { get; init; }
}

/// <summary>Where an epoch ends.</summary>
/// <param name="Epoch">
/// The largest epoch in the log that is not above the requested one; the requested one itself if the log starts after it;
/// <see cref="Protocol.Epoch.None"/> when it is above all.
/// </param>
/// <param name="End">The offset after its last record, or <see cref="Offset.None"/>.</param>
public readonly record struct EpochEnd(Epoch Epoch, Offset End);
