using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// Fits the broker's own partitions to the nodes that stay. The metadata log gets the greatest odd number of voters up to its limit (R43).
/// A partition of the topic of groups grows the same way up to its usual number, and shrinks only when there are too few nodes. A
/// replica stays where it is when it can. Of the others, heard nodes come first, then other racks. Pure.
/// </summary>
internal static class InternalReplicas
{
    /// <summary>The wishes that fit them.</summary>
    /// <param name="map">The cluster, with the nodes that are leaving.</param>
    /// <param name="nodesOf">The nodes that a partition is to have before it is fitted; null leaves it as it is.</param>
    public static List<WantedNodes> Fit(ClusterMap map, Func<PartitionInfo, IReadOnlyList<NodeId>?> nodesOf)
    {
        var wanted = new List<WantedNodes>();
        foreach (TopicInfo topic in map.Topics.Topics.Where(t => t.IsInternal))
        {
            Dictionary<NodeId, int> held =
                PartitionInfo.AllOf(topic).SelectMany(p => nodesOf(p) ?? p.Wanted).CountBy(n => n).ToDictionary();
            foreach (PartitionInfo partition in PartitionInfo.AllOf(topic))
            {
                if (nodesOf(partition) is { } nodes && Fit(map, partition, nodes, held) is var fit && !fit.SequenceEqual(partition.Wanted))
                {
                    wanted.Add(new WantedNodes(partition.Name, fit));
                }
            }
        }

        return wanted;
    }

    private static IReadOnlyList<NodeId> Fit(
        ClusterMap map, PartitionInfo partition, IReadOnlyList<NodeId> nodes, Dictionary<NodeId, int> held)
    {
        // An admitted node counts once it has come, or when somebody has chosen it.
        MapNode[] seats = [.. map.Nodes.Where(n => !n.IsLeaving && (n.Registered is not null || n.IsHeard || nodes.Contains(n.Node)))];
        if (seats.Length == 0)
        {
            return nodes;
        }

        int count = partition.IsMetadata ? Odd(Math.Min(map.MetadataVoters, seats.Length))
            : nodes.Count > seats.Length ? Odd(seats.Length)
            : Math.Max(nodes.Count, Odd(Math.Min(OffsetsTopic.ReplicasMax, seats.Length)));
        List<MapNode> chosen = [.. nodes.Select(n => Array.Find(seats, s => s.Node == n)).OfType<MapNode>()];

        // A silent node that an earlier wish chose has no replica yet: it keeps its place only if there is no better one.
        chosen.RemoveAll(n => !n.IsHeard && !partition.Nodes.Contains(n.Node) && partition.Wanted.Contains(n.Node));
        (bool, int, int) Cost(MapNode node) => (
            !node.IsHeard,
            node.Rack.Length == 0 ? 0 : chosen.Count(c => c.Node != node.Node && c.Rack == node.Rack),
            held.GetValueOrDefault(node.Node));
        while (chosen.Count > count)
        {
            MapNode worst = chosen.OrderBy(Cost).Last();
            chosen.Remove(worst);
            held[worst.Node]--;
        }

        while (chosen.Count < count)
        {
            MapNode best = seats.Except(chosen).MinBy(Cost)!;
            chosen.Add(best);
            held[best.Node] = held.GetValueOrDefault(best.Node) + 1;
        }

        // Else the first node of a cluster would coordinate all groups for ever.
        int first = count > nodes.Count ? partition.Index % count : 0;
        return [.. chosen.Skip(first).Concat(chosen.Take(first)).Select(n => n.Node)];
    }

    private static int Odd(int atMost) => atMost % 2 == 0 ? atMost - 1 : atMost;
}
