using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>A request to create a topic. Zero counts mean the broker's defaults.</summary>
public sealed record CreateTopicCommand(
    string Name,
    int Partitions,
    int ReplicationFactor,
    IReadOnlyDictionary<string, string> Config,
    string RequestId,
    bool ValidateOnly)
{
    /// <summary>The replicas of each partition, the preferred leader first; null leaves the choice to the controller.</summary>
    public IReadOnlyList<IReadOnlyList<NodeId>>? Replicas { get; init; }
}

/// <summary>A request to add partitions to a topic.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partitions">The new total partition count.</param>
/// <param name="ValidateOnly">Validates the request without applying it.</param>
public sealed record AddPartitionsCommand(string Topic, int Partitions, bool ValidateOnly)
{
    /// <summary>The replicas of each new partition, the preferred leader first; null leaves the choice to the controller.</summary>
    public IReadOnlyList<IReadOnlyList<NodeId>>? Replicas { get; init; }

    /// <summary>True refuses a compacted topic with records, unless it is a mirror. Otherwise that topic ceases to be a table.</summary>
    public bool ProtectsTables { get; init; }
}

/// <summary>A request to change a topic's configuration.</summary>
public sealed record AlterTopicCommand(
    string Name,
    IReadOnlyDictionary<string, string> Set,
    IReadOnlyCollection<string> Unset,
    bool ValidateOnly)
{
    /// <summary>The offsets that a forced promotion has skipped. They count only if the change ends the topic's mirroring.</summary>
    public IReadOnlyList<(int Partition, OffsetGap Gap)> Gaps { get; init; } = [];
}
