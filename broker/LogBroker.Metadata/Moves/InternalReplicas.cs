using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Adapts internal partitions to the remaining nodes. The metadata log gets the largest odd number of voters up to its limit (rule R43 in
/// docs/internals/replication.md). Other internal partitions grow the same way up to their default replication factor, and shrink only if
/// there are too few nodes. Replicas stay in place where possible. New ones prefer reachable nodes, then other racks. Pure.
/// </summary>
internal static class InternalReplicas
{
    /// <summary>Computes the target assignments of the internal partitions that need to change.</summary>
    /// <param name="map">The cluster, with the nodes that are leaving.</param>
    /// <param name="nodesOf">A partition's assignment before adjustment; null skips the partition.</param>
    public static List<WantedNodes> Fit(ClusterMap map, Func<PartitionInfo, IReadOnlyList<NodeId>?> nodesOf) =>
        Fit(map, map.Topics.Topics.Where(t => t.IsInternal), nodesOf);

    /// <summary>Adapts the partitions of any topics as if they were internal.</summary>
    public static List<WantedNodes> Fit(ClusterMap map, IEnumerable<TopicInfo> topics, Func<PartitionInfo, IReadOnlyList<NodeId>?> nodesOf)
    {
        var wanted = new List<WantedNodes>();
        foreach (TopicInfo topic in topics)
        {
            Dictionary<NodeId, int> replicaCounts =
                PartitionInfo.AllOf(topic).SelectMany(p => nodesOf(p) ?? p.FinalNodes).CountBy(n => n).ToDictionary();
            foreach (PartitionInfo partition in PartitionInfo.AllOf(topic))
            {
                if (nodesOf(partition) is not { } nodes)
                {
                    continue;
                }

                var fit = Fit(map, partition, nodes, replicaCounts);
                if (!fit.SequenceEqual(partition.FinalNodes))
                {
                    wanted.Add(new WantedNodes(partition.Name, fit));
                }
            }
        }

        return wanted;
    }

    private static IReadOnlyList<NodeId> Fit(
        ClusterMap map, PartitionInfo partition, IReadOnlyList<NodeId> nodes, Dictionary<NodeId, int> replicaCounts)
    {
        // An added node counts once it has joined, or if an assignment includes it.
        MapNode[] candidates =
            [.. map.Nodes.Where(n => !n.IsLeaving && (n.Registered is not null || n.IsReachable || nodes.Contains(n.Node)))];
        if (candidates.Length == 0)
        {
            return nodes;
        }

        int count = partition switch
        {
            { IsMetadata: true } => RoundDownToOdd(Math.Min(map.MetadataVoters, candidates.Length)),
            _ when nodes.Count > candidates.Length => RoundDownToOdd(candidates.Length),
            _ => Math.Max(nodes.Count, RoundDownToOdd(Math.Min(ReplicationFactors.Internal, candidates.Length))),
        };
        List<MapNode> chosen = [.. nodes.Select(n => Array.Find(candidates, s => s.Node == n)).OfType<MapNode>()];

        // An unreachable node that is only in an earlier target has no replica yet: keep it only if there is no better node.
        chosen.RemoveAll(n => !n.IsReachable && !partition.Nodes.Contains(n.Node) && partition.FinalNodes.Contains(n.Node));
        (bool, int, int) Cost(MapNode node) => (
            !node.IsReachable,
            node.Rack.Length == 0 ? 0 : chosen.Count(c => c.Node != node.Node && c.Rack == node.Rack),
            replicaCounts.GetValueOrDefault(node.Node));
        while (chosen.Count > count)
        {
            MapNode worst = chosen.OrderBy(Cost).Last();
            chosen.Remove(worst);
            replicaCounts[worst.Node]--;
        }

        while (chosen.Count < count)
        {
            MapNode best = candidates.Except(chosen).MinBy(Cost)!;
            chosen.Add(best);
            replicaCounts[best.Node] = replicaCounts.GetValueOrDefault(best.Node) + 1;
        }

        // Rotate the preferred leader; otherwise the cluster's first node would coordinate all groups forever.
        int first = count > nodes.Count ? partition.Index % count : 0;
        return [.. chosen.Skip(first).Concat(chosen.Take(first)).Select(n => n.Node)];
    }

    private static int RoundDownToOdd(int atMost) => atMost % 2 == 0 ? atMost - 1 : atMost;
}
