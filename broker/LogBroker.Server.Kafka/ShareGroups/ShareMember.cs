using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>A member of a share group as of its last heartbeat. Immutable.</summary>
internal sealed record ShareMember(string Id, string ClientId, string Host, string? Rack, string[] Topics)
{
    /// <summary>Rises when its assignment changes.</summary>
    public int Epoch { get; init; }

    /// <summary>The epoch that it still sends if it has missed a response.</summary>
    public int PreviousEpoch { get; init; }

    /// <summary>Those of its topics that exist.</summary>
    public SharedTopic[] Assignment { get; init; } = [];

    /// <summary>When its session ends, as a timestamp of the <see cref="TimeProvider"/>.</summary>
    public long ExpiresAt { get; init; }
}

/// <summary>A topic in a member's assignment, which always has all of its partitions.</summary>
internal readonly record struct SharedTopic(string Name, TopicId Id, int PartitionCount)
{
    /// <summary>Lists the partitions.</summary>
    public int[] ListPartitions() => [.. Enumerable.Range(0, PartitionCount)];
}

/// <summary>The live members of a share group, in order of id.</summary>
internal sealed record ShareGroupState(int Epoch, ShareMember[] Members)
{
    /// <summary>The state as Kafka's tools show it.</summary>
    public string Name => Members.Length == 0 ? "Empty" : "Stable";
}
