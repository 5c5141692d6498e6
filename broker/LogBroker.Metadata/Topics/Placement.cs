using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Assigns replicas to new partitions: spreads leaders and replicas evenly over nodes, and replicas over racks if configured.
/// A partition that is being reassigned counts on its target nodes. Pure and deterministic.
/// </summary>
internal static class Placement
{
    /// <summary>
    /// Chooses the voters of <paramref name="count"/> new partitions, the preferred leader first. Draining nodes lead only as a last
    /// resort; unavailable nodes get replicas only if there are not enough others.
    /// </summary>
    /// <param name="state">Nodes and topics as committed.</param>
    /// <param name="presenceOf">What is known of a node now.</param>
    /// <param name="count">New partitions.</param>
    /// <param name="replicas">Replicas of each; at most <see cref="MetadataState.EligibleNodes"/>.</param>
    public static IReadOnlyList<PartitionPlacement> Choose(
        MetadataState state, Func<NodeId, NodePresence> presenceOf, int count, int replicas)
    {
        NodeCandidate[] candidates =
            [.. state.EligibleNodes.Select(n => new NodeCandidate(n, presenceOf(n.Node), state.Draining.Contains(n.Node)))];
        Invariant.Require(replicas > 0 && replicas <= candidates.Length);
        Dictionary<NodeId, NodeCandidate> candidateOf = candidates.ToDictionary(s => s.Node.Node);
        foreach (IReadOnlyList<NodeId> nodes in state.Catalog.Topics.SelectMany(PartitionInfo.AllOf).Select(p => p.FinalNodes))
        {
            for (int i = 0; i < nodes.Count; i++)
            {
                if (candidateOf.TryGetValue(nodes[i], out NodeCandidate? candidate))
                {
                    candidate.Replicas++;
                    if (i == 0)
                    {
                        candidate.Leaders++;
                    }

                    if (i == 1)
                    {
                        candidate.SecondReplicas++;
                    }
                }
            }
        }

        var placements = new PartitionPlacement[count];
        for (int i = 0; i < count; i++)
        {
            placements[i] = ChooseOne(candidates, replicas);
        }

        return placements;
    }

    /// <summary>Builds placements from an explicit assignment of registered nodes, the preferred leader first.</summary>
    public static IReadOnlyList<PartitionPlacement> Given(
        MetadataState state, Func<NodeId, NodePresence> presenceOf, IReadOnlyList<IReadOnlyList<NodeId>> replicas) =>
        [.. replicas.Select(nodes => new PartitionPlacement([.. nodes.Select(node => presenceOf(node).AsVoter(state.Node(node)!))]))];

    private static PartitionPlacement ChooseOne(NodeCandidate[] candidates, int replicas)
    {
        var chosen = new List<NodeCandidate>(replicas);
        NodeCandidate leader = candidates.OrderBy(s => s.Presence.IsAvailable ? 0 : 1).ThenBy(s => s.IsDraining ? 1 : 0)
            .ThenBy(s => s.Leaders).ThenBy(s => s.Replicas).ThenBy(s => s.Node.Node.Value).First();
        leader.Leaders++;
        chosen.Add(leader);
        while (chosen.Count < replicas)
        {
            // The second replica takes over when the leader fails, so spread those too.
            bool isSecond = chosen.Count == 1;
            chosen.Add(candidates.Except(chosen)
                .OrderBy(s => s.Presence.IsAvailable ? 0 : 1)
                .ThenBy(s => chosen.Count(c => c.Node.Rack == s.Node.Rack && s.Node.Rack.Length > 0))
                .ThenBy(s => isSecond ? s.SecondReplicas : 0)
                .ThenBy(s => s.Replicas).ThenBy(s => s.Leaders).ThenBy(s => s.Node.Node.Value).First());
        }

        if (chosen.Count > 1)
        {
            chosen[1].SecondReplicas++;
        }

        foreach (NodeCandidate candidate in chosen)
        {
            candidate.Replicas++;
        }

        return new PartitionPlacement([.. chosen.Select(c => c.Presence.AsVoter(c.Node))]);
    }

    private sealed class NodeCandidate(NodeRecord node, NodePresence presence, bool isDraining)
    {
        public NodeRecord Node => node;

        public NodePresence Presence => presence;

        public bool IsDraining => isDraining;

        public int Leaders { get; set; }

        public int SecondReplicas { get; set; }

        public int Replicas { get; set; }
    }
}
