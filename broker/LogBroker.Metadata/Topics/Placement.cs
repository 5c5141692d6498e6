using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Assigns replicas to new partitions: spreads a topic's leaders and replicas evenly over nodes, and replicas over racks if configured.
/// The cluster's totals only break ties, or a new node would get all of the next topic.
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
    /// <param name="topic">The topic, which may have partitions already.</param>
    /// <param name="count">New partitions.</param>
    /// <param name="replicas">Replicas of each; at most <see cref="MetadataState.EligibleNodes"/>.</param>
    /// <param name="uncommitted">Other topics that are being created, with their placements.</param>
    public static IReadOnlyList<PartitionPlacement> Choose(
        MetadataState state, Func<NodeId, NodePresence> presenceOf, TopicId topic, int count, int replicas,
        params IReadOnlyList<TopicInfo> uncommitted)
    {
        NodeCandidate[] candidates =
            [.. state.EligibleNodes.Select(n => new NodeCandidate(n, presenceOf(n.Node), state.Draining.Contains(n.Node)))];
        Invariant.Require(replicas > 0 && replicas <= candidates.Length);
        Dictionary<NodeId, NodeCandidate> candidateOf = candidates.ToDictionary(s => s.Node.Node);
        foreach (PartitionInfo partition in state.Catalog.Topics.Concat(uncommitted).SelectMany(PartitionInfo.AllOf))
        {
            IReadOnlyList<NodeId> nodes = partition.FinalNodes;
            for (int i = 0; i < nodes.Count; i++)
            {
                candidateOf.GetValueOrDefault(nodes[i])?.AddReplica(i, isOfTopic: partition.Topic.Id == topic);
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
        NodeCandidate leader = candidates.OrderBy(s => s.Presence.IsAvailable ? 0 : 1).ThenBy(s => s.IsDraining ? 1 : 0)
            .ThenBy(s => s.OfTopic.Leaders).ThenBy(s => s.OfTopic.Replicas)
            .ThenBy(s => s.Total.Leaders).ThenBy(s => s.Total.Replicas).ThenBy(s => s.Node.Node.Value).First();
        List<NodeCandidate> chosen = [leader];
        while (chosen.Count < replicas)
        {
            // The second replica takes over when the leader fails, so spread those too.
            bool isSecond = chosen.Count == 1;
            chosen.Add(candidates.Except(chosen)
                .OrderBy(s => s.Presence.IsAvailable ? 0 : 1)
                .ThenBy(s => chosen.Count(c => c.Node.Rack == s.Node.Rack && s.Node.Rack.Length > 0))
                .ThenBy(s => isSecond ? s.OfTopic.SecondReplicas : 0).ThenBy(s => s.OfTopic.Replicas)
                .ThenBy(s => isSecond ? s.Total.SecondReplicas : 0).ThenBy(s => s.Total.Replicas)
                .ThenBy(s => s.Total.Leaders).ThenBy(s => s.Node.Node.Value).First());
        }

        for (int i = 0; i < chosen.Count; i++)
        {
            chosen[i].AddReplica(i, isOfTopic: true);
        }

        return new PartitionPlacement([.. chosen.Select(c => c.Presence.AsVoter(c.Node))]);
    }

    private sealed class NodeCandidate(NodeRecord node, NodePresence presence, bool isDraining)
    {
        public NodeRecord Node => node;

        public NodePresence Presence => presence;

        public bool IsDraining => isDraining;

        public Counts OfTopic { get; private set; }

        public Counts Total { get; private set; }

        /// <summary>Counts a replica by its place in its partition's order.</summary>
        public void AddReplica(int place, bool isOfTopic)
        {
            Total = Total.With(place);
            if (isOfTopic)
            {
                OfTopic = OfTopic.With(place);
            }
        }
    }

    private readonly record struct Counts(int Leaders, int SecondReplicas, int Replicas)
    {
        public Counts With(int place) => new(Leaders + (place == 0 ? 1 : 0), SecondReplicas + (place == 1 ? 1 : 0), Replicas + 1);
    }
}
