using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Gives three replicas to every partition that has one, when the metadata log gets its third voter (rule R43 in
/// docs/internals/replication.md). A smaller cluster could give them no more, and a topic does not record whether its user wanted one.
/// Pure.
/// </summary>
internal static class ClusterGrowth
{
    private const int Replicas = ReplicationFactors.Internal;

    /// <summary>
    /// Adds the growing partitions to a decision's targets, if those give the metadata log its third voter. That target comes last: until
    /// it is committed, every controller finds the growth due, and after that none repeats what an operator has cancelled.
    /// </summary>
    /// <param name="map">The cluster, with the nodes that are leaving.</param>
    /// <param name="wanted">The targets so far.</param>
    /// <param name="mayGrow">False for a partition that is to stay as it is.</param>
    public static List<WantedNodes> AddTo(ClusterMap map, List<WantedNodes> wanted, Func<PartitionInfo, bool> mayGrow)
    {
        if (wanted.Find(w => IsThirdVoter(map, w)) is not { } metadata)
        {
            return wanted;
        }

        // Until three nodes have registered, new topics still get one replica. The third registration makes the growth due again.
        List<WantedNodes> others = [.. wanted.Where(w => w != metadata)];
        bool hasThreeNodes = map.Nodes.Count(n => !n.IsLeaving && (n.Registered is not null || map.Members.Founders.Contains(n.Node))) >= 3;
        if (!hasThreeNodes && map.Find(metadata.Partition).Value.FinalNodes.All(n => map.Find(n) is { IsLeaving: false }))
        {
            return others;
        }

        Dictionary<TopicPartition, IReadOnlyList<NodeId>> targets = others.ToDictionary(w => w.Partition, w => w.Nodes);
        IReadOnlyList<NodeId>? OnlyReplicaOf(PartitionInfo partition) =>
            targets.GetValueOrDefault(partition.Name, partition.FinalNodes) is [_] nodes && mayGrow(partition) ? nodes : null;
        List<WantedNodes> grown = InternalReplicas.Fit(map, map.Topics.Topics.Where(t => !t.IsInternal), OnlyReplicaOf);
        return [.. others.ExceptBy(grown.Select(w => w.Partition), w => w.Partition), .. grown, metadata];
    }

    /// <summary>
    /// The node that had a partition's only replica before it grew, or began to grow, to three; none for any other partition. A cluster
    /// of two has three nodes while one is replaced, and its partitions return to one replica afterwards.
    /// </summary>
    public static NodeId OriginOf(PartitionInfo partition)
    {
        IReadOnlyList<NodeId> before = partition.Target is null ? partition.Assignments.Before : partition.Nodes;
        return before is [var only] && partition.FinalNodes.Count == Replicas && partition.FinalNodes.Contains(only) ? only : NodeId.None;
    }

    private static bool IsThirdVoter(ClusterMap map, WantedNodes target) => target.Nodes.Count >= Replicas
        && map.Find(target.Partition).Value is { IsMetadata: true, Nodes.Count: < Replicas, FinalNodes.Count: < Replicas };
}
