using LogBroker.Protocol;

namespace LogBroker.Chaos;

/// <summary>The nodes of a cluster and of all its partitions, internal ones too, as one node says.</summary>
/// <param name="Nodes">In order of id.</param>
/// <param name="Partitions">The nodes of each, the preferred leader first.</param>
internal sealed record Placement(IReadOnlyList<int> Nodes, IReadOnlyDictionary<TopicPartition, IReadOnlyList<int>> Partitions)
{
    public const string MetadataTopic = "__cluster_metadata";

    /// <summary>The nodes of a partition of the load.</summary>
    public IReadOnlyList<int> Of(int partition) => Partitions[new TopicPartition(StormScene.Topic, partition)];

    /// <summary>The partitions of which a node has a replica. The metadata log is left out: every node has it.</summary>
    public IEnumerable<TopicPartition> On(int node) =>
        Partitions.Where(p => p.Key.Topic != MetadataTopic && p.Value.Contains(node)).Select(p => p.Key);

    /// <summary>The partitions that have other nodes than in an earlier placement.</summary>
    public IEnumerable<TopicPartition> MovedSince(Placement before) =>
        before.Partitions.Where(p => !p.Value.Order().SequenceEqual(Partitions.GetValueOrDefault(p.Key, []).Order())).Select(p => p.Key);
}
