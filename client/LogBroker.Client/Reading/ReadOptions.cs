using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>The prefetch and timeout settings of a reader.</summary>
public sealed record ReadOptions
{
    /// <summary>
    /// The prefetch limit over all partitions, including the decompressed batches that a handler keeps. At least one batch is always
    /// fetched. Default 16 MiB; 64 KiB to 1 GiB.
    /// </summary>
    public int PrefetchBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>The most bytes that one broker may have in flight to this reader. Default 4 MiB; 1 KiB to 32 MiB.</summary>
    public int FetchMaxBytes { get; init; } = Limits.FetchBytesDefault;

    /// <summary>The maximum bytes per partition in one fetch. Default 1 MiB; 1 KiB to 32 MiB.</summary>
    public int PartitionMaxBytes { get; init; } = Limits.FetchPartitionBytesDefault;

    /// <summary>The broker responds as soon as this many bytes are available. Default 1.</summary>
    public int FetchMinBytes { get; init; } = 1;

    /// <summary>The broker responds after this time even if there are no records. Default 5 s, at most 60 s.</summary>
    public TimeSpan FetchMaxWait { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The maximum decompressed size of a batch. A batch may also expand at most 500 times, although 4 MiB is always allowed. Beyond these
    /// limits, reading fails with <see cref="ErrorCode.RecordTooLarge"/>. Default 64 MiB.
    /// </summary>
    public int InflatedBytesMax { get; init; } = InflationBounds.BytesMax;

    /// <summary>
    /// How long a reader that was connected keeps trying when no broker can be reached or none leads its partitions. Then it fails. Default
    /// 2 minutes; <see cref="Timeout.InfiniteTimeSpan"/> never gives up.
    /// </summary>
    public TimeSpan UnreachableTimeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>
    /// True skips records that were deleted before the reader got to them, with a warning in the log. False (the default): a read or a
    /// consumer throws <see cref="RecordsDeletedException"/>, and a handler writes a dead letter. <c>ReadEventsAsync</c> returns
    /// <see cref="ReadEventKind.Truncated"/> either way, but needs true to begin at a deleted offset.
    /// </summary>
    public bool AllowGaps { get; init; }

    /// <summary>
    /// True: every reader stops at deleted records with <see cref="ErrorCode.OffsetOutOfRange"/>, and a group stays there until a seek or
    /// a reset. It overrides <see cref="AllowGaps"/>. Default false; a consumer with <c>AutoOffsetReset.None</c> always uses true.
    /// </summary>
    public bool FailOnTruncation { get; init; }

    /// <summary>
    /// Allows fetching from followers, preferably in the client's <see cref="LogBrokerClientOptions.Rack"/>. Records arrive in the same
    /// order and none is missed, but they arrive later: <see cref="ReadEventKind.CaughtUp"/> then means caught up with that replica. While
    /// it is unreachable, the reader uses the leader. Default false: leaders only.
    /// </summary>
    public bool AllowFollowers { get; init; }

    /// <summary>Whether records of open and aborted transactions are read. Default: only committed records.</summary>
    public ReadIsolation Isolation { get; init; }

    /// <summary>
    /// A query such as <c>header.type = refund and value.total &gt; 100</c>. The broker sends only the records that match it, at their
    /// offsets. Default null: all.
    /// </summary>
    public string? Filter { get; init; }

    /// <summary>
    /// False (the default): each fetch gets new memory, so untyped records stay valid. True is faster, but their bytes are valid only until
    /// the next record is requested; see <see cref="ConsumedRecord"/>. It has no effect on typed records, batches and handlers, or with
    /// <see cref="CommitMode.WhenDone"/>.
    /// </summary>
    public bool ReuseBuffers { get; init; }

    /// <summary>
    /// Where single partitions start, for a reader that keeps its offsets itself. The others start at the read's own position. Default
    /// null. A group's member calls <see cref="Consumer.SeekAsync"/> in <see cref="ConsumerOptions.OnAssigned"/> instead.
    /// </summary>
    public IReadOnlyDictionary<TopicPartition, Position>? StartPositions { get; init; }

    /// <summary>
    /// True fetches by unary calls, for a read that is expected to end after its first response. Opening and cancelling a stream would cost
    /// more than the records.
    /// </summary>
    internal bool IsShort { get; init; }

    internal bool HasFilter => !string.IsNullOrWhiteSpace(Filter);

    /// <summary>Throws <see cref="ArgumentException"/> for the first option that is out of its range.</summary>
    internal void Validate()
    {
        Check.Filter(Filter);
        Check.Range((int)Isolation, (int)ReadIsolation.Committed, (int)ReadIsolation.Uncommitted, nameof(Isolation));
        Check.Range(PrefetchBytes, 64 * 1024, 1024 * 1024 * 1024, nameof(PrefetchBytes));
        Check.Range(FetchMaxBytes, 1024, Limits.FetchBytesMax, nameof(FetchMaxBytes));
        Check.Range(PartitionMaxBytes, 1024, Limits.FetchBytesMax, nameof(PartitionMaxBytes));
        Check.Range(FetchMinBytes, 1, Limits.FetchBytesMax, nameof(FetchMinBytes));
        Check.Range(FetchMaxWait, TimeSpan.Zero, TimeSpan.FromMilliseconds(Limits.FetchWaitMsMax), nameof(FetchMaxWait));
        Check.Range(InflatedBytesMax, 1024, 1024 * 1024 * 1024, nameof(InflatedBytesMax));
        if (UnreachableTimeout != Timeout.InfiniteTimeSpan)
        {
            Check.Range(UnreachableTimeout, TimeSpan.Zero, TimeSpan.FromDays(30), nameof(UnreachableTimeout));
        }
    }
}

/// <summary>Which records of transactions a reader gets. The numbers are those on the wire.</summary>
public enum ReadIsolation
{
    /// <summary>Only committed ones. A partition ends before its oldest open transaction, until that has ended.</summary>
    Committed = 0,

    /// <summary>All, as soon as they are replicated, including those that are aborted.</summary>
    Uncommitted = 1,
}
