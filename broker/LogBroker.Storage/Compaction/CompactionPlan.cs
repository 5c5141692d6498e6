using System.Collections.Immutable;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>How much of a log waits for compaction. Bytes of closed segments; the active segment does not count.</summary>
/// <param name="CleanBytes">Bytes of compacted segments.</param>
/// <param name="DirtyBytes">Bytes of segments that are eligible but not yet compacted.</param>
/// <param name="OldestMs">Append time of the oldest dirty record, milliseconds since 1970-01-01; -1 without one.</param>
/// <param name="IsDue">True when the topic's settings ask for a compaction now.</param>
public readonly record struct DirtyStats(long CleanBytes, long DirtyBytes, long OldestMs, bool IsDue)
{
    /// <summary>Part of the bytes that are dirty, from 0 to 1.</summary>
    public double Ratio => DirtyBytes == 0 ? 0 : (double)DirtyBytes / (CleanBytes + DirtyBytes);
}

/// <summary>
/// A compaction that was planned: its segments, which are held open, and the state of the log at that moment. The log's writer creates it.
/// Any thread may pass it to <see cref="LogCleaner.Run"/>, which releases the segments.
/// </summary>
public sealed class CompactionPlan
{
    internal CompactionPlan(
        PartitionLog log, TopicConfig config, ImmutableArray<Segment> segments, Offset firstDirty, long nowMs, KeptBatches kept)
    {
        Log = log;
        Config = config;
        Segments = segments;
        FirstDirty = firstDirty;
        NowMs = nowMs;
        Kept = kept;
    }

    /// <summary>The log.</summary>
    public PartitionLog Log { get; }

    /// <summary>The offset after the last record that may be compacted.</summary>
    public Offset End => Segments[^1].NextOffset;

    internal TopicConfig Config { get; }

    internal ImmutableArray<Segment> Segments { get; }

    internal Offset FirstDirty { get; }

    internal long NowMs { get; }

    /// <summary>For stamps. <see cref="NowMs"/> may lag, and a tombstone with its stamp would expire when it catches up.</summary>
    internal long LatestMs { get; init; }

    internal KeptBatches Kept { get; }

    /// <summary>Tombstones at or after this offset are kept, however old they are.</summary>
    internal Offset TombstonesStayFrom { get; init; } = new(long.MaxValue);

    /// <summary>
    /// The last committed offset of the log. A tombstone or marker there is kept, however old it is. Without it, a Kafka fetch would have
    /// to invent a record to bring its client to the log end.
    /// </summary>
    internal Offset LastOffset { get; init; } = Offset.None;

    /// <summary>Null for a log without transactions.</summary>
    internal ITransactionOutcomes? Transactions { get; init; }

    /// <summary>The expiry time for tombstones that are seen for the first time.</summary>
    internal long HorizonMs => Config.DeleteRetentionMs > long.MaxValue - LatestMs ? long.MaxValue : LatestMs + Config.DeleteRetentionMs;

    internal void Release()
    {
        foreach (Segment segment in Segments)
        {
            segment.Release();
        }
    }
}

/// <summary>A new file that will replace one or more neighbouring segments.</summary>
internal sealed record Replacement(ImmutableArray<Segment> Old, Segment New, string Path);

/// <summary>The temporary files from <see cref="LogCleaner.Run"/>, for <see cref="PartitionLog.FinishCompaction"/>.</summary>
public sealed class CompactionResult
{
    internal CompactionResult(CompactionPlan plan, Offset cleanedUpto, IReadOnlyList<Replacement> replacements)
    {
        Plan = plan;
        CleanedUpto = cleanedUpto;
        Replacements = replacements;
    }

    /// <summary>The log.</summary>
    public PartitionLog Log => Plan.Log;

    /// <summary>Before this offset, each key occurs once.</summary>
    public Offset CleanedUpto { get; }

    /// <summary>Bytes read by both passes: building the offset map, and rewriting.</summary>
    public long BytesRead { get; init; }

    /// <summary>Bytes of the segments that were examined.</summary>
    public long BytesBefore { get; init; }

    /// <summary>Bytes of the examined segments after compaction.</summary>
    public long BytesAfter { get; init; }

    /// <summary>Records in the examined segments before compaction.</summary>
    public long RecordsBefore { get; init; }

    /// <summary>Records in the examined segments after compaction.</summary>
    public long RecordsAfter { get; init; }

    /// <summary>
    /// The offset after the last record that replaced older ones of its key. If the disk filled up during the run,
    /// <see cref="CleanedUpto"/> is lower.
    /// </summary>
    public Offset SupersededUpto { get; init; } = Offset.Zero;

    /// <summary>The offset after the last expired tombstone that was removed; 0 if there was none.</summary>
    public Offset TombstonesDroppedUpTo { get; init; } = Offset.Zero;

    /// <summary>When the last remaining tombstone expires, in milliseconds since 1970-01-01; 0 without one.</summary>
    public long TombstonesExpireMs { get; init; }

    internal CompactionPlan Plan { get; }

    internal IReadOnlyList<Replacement> Replacements { get; }
}
