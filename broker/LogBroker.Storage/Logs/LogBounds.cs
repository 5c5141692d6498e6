using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// The bounds of a partition's log at one moment. Immutable: the log's writer publishes a new one for each change, and readers take the
/// latest without involving the writer. The constructor checks the order: <c>LogStart ≤ HighWatermark ≤ End</c> and <c>LogStart ≤
/// Flushed ≤ End</c>, positions likewise. The high watermark may be above the replica's own flushed offset, when a majority of others is
/// ahead.
/// </summary>
public sealed class LogBounds
{
    internal LogBounds(LogPosition start, Offset highWatermark, LogPosition durable, LogPosition appended, Offset tailBase, long tailBytes)
    {
        Invariant.RequireAtMost(start.Offset, highWatermark);
        Invariant.RequireAtMost(highWatermark, appended.Offset);
        Invariant.RequireAtMost(start.Offset, durable.Offset);
        Invariant.RequireAtMost(durable.Offset, appended.Offset);
        Invariant.RequireAtMost(start, appended);
        Invariant.RequireAtMost(durable, appended);
        Start = start;
        HighWatermark = highWatermark;
        Durable = durable;
        Appended = appended;
        TailBase = tailBase;
        TailBytes = tailBytes;
    }

    /// <summary>Log start: first offset kept, and the epoch of the record before it.</summary>
    public LogPosition Start { get; }

    /// <summary>Position after the last entry that is known to be durable.</summary>
    public LogPosition Durable { get; }

    /// <summary>Position after the last entry.</summary>
    public LogPosition Appended { get; }

    /// <summary>First offset kept.</summary>
    public Offset LogStart => Start.Offset;

    /// <summary>Offset after the last record that consumers may see.</summary>
    public Offset HighWatermark { get; }

    /// <summary>Offset after the last record that is known to be durable.</summary>
    public Offset Flushed => Durable.Offset;

    /// <summary>Offset after the last record.</summary>
    public Offset End => Appended.Offset;

    /// <summary>True while something appended waits for a sync.</summary>
    internal bool IsDirty => Durable < Appended;

    /// <summary>Base offset of the segment that is appended to; <see cref="Offset.None"/> without segments.</summary>
    internal Offset TailBase { get; }

    /// <summary>The appended bytes of that segment.</summary>
    internal long TailBytes { get; }

    internal LogBounds With(
        LogPosition? start = null,
        Offset? highWatermark = null,
        LogPosition? durable = null,
        LogPosition? appended = null,
        Offset? tailBase = null,
        long? tailBytes = null) => new(
            start ?? Start,
            highWatermark ?? HighWatermark,
            durable ?? Durable,
            appended ?? Appended,
            tailBase ?? TailBase,
            tailBytes ?? TailBytes);
}
