using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Selects where a group starts reading a partition that has no committed offset.</summary>
public enum AutoOffsetReset
{
    /// <summary>At the log start.</summary>
    Earliest = 0,

    /// <summary>At the end: only what is written from now on.</summary>
    Latest = 1,

    /// <summary>Requests throw <see cref="ErrorCode.OffsetOutOfRange"/> until <see cref="Consumer.SeekAsync"/> sets a position.</summary>
    None = 2,
}

/// <summary>Selects when a consumer commits offsets.</summary>
public enum CommitMode
{
    /// <summary>
    /// Requesting the next record marks the previous one as processed. Processed records are committed in the background every
    /// <see cref="ConsumerOptions.CommitInterval"/>, when partitions are revoked, and on disposal.
    /// </summary>
    Auto = 0,

    /// <summary>Offsets are committed only by calls such as <see cref="Consumer.CommitAsync"/>.</summary>
    Manual = 1,

    /// <summary>
    /// The application calls <see cref="Consumer.MarkDone"/> for every record, from any thread and in any order. Offsets are committed as
    /// often as with <see cref="Auto"/>, but never past a record that is not done. A revoked partition waits up to 10 s for its records.
    /// </summary>
    WhenDone = 2,
}

/// <summary>The strategy that assigns a group's partitions to its members.</summary>
public enum Assignor
{
    /// <summary>The assignor that most members request; <see cref="Uniform"/> if none requests one, or on a tie.</summary>
    Default = 0,

    /// <summary>Evenly over all topics. A member keeps its partitions where possible.</summary>
    Uniform = 1,

    /// <summary>
    /// Co-partitions topics with the same partition count: a member gets the same partition numbers in each. It keeps them where possible;
    /// in a new group they are consecutive.
    /// </summary>
    Range = 2,
}

/// <summary>Called when partitions are assigned, revoked or lost. Calls are awaited one at a time on a consumer thread.</summary>
/// <param name="consumer">The consumer; for a typed consumer, its <see cref="Consumer{TKey, TValue}.Untyped"/>.</param>
/// <param name="partitions">The partitions, by topic and number.</param>
/// <param name="cancellationToken">Cancelled when the consumer is disposed of or the membership is lost.</param>
public delegate ValueTask RebalanceCallback(
    Consumer consumer, IReadOnlyList<TopicPartition> partitions, CancellationToken cancellationToken);

/// <summary>The subscription and group membership settings of a <see cref="Consumer"/>.</summary>
public sealed record ConsumerOptions
{
    /// <summary>The group: 1 to 1,024 bytes of UTF-8.</summary>
    public required string GroupId { get; init; }

    /// <summary>The topics. They need not exist yet. At least one, unless there is a <see cref="TopicRegex"/>.</summary>
    public IReadOnlyList<string> Topics { get; init; } = [];

    /// <summary>
    /// Also reads the topics whose whole name matches this regular expression, including those that are created later; null for none. The
    /// syntax is that of <see cref="System.Text.RegularExpressions.RegexOptions.NonBacktracking"/>: no back references, look-around or
    /// atomic groups. At most 256 bytes, and at most 256 characters and classes after counted repetitions are expanded:
    /// <c>(a{8}-){4}</c> has 36.
    /// </summary>
    public string? TopicRegex { get; init; }

    /// <summary>
    /// A query such as <c>header.type = refund</c>; null for none. The consumer gets only the records that match, and commits past the
    /// others. A group stores the filter of its first member, and refuses a member with another one, or with none, with
    /// <see cref="ErrorCode.InvalidSubscription"/>. <see cref="GroupsAdmin.SetFilterAsync"/> changes it.
    /// </summary>
    public string? Filter { get; init; }

    /// <summary>
    /// The static membership id (Kafka's group.instance.id); null for none, at most 1,024 bytes. The member's partitions are reserved until
    /// its session expires, so it gets them back immediately after a restart, even if it was killed.
    /// <para>
    /// It must be unique within the group. If two live members share an id, the one that started last wins, and requests of the other throw
    /// <see cref="ErrorCode.UnreleasedInstanceId"/>.
    /// </para>
    /// </summary>
    public string? GroupInstanceId { get; init; }

    /// <summary>The assignment strategy. Default: the one that most other members request, otherwise uniform.</summary>
    public Assignor Assignor { get; init; }

    /// <summary>
    /// How long the coordinator waits for a heartbeat before it removes the member. Default 45 s; at most 30 min, and at least the broker's
    /// <c>Groups:MinTimeout</c> (6 s by default).
    /// </summary>
    public TimeSpan SessionTimeout { get; init; } = TimeSpan.FromSeconds(45);

