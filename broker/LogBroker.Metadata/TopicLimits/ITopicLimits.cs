using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>The limits for prefixes of topic names. Thread-safe.</summary>
public interface ITopicLimits
{
    /// <summary>The use of the prefixes that have a limit of bytes, as last measured.</summary>
    IReadOnlyList<PrefixUsage> Measured { get; }

    /// <summary>Measures the use of all prefixes now.</summary>
    Task<IReadOnlyList<PrefixUsage>> List(CancellationToken cancellation);

    /// <summary>Replaces the limits of a prefix; empty ones remove it. Only the controller does this. Safe to repeat.</summary>
    Task<BrokerError?> Change(PrefixLimits limits, bool validateOnly, CancellationToken cancellation);

    /// <summary>Returns the limit that a new topic with the default settings would break, by this node's metadata; else null.</summary>
    BrokerError? CheckNewTopic(string name);
}

/// <summary>What the topics with a prefix use.</summary>
/// <param name="Limits">The prefix and its limits.</param>
/// <param name="Topics">Its topics.</param>
/// <param name="Bytes">The sum of their leaders' logs.</param>
public sealed record PrefixUsage(PrefixLimits Limits, IReadOnlyList<TopicInfo> Topics, long Bytes)
{
    /// <summary>Health warns from this share of the limit on, as does the shipped alert.</summary>
    private const double WarningRatio = 0.8;

    /// <summary>The partitions of all its topics.</summary>
    public int Partitions => Topics.Sum(topic => topic.PartitionCount);

    /// <summary>True while producers are refused.</summary>
    public bool IsFull => Bytes > Limits.BytesMax;

    /// <summary>True if it is full, or nearly so.</summary>
    public bool NeedsAttention => Bytes > Limits.BytesMax * WarningRatio;
}
