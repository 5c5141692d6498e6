using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Where a group begins to read a partition without a committed offset.</summary>
public enum AutoOffsetReset
{
    /// <summary>At the log start.</summary>
    Earliest = 0,

    /// <summary>At the end: only what is written from now on.</summary>
    Latest = 1,

    /// <summary>
    /// Nowhere: each request for records throws <see cref="ErrorCode.OffsetOutOfRange"/> until <see cref="Consumer.SeekAsync"/> sets the
    /// place.
    /// </summary>
    None = 2,
}

/// <summary>When the offsets of a consumer are committed.</summary>
public enum CommitMode
{
    /// <summary>
    /// Asking for the next record proves the previous one. What is proven is committed in the background every
    /// <see cref="ConsumerOptions.CommitInterval"/>, when partitions are taken away, and at the end.
    /// </summary>
    Auto = 0,

    /// <summary>
    /// Only by <see cref="Consumer.CommitAsync(CancellationToken)"/> and
    /// <see cref="Consumer.CommitProvenAsync(CancellationToken)"/>.
    /// </summary>
    Manual = 1,
}

/// <summary>How the partitions of a group are assigned to its members.</summary>
public enum Assignor
{
    /// <summary>What most of the members ask for; <see cref="Uniform"/> when none asks, or when votes are equal.</summary>
    Default = 0,

    /// <summary>Evenly over all topics. A member keeps its partitions where possible.</summary>
    Uniform = 1,

    /// <summary>
    /// Topics with the same number of partitions are assigned alike: a member gets the same partition numbers in each. It keeps them where
    /// possible; in a new group they are neighbours.
    /// </summary>
    Range = 2,
}

/// <summary>Called when partitions come and go: awaited, one call at a time, on a thread of the consumer.</summary>
/// <param name="consumer">The consumer; in a typed one this is its <see cref="Consumer{TKey, TValue}.Untyped"/>.</param>
/// <param name="partitions">The partitions, by topic and number.</param>
/// <param name="cancellationToken">Cancelled when the consumer is disposed of or the membership is lost.</param>
public delegate ValueTask RebalanceCallback(
    Consumer consumer, IReadOnlyList<TopicPartition> partitions, CancellationToken cancellationToken);

/// <summary>What a <see cref="Consumer"/> reads and how it is a member of its group.</summary>
public sealed record ConsumerOptions
{
    /// <summary>The group: 1 to 1,024 bytes of UTF-8.</summary>
    public required string GroupId { get; init; }

    /// <summary>The topics. They need not exist yet. At least one, unless there is a <see cref="TopicRegex"/>.</summary>
    public IReadOnlyList<string> Topics { get; init; } = [];

    /// <summary>
    /// Also reads the topics whose whole name matches this regular expression, including those that are created later; null for none. The
    /// syntax is that of <see cref="System.Text.RegularExpressions.RegexOptions.NonBacktracking"/>: no back references, look-around or
    /// atomic groups. At most 256 bytes, and at most 256 characters and classes when the counts in braces are written out:
    /// <c>(a{8}-){4}</c> has 36.
    /// </summary>
    public string? TopicRegex { get; init; }

    /// <summary>
    /// A name for the member that stays the same over restarts; null for none, at most 249 bytes. Its partitions are kept for it until its
    /// session ends, so it has them back at once when it is started again, also after it was killed.
    /// <para>
    /// It must be unique within the group. Of two live members with one name, the one that was started last has the place. The requests of
    /// the other throw <see cref="ErrorCode.UnreleasedInstanceId"/>.
    /// </para>
    /// </summary>
    public string? GroupInstanceId { get; init; }

    /// <summary>How partitions are assigned. Default: what most of the other members ask for, else uniform.</summary>
    public Assignor Assignor { get; init; }

    /// <summary>
    /// How long a member may be silent before its group takes it for dead. Default 45 s; at most 30 min, and at least what the broker
    /// allows: 6 s unless its <c>Groups:MinTimeout</c> says otherwise.
    /// </summary>
    public TimeSpan SessionTimeout { get; init; } = TimeSpan.FromSeconds(45);

    /// <summary>
    /// How long the member may take to give up partitions: to finish the current record, run <see cref="OnRevoking"/> and commit. Default 5
    /// min, with the same bounds as <see cref="SessionTimeout"/>.
    /// </summary>
    public TimeSpan RebalanceTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// The longest time between two requests for records. A member that takes longer commits what is proven and leaves the group, and its
    /// next request throws <see cref="PollIntervalExceededException"/>. Default 5 min; 1 s to 1 day.
    /// </summary>
    public TimeSpan MaxPollInterval { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// How long the consumer keeps trying when no broker answers, from the first request on. Then the request throws
    /// <see cref="ServerUnreachableException"/>. Default <see cref="Timeout.InfiniteTimeSpan"/>: it logs the outage and continues when a
    /// broker answers. Up to 30 days.
    /// </summary>
    public TimeSpan UnreachableTimeout { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>Where to begin without a committed offset. Default <see cref="AutoOffsetReset.Earliest"/>.</summary>
    public AutoOffsetReset AutoOffsetReset { get; init; }

    /// <summary>When offsets are committed. Default <see cref="CommitMode.Auto"/>.</summary>
    public CommitMode CommitMode { get; init; }

    /// <summary>How often what is proven is committed with <see cref="CommitMode.Auto"/>. Default 5 s; 10 ms to 1 h.</summary>
    public TimeSpan CommitInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How records are fetched ahead. <see cref="ReadOptions.UnreachableTimeout"/> counts for each partition: while one cannot be read, the
    /// others continue. By default it never gives up.
    /// </summary>
    public ReadOptions Read { get; init; } = new() { UnreachableTimeout = Timeout.InfiniteTimeSpan };

    /// <summary>Partitions were assigned and will be read next. An exception from it fails the next request for records.</summary>
    public RebalanceCallback? OnAssigned { get; init; }

    /// <summary>
    /// Partitions are being taken away. No more of their records are returned, and their proven ones may still be committed here. A record
    /// that the caller still works on is not proven: it is of another partition, or took too long. An exception from it fails the next
    /// request for records; the partitions are given up all the same.
    /// </summary>
    public RebalanceCallback? OnRevoking { get; init; }

    /// <summary>
    /// The membership was lost: its session ended, or it was replaced. Others may have the partitions already, so nothing can be committed
    /// for them. The consumer joins again by itself.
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
        Check.Range((int)CommitMode, 0, 1, nameof(CommitMode));
        Check.Range((int)Assignor, 0, 2, nameof(Assignor));
        Check.Range(CommitInterval, TimeSpan.FromMilliseconds(10), TimeSpan.FromHours(1), nameof(CommitInterval));
        ArgumentNullException.ThrowIfNull(Read);
        Read.Validate();
    }

    /// <summary>The assignor as the broker names it.</summary>
    internal string AssignorName => Assignor switch
    {
        Assignor.Uniform => "uniform",
        Assignor.Range => "range",
        _ => string.Empty,
    };
}