    /// <summary>
    /// How long the member may take to give up partitions: to finish the current record, run <see cref="OnRevoking"/> and commit. Default 5
    /// min, with the same bounds as <see cref="SessionTimeout"/>.
    /// </summary>
    public TimeSpan RebalanceTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// The maximum time between two requests for records. A member that exceeds it commits its processed records and leaves the group, and
    /// its next request throws <see cref="PollIntervalExceededException"/>. Default 5 min; 1 s to 1 day.
    /// </summary>
    public TimeSpan MaxPollInterval { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// How long the consumer retries while no broker responds, including on its first request, before it throws
    /// <see cref="ServerUnreachableException"/>. Default <see cref="Timeout.InfiniteTimeSpan"/>: it logs the outage and resumes when a
    /// broker responds. At most 30 days.
    /// </summary>
    public TimeSpan UnreachableTimeout { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>Where to start if there is no committed offset. Default <see cref="AutoOffsetReset.Earliest"/>.</summary>
    public AutoOffsetReset AutoOffsetReset { get; init; }

    /// <summary>When offsets are committed. Default <see cref="CommitMode.Auto"/>.</summary>
    public CommitMode CommitMode { get; init; }

    /// <summary>
    /// The interval of commits in the background. Default 5 s; 10 ms to 1 h. An exactly-once handler shortens it to at most 100 ms.
    /// </summary>
    public TimeSpan CommitInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The prefetch settings. <see cref="ReadOptions.UnreachableTimeout"/> applies per partition: while one cannot be read, the others
    /// continue. If this is not set, the consumer never gives up; a new <see cref="ReadOptions"/> has a timeout of 2 minutes.
    /// </summary>
    public ReadOptions Read { get; init; } = new() { UnreachableTimeout = Timeout.InfiniteTimeSpan };

    /// <summary>Called before newly assigned partitions are read. If it throws, the next request for records fails.</summary>
    public RebalanceCallback? OnAssigned { get; init; }

    /// <summary>
    /// Called when partitions are being revoked. No more of their records are returned, and their processed records can still be committed
    /// here. A record that the caller is still working on (it belongs to another partition, or took too long) does not count as processed.
    /// If the callback throws, the next request for records fails, but the partitions are still released.
    /// </summary>
    public RebalanceCallback? OnRevoking { get; init; }

    /// <summary>
    /// Called when the membership was lost because the session expired or the member was replaced. Other members may already own the
    /// partitions, so nothing can be committed for them. The consumer rejoins automatically.
    /// </summary>
    public RebalanceCallback? OnLost { get; init; }

    /// <summary>Checks all ranges.</summary>
    /// <exception cref="ArgumentException">An option is out of its range; the message names it, the value and the range.</exception>
    /// <exception cref="LogBrokerException">A topic name is not well-formed.</exception>
    public void Validate()
    {
        Check.Group(GroupId);
        ArgumentNullException.ThrowIfNull(Topics);
        foreach (string topic in Topics)
        {
            Check.Topic(topic);
        }

        if (Topics.Count == 0 && string.IsNullOrEmpty(TopicRegex))
        {
            throw new ArgumentException("Topics is empty and there is no TopicRegex; name at least one topic", nameof(Topics));
        }

        Check.Text(TopicRegex ?? string.Empty, 0, 256, nameof(TopicRegex));
        Check.Text(GroupInstanceId ?? string.Empty, 0, Protocol.Limits.GroupNameBytesMax, nameof(GroupInstanceId));
        Check.Range(SessionTimeout, TimeSpan.FromMilliseconds(1), TimeSpan.FromMinutes(30), nameof(SessionTimeout));
        Check.Range(RebalanceTimeout, TimeSpan.FromMilliseconds(1), TimeSpan.FromMinutes(30), nameof(RebalanceTimeout));
        Check.Range(MaxPollInterval, TimeSpan.FromSeconds(1), TimeSpan.FromDays(1), nameof(MaxPollInterval));
        if (UnreachableTimeout != Timeout.InfiniteTimeSpan)
        {
            Check.Range(UnreachableTimeout, TimeSpan.Zero, TimeSpan.FromDays(30), nameof(UnreachableTimeout));
        }

        Check.Range((int)AutoOffsetReset, 0, 2, nameof(AutoOffsetReset));
        Check.Range((int)CommitMode, 0, 2, nameof(CommitMode));
        Check.Range((int)Assignor, 0, 2, nameof(Assignor));
        Check.Range(CommitInterval, TimeSpan.FromMilliseconds(10), TimeSpan.FromHours(1), nameof(CommitInterval));
        ArgumentNullException.ThrowIfNull(Read);
        Read.Validate();
        if (Read.StartPositions is not null)
        {
            throw new ArgumentException("Read.StartPositions is set, but a group assigns the partitions; call SeekAsync in OnAssigned");
        }

        Check.Filter(GroupFilter);
    }

    /// <summary>The filter, here or in <see cref="Read"/>; "" for none.</summary>
    internal string GroupFilter => Check.OneFilter(Filter, Read.Filter, "Filter and Read.Filter");

    /// <summary>The assignor's name on the wire.</summary>
    internal string AssignorName => Assignor switch
    {
        Assignor.Uniform => "uniform",
        Assignor.Range => "range",
        _ => string.Empty,
    };
}
