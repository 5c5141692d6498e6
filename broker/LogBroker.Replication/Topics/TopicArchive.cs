using System.Collections.Immutable;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Replication;

/// <summary>What the metadata log says about a topic's objects. Immutable. Rules: docs/internals/archive.md.</summary>
public sealed record TopicArchive
{
    /// <summary>The <see cref="Generation"/> of a topic that is not archived.</summary>
    public const long NoGeneration = -1;

    /// <summary>A topic that never had objects.</summary>
    public static TopicArchive None { get; } = new();

    /// <summary>The offset of the metadata record that last switched the archive on. It is part of every key.</summary>
    public long Generation { get; init; } = NoGeneration;

    /// <summary>The partitions whose local start may have passed their start (A6).</summary>
    public ImmutableHashSet<int> Partitions { get; init; } = [];

    /// <summary>True if the topic is or was archived or compacted, so that the store may have objects of it.</summary>
    public bool MayHaveObjects { get; init; }

    /// <summary>Where a restored topic came from, or null. Never changed.</summary>
    public TopicRestored? Restored { get; init; }

    /// <summary>The other clusters whose objects begin the logs; none once the archive was switched off.</summary>
    public IReadOnlyList<TopicRestored.Types.Origin> Origins { get; init; } = [];

    /// <summary>The offsets that a partition was restored with; null if it was not.</summary>
    public TopicRestored.Types.Partition? RestoredPartition(int index) => Restored?.Partitions.ElementAtOrDefault(index);
}
