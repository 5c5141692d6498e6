using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>How a reader fetches ahead, and when it gives up.</summary>
public sealed record ReadOptions
{
    /// <summary>
    /// How many bytes are fetched ahead of the caller, over all partitions; at least one batch always is. Default 16 MiB; 64 KiB to 1 GiB.
    /// </summary>
    public int PrefetchBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>The most bytes that one broker may have in flight to this reader. Default 4 MiB; 1 KiB to 32 MiB.</summary>
    public int FetchMaxBytes { get; init; } = Limits.FetchBytesDefault;

    /// <summary>The most to ask of one partition at a time. Default 1 MiB; 1 KiB to 32 MiB.</summary>
    public int PartitionMaxBytes { get; init; } = Limits.FetchPartitionBytesDefault;

    /// <summary>The broker answers when this much is there. Default 1 byte: at once.</summary>
    public int FetchMinBytes { get; init; } = 1;

    /// <summary>The broker answers after this time even if there is nothing. Default 5 s, at most 60 s.</summary>
    public TimeSpan FetchMaxWait { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The largest size to which a compressed batch may inflate. It may also not grow more than 500 times, but is always allowed 4 MiB.
    /// Beyond that reading fails with <see cref="ErrorCode.RecordTooLarge"/>. Default 64 MiB.
    /// </summary>
    public int InflatedBytesMax { get; init; } = InflationBounds.BytesMax;

    /// <summary>
    /// How long a reader that was connected keeps trying when no broker can be reached or none leads its partitions. Then it fails. Default
    /// 2 minutes; <see cref="Timeout.InfiniteTimeSpan"/> never gives up.
    /// </summary>
    public TimeSpan UnreachableTimeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>
    /// True: reading fails with <see cref="ErrorCode.OffsetOutOfRange"/> when records were deleted before the reader got to them. False
    /// (the default): it continues at the new start, with a warning in the log and an event <see cref="ReadEventKind.Truncated"/>. A read
    /// that begins at a deleted offset always fails, and the error names the earliest offset.
    /// </summary>
    public bool FailOnTruncation { get; init; }

    /// <summary>
    /// True: a replica that does not lead may answer, one of the client's rack (<see cref="LogBrokerClientOptions.Rack"/>) if possible.
    /// Records come in the same order and none is missed, but later: <see cref="ReadEventKind.CaughtUp"/> then means caught up with that
    /// replica. While it cannot be reached, the leader answers. Default false: leaders only.
    /// </summary>
    public bool AllowFollowers { get; init; }

    /// <summary>Throws <see cref="ArgumentException"/> for the first option that is out of its range.</summary>
    internal void Validate()
    {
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
