using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>Nodes that are wanted for a partition, or that have it as the outcome of such a wish.</summary>
/// <param name="Nodes">The nodes, the preferred leader first.</param>
/// <param name="Change">The offset of the metadata record of the wish; <see cref="VoterLists.NoChange"/> for the forming.</param>
public sealed record VoterWish(IReadOnlyList<NodeId> Nodes, long Change);

/// <summary>What the metadata log says of the moves of one partition. Immutable.</summary>
/// <param name="Outcome">The last outcome; null while the partition is where it was formed.</param>
/// <param name="Open">The wishes with a greater change number than the outcome's, the newest last.</param>
public sealed record PartitionWishes(VoterWish? Outcome, IReadOnlyList<VoterWish> Open)
{
    /// <summary>Of a partition that never had a wish.</summary>
    public static PartitionWishes None { get; } = new(null, []);

    /// <summary>The nodes that it had before the last outcome; empty while there is none.</summary>
    public IReadOnlyList<NodeId> Before { get; init; } = [];

    /// <summary>When the last wish or outcome was committed, in milliseconds since 1970-01-01.</summary>
    public long ChangedMs { get; init; }
}
