namespace LogBroker.Coordinators;

/// <summary>Limits and offset retention for consumer groups. Immutable.</summary>
public sealed record GroupSettings
{
    /// <summary>Partitions of <c>__consumer_offsets</c> when it is created.</summary>
    public int OffsetsPartitions { get; init; } = 50;

    /// <summary>
    /// Segment size of <c>__consumer_offsets</c> at creation, in bytes, which also limits one group change. Null uses the topic default,
    /// capped at 100 MiB.
    /// </summary>
    public int? OffsetsSegmentBytes { get; init; }

    /// <summary>Interval between checks for expired offsets, in milliseconds.</summary>
    public long OffsetsCheckMs { get; init; } = 10L * 60 * 1000;

    /// <summary>Maximum number of members in a group.</summary>
    public int MembersMax { get; init; } = 5_000;

    /// <summary>Maximum bytes of changes queued at a coordinator. Further requests get <see cref="Protocol.ErrorCode.Busy"/>.</summary>
    public long WaitingBytesMax { get; init; } = 64L * 1024 * 1024;

    /// <summary>Shortest session and rebalance timeout that a member may request, in milliseconds.</summary>
    public int TimeoutMsMin { get; init; } = 6_000;

    /// <summary>Longest session and rebalance timeout that a member may request, in milliseconds.</summary>
    public int TimeoutMsMax { get; init; } = 1_800_000;

    /// <summary>Default session timeout, in milliseconds; within the minimum and maximum above.</summary>
    public int SessionTimeoutMsDefault { get; init; } = 45_000;

    /// <summary>Default rebalance timeout, in milliseconds; within the minimum and maximum above.</summary>
    public int RebalanceTimeoutMsDefault { get; init; } = 300_000;

    /// <summary>How long the first member of an empty classic group waits for others, in milliseconds.</summary>
    public int InitialRebalanceDelayMs { get; init; } = 3_000;

    /// <summary>
    /// False until clients can connect to the node, which may take longer than a session timeout. No session starts before that, because no
    /// heartbeat could arrive. Thread-safe.
    /// </summary>
    public Func<bool> IsReachable { get; init; } = static () => true;

    /// <summary>How long a commit waits for a majority, in milliseconds.</summary>
    public int CommitMsMax { get; init; } = 5_000;
}
