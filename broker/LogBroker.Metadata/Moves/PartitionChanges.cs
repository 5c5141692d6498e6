using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>Validates requests to plan, start or cancel reassignments, and computes their records. Pure.</summary>
internal static class PartitionChanges
{
    /// <summary>See <see cref="IMoves.Reassign"/>.</summary>
    public static Result<MoveDecision> Reassign(ClusterMap map, IReadOnlyList<WantedNodes> wanted)
    {
        HashSet<NodeId> staying = [.. map.Nodes.Where(n => !n.IsLeaving).Select(n => n.Node)];
        var named = new HashSet<TopicPartition>();
        var changed = new List<WantedNodes>();
        foreach (WantedNodes target in wanted)
        {
            Result<PartitionInfo> found = map.Find(target.Partition);
            if (!found.IsOk)
            {
                return found.Error;
            }

            if (!named.Add(target.Partition))
            {
                return MoveErrors.Invalid($"partition {target.Partition} is named twice");
            }

            if (Refusal(map, staying, found.Value, target.Nodes) is { } refusal)
            {
                return refusal;
            }

            if (!target.Nodes.SequenceEqual(found.Value.FinalNodes))
            {
                changed.Add(target with { Nodes = [.. target.Nodes] });
            }
        }

        return new MoveDecision([], changed);
    }

    /// <summary>See <see cref="IMoves.Cancel"/>.</summary>
    public static Result<MoveDecision> Cancel(ClusterMap map, IReadOnlyList<TopicPartition>? names)
    {
        List<PartitionInfo> named = names is null ? [.. map.Moving.Where(p => !GrowsWithCluster(map, p))] : [];
        foreach (TopicPartition name in names?.Distinct() ?? [])
        {
            Result<PartitionInfo> found = map.Find(name);
            if (!found.IsOk)
            {
                return found.Error;
            }

            named.Add(found.Value);
        }

        PartitionInfo[] reverted = [.. named.Where(p => !p.FinalNodes.SequenceEqual(p.Nodes))];
        IEnumerable<NodeId> staying = map.Members.Leaving.Where(n => names is null || reverted.Any(p => p.Nodes.Contains(n)));
        return new MoveDecision(
            [.. staying.Select(n => new MetadataRecord.NodeLeaving(n, IsLeaving: false))],
            [.. reverted.Select(p => new WantedNodes(p.Name, p.Nodes))]);
    }

    /// <summary>See <see cref="IMoves.Plan"/>.</summary>
    public static Result<MoveDecision> Plan(ClusterMap map, ClusterLayout layout, PlanRequest request)
    {
        if (request.Topics.FirstOrDefault(t => map.Topics.Find(t) is null) is { } unknown)
        {
            return PartitionErrors.UnknownTopic(unknown);
        }

        int nodes = Math.Min(VoterSets.NodesMax, map.Nodes.Count(n => !n.IsLeaving));
        if (request.Replicas < 0 || request.Replicas > nodes)
        {
            return new BrokerError(
                ErrorCode.InvalidReplicationFactor,
                $"replicas {request.Replicas} is outside 1 to {nodes}; each replica needs a node of its own");
        }

        // Unless named explicitly, internal topics keep their replication factor, and the metadata log keeps its voters.
        var topics = request.Topics.ToHashSet(StringComparer.Ordinal);
        bool MayMove(TopicPartition name)
        {
            if (topics.Count > 0)
            {
                return topics.Contains(name.Topic);
            }

            return request.Replicas > 0 ? !TopicName.IsInternal(name.Topic) : name.Topic != MetadataPartition.TopicName;
        }

        IReadOnlyList<WantedNodes> wanted = MovePlanner.Balance(layout, MayMove, request.Replicas);
        Dictionary<TopicPartition, int> counts = wanted.ToDictionary(w => w.Partition, w => w.Nodes.Count);
        foreach (LayoutPartition partition in layout.Partitions.Where(p => MayMove(p.Name)))
        {
            int count = counts.GetValueOrDefault(partition.Name, partition.Nodes.Count);
            if (count < request.Replicas)
            {
                return MoveErrors.TooFewNodes(partition.Name, request.Replicas, count);
            }
        }

        return Reassign(map, wanted);
    }

    private static BrokerError? Refusal(ClusterMap map, HashSet<NodeId> staying, PartitionInfo partition, IReadOnlyList<NodeId> nodes)
    {
        if (nodes.Count == 0)
        {
            return MoveErrors.Invalid($"no node is named for partition {partition.Name}; it needs at least one");
        }

        if (nodes.Count > VoterSets.NodesMax)
        {
            return new BrokerError(
                ErrorCode.InvalidReplicationFactor,
                $"{nodes.Count} nodes are named for partition {partition.Name}; it can have at most {VoterSets.NodesMax}");
        }

        if (nodes.Distinct().Count() < nodes.Count)
        {
            return MoveErrors.Invalid($"the nodes {string.Join(", ", nodes)} of partition {partition.Name} name a node twice");
        }

        return nodes.All(staying.Contains) ? null : MoveErrors.CheckAcceptsReplicas(map, nodes.First(n => !staying.Contains(n)));
    }

    /// <summary>
    /// True for an internal partition that only gains replicas on joined nodes. That reassignment is automatic, and cancelling it with all
    /// others would leave a grown cluster with a single copy of its metadata. An unreachable node may just be restarting.
    /// </summary>
    private static bool GrowsWithCluster(ClusterMap map, PartitionInfo partition) => partition.Topic.IsInternal
        && partition.FinalNodes.Count > partition.Nodes.Count
        && partition.Nodes.All(partition.FinalNodes.Contains)
        && partition.FinalNodes.Except(partition.Nodes).All(n => map.Find(n) is { IsReachable: true } or { Registered: not null });
}
