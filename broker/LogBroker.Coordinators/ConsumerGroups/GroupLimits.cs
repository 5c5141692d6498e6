namespace LogBroker.Coordinators;

/// <summary>Limits for groups and their members. Immutable.</summary>
public sealed record GroupLimits
{
    /// <summary>Longest member id, in characters.</summary>
    public const int MemberIdCharsMax = 64;

    /// <summary>Longest regular expression, in bytes of UTF-8.</summary>
    public const int RegexBytesMax = 256;

    /// <summary>
    /// Maximum size of a regular expression, in characters and classes, with its repetition counts expanded. That size compiles in a few
    /// milliseconds. The worst case found, <c>(\w?…){10}</c> with 25 elements in the parentheses, takes half a second to match 200 names of
    /// 240 characters. An expression of size 900, <c>(\w{1,30}){1,30}b</c>, took 15 seconds.
    /// </summary>
    public const int RegexPartsMax = 256;

    /// <summary>Maximum number of members in a group.</summary>
    public int MembersMax { get; init; } = 5_000;

    /// <summary>Maximum number of topics that a member subscribes to by name.</summary>
    public int TopicsPerMemberMax { get; init; } = 10_000;

    /// <summary>Maximum number of distinct regular expressions in a group: each is matched against every topic.</summary>
    public int RegexesPerGroupMax { get; init; } = 100;

    /// <summary>Shortest session and rebalance timeout, in milliseconds.</summary>
    public int TimeoutMsMin { get; init; } = 6_000;

    /// <summary>Longest session and rebalance timeout, in milliseconds.</summary>
    public int TimeoutMsMax { get; init; } = 1_800_000;

    /// <summary>Default session timeout, in milliseconds.</summary>
    public int SessionTimeoutMsDefault { get; init; } = 45_000;

    /// <summary>Default rebalance timeout, in milliseconds.</summary>
    public int RebalanceTimeoutMsDefault { get; init; } = 300_000;

    /// <summary>
    /// Delay of an empty classic group's first rebalance, in milliseconds. It repeats if more members join meanwhile, so that members that
    /// start together share a generation.
    /// </summary>
    public int InitialDelayMs { get; init; } = 3_000;

    /// <summary>Maximum heartbeat interval, in milliseconds. A third of the session timeout is used if that is shorter.</summary>
    public int HeartbeatMsMax { get; init; } = 5_000;

    /// <summary>Heartbeat interval of a polling member that awaits partitions, in milliseconds, plus 1 ms per group member.</summary>
    public int HeartbeatMsWaiting { get; init; } = 500;

    /// <summary>
    /// Minimum time between two target assignment computations, in milliseconds, plus 0.25 ms per member. Many simultaneous joins cost only
    /// a few computations, and a member that joins an idle group does not wait.
    /// </summary>
    public int AssignmentIntervalMs { get; init; } = 25;

    /// <summary>
    /// If <see cref="GroupEvent.TimePassed"/> is later than this many milliseconds, the coordinator itself was stalled and processed no
    /// heartbeats, so all sessions restart, as after a failover.
    /// </summary>
    public int StallMs { get; init; } = 1_000;

    /// <summary>The default heartbeat interval for a session timeout, in milliseconds.</summary>
    public int HeartbeatMsFor(int sessionTimeoutMs) => Math.Min(HeartbeatMsMax, sessionTimeoutMs / 3);
}
