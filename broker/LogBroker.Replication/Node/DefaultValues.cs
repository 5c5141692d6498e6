using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>A value for each of the cluster's defaults. A new instance has the built-in ones. Immutable.</summary>
public sealed record DefaultValues
{
    private const long WeekMs = 7 * TimeSpan.MillisecondsPerDay;

    /// <summary>The configuration of topics where they do not override it.</summary>
    public TopicConfig Topic { get; init; } = new();

    /// <summary>The partition count of a new topic.</summary>
    public int Partitions { get; init; } = 3;

    /// <summary>True if a new topic gets remote.storage.enable=true where it can have it.</summary>
    public bool ArchivesNewTopics { get; init; }

    /// <summary>How long committed offsets are kept after their group lost its last member; -1 for ever.</summary>
    public long OffsetsRetentionMs { get; init; } = -1;

    /// <summary>How long a transactional id without transactions is kept.</summary>
    public long TransactionalIdExpiryMs { get; init; } = WeekMs;

    /// <summary>How long a node may be unreachable before the controller replaces its replicas; -1 for ever.</summary>
    public long ReplaceAfterMs { get; init; } = 30 * TimeSpan.MillisecondsPerMinute;
}
