namespace LogBroker.Client;

/// <summary>The kind of a <see cref="ReadEvent"/>.</summary>
public enum ReadEventKind
{
    /// <summary>A record: <see cref="ReadEvent.Record"/>.</summary>
    Record,

    /// <summary>Raised whenever the reader has returned all available records; <see cref="ReadEvent.Offset"/> is the next offset.</summary>
    CaughtUp,

    /// <summary>
    /// Records were deleted before the reader got to them: from <see cref="ReadEvent.PreviousOffset"/> up to, but not including,
    /// <see cref="ReadEvent.Offset"/>, where it continues.
    /// </summary>
    Truncated,

    /// <summary>
    /// Offsets from <see cref="ReadEvent.PreviousOffset"/> up to, but not including, <see cref="ReadEvent.Offset"/> hold no records
    /// for this reader: control records, compacted away, not matching <see cref="ReadOptions.Filter"/>, skipped by a restore, or deleted
    /// before the first record of a read whose start is not an offset.
    /// </summary>
    Gap,

    /// <summary>The partition was read to the end of the range; <see cref="ReadEvent.Offset"/> follows the last record.</summary>
    End,
}

/// <summary>A record, or another event of a partition that is read.</summary>
public readonly struct ReadEvent
{
    private ReadEvent(ReadEventKind kind, string topic, int partition, long offset, long previousOffset, in ConsumedRecord record)
    {
        Kind = kind;
        Topic = topic;
        Partition = partition;
        Offset = offset;
        PreviousOffset = previousOffset;
        Record = record;
    }

    /// <summary>The kind of event.</summary>
    public ReadEventKind Kind { get; }

    /// <summary>The topic.</summary>
    public string Topic { get; }

    /// <summary>The partition.</summary>
    public int Partition { get; }

    /// <summary>The record's offset, or the offset described in <see cref="ReadEventKind"/>.</summary>
    public long Offset { get; }

    /// <summary>The first missing offset of <see cref="ReadEventKind.Truncated"/> or <see cref="ReadEventKind.Gap"/>; else -1.</summary>
    public long PreviousOffset { get; }

    /// <summary>The record of a <see cref="ReadEventKind.Record"/> event.</summary>
    public ConsumedRecord Record { get; }

    internal static ReadEvent OfRecord(in ConsumedRecord record) =>
        new(ReadEventKind.Record, record.Topic, record.Partition, record.Offset, -1, record);

    internal static ReadEvent OfControl(ReadEventKind kind, string topic, int partition, long offset, long previousOffset = -1) =>
        new(kind, topic, partition, offset, previousOffset, default);
}
