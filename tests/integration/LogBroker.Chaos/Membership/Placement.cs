using LogBroker.Protocol;

namespace LogBroker.Chaos;

/// <summary>The cluster's nodes and the replicas of all partitions, including internal ones, according to one node.</summary>
/// <param name="Nodes">In order of id.</param>
/// <param name="Partitions">The replica nodes of each partition, the preferred leader first.</param>
internal sealed record Placement(IReadOnlyList<int> Nodes, IReadOnlyDictionary<TopicPartition, IReadOnlyList<int>> Partitions)
{
    public const string MetadataTopic = "__cluster_metadata";

    /// <summary>The replica nodes of a partition of the test topic.</summary>
    public IReadOnlyList<int> Of(int partition) => Partitions[new TopicPartition(StormScenario.Topic, partition)];

    /// <summary>The partitions of which a node has a replica. The metadata log is left out: every node has it.</summary>
    public IEnumerable<TopicPartition> On(int node) =>
        Partitions.Where(p => p.Key.Topic != MetadataTopic && p.Value.Contains(node)).Select(p => p.Key);

    /// <summary>The partitions whose replica set differs from an earlier placement.</summary>
    public IEnumerable<TopicPartition> MovedSince(Placement before) =>
        before.Partitions.Where(p => !p.Value.Order().SequenceEqual(Partitions.GetValueOrDefault(p.Key, []).Order())).Select(p => p.Key);
}
