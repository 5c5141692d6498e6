using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Plans reassignments (docs/operations/balance.md), balancing racks first, then coordinators, bytes and leaders. Pure and
/// deterministic; planning again on the resulting layout yields no moves.
/// </summary>
internal static class MovePlanner
{
    /// <summary>Plans a small set of moves that balance racks, bytes and leaders.</summary>
    /// <param name="layout">Where the partitions are.</param>
    /// <param name="mayMove">Which partitions may change; the others only count as load.</param>
    /// <param name="replicas">Their target replication factor, limited by the available nodes; 0 keeps the current one.</param>
    public static IReadOnlyList<WantedNodes> Balance(ClusterLayout layout, Func<TopicPartition, bool> mayMove, int replicas) =>
        Balance(new PlanDraft(layout, mayMove), replicas);

    /// <summary>The first step of <see cref="Balance(ClusterLayout, Func{TopicPartition, bool}, int)"/>, or null if balanced.</summary>
    public static WantedNodes? NextStep(ClusterLayout layout, Func<TopicPartition, bool> mayMove) =>
        Balance(new PlanDraft(layout, mayMove, stepsMax: 1), replicas: 0) is [var step] ? step : null;

    /// <summary>
    /// Spreads the replicas of a node over the others, and moves nothing else. A partition that no other node can take loses the replica;
    /// the caller decides whether that is allowed.
    /// </summary>
    public static IReadOnlyList<WantedNodes> Evacuate(ClusterLayout layout, NodeId node)
    {
        var draft = new PlanDraft(layout, _ => true);
        DraftPartition[] held = [.. draft.Movable.Where(p => p.Nodes.Exists(n => n.Id == node)).Order(DraftPartition.HeaviestFirst)];
        foreach (DraftPartition partition in held)
        {
            DraftNode leaving = partition.Nodes.First(n => n.Id == node);
            if (BestNode(draft, partition, leaving) is { } to)
            {
                draft.Move(partition, leaving, to);
            }
            else
            {
                draft.Remove(partition, leaving);
            }
        }

        BalanceLeaders(draft, held.Where(p => p.Nodes.Count > 0));
        return draft.Targets;
    }

    /// <summary>The moves implied by these target assignments, and the load of each node before and after them.</summary>
    public static MovePlan Describe(ClusterLayout layout, IReadOnlyList<WantedNodes> wanted)
    {
        Dictionary<TopicPartition, IReadOnlyList<NodeId>> targets = wanted.ToDictionary(w => w.Partition, w => w.Nodes);
        IReadOnlyList<NodeId> After(LayoutPartition partition) => targets.GetValueOrDefault(partition.Name, partition.Nodes);
        Dictionary<NodeId, NodeLoad> before = Loads(layout, p => p.Nodes);
        Dictionary<NodeId, NodeLoad> after = Loads(layout, After);
        return new MovePlan(
            [
                .. layout.Partitions.Where(p => !After(p).SequenceEqual(p.Nodes))
                    .OrderBy(p => p.Name.Topic, StringComparer.Ordinal).ThenBy(p => p.Name.Partition)
                    .Select(p => new PlannedMove(p.Name, p.Nodes, After(p), p.Bytes)),
            ],
            [
                .. layout.Nodes.OrderBy(n => n.Node.Value)
                    .Select(n => new NodeShare(n.Node, n.Rack, before.GetValueOrDefault(n.Node), after.GetValueOrDefault(n.Node))),
            ]);
    }

    private static IReadOnlyList<WantedNodes> Balance(PlanDraft draft, int replicas)
    {
        foreach (DraftPartition partition in draft.Movable.Order(DraftPartition.HeaviestFirst))
        {
            if (replicas > 0)
            {
                Resize(draft, partition, replicas);
            }

            SpreadOverRacks(draft, partition);
        }

        CoordinatorBalance.Balance(draft);
        ByteBalance.Balance(draft);
        BalanceLeaders(draft, draft.Movable.Where(p => !p.HasCoordinator));
        return draft.Targets;
    }

    private static void Resize(PlanDraft draft, DraftPartition partition, int replicas)
    {
        while (partition.Nodes.Count < replicas && BestNode(draft, partition, leaving: null) is { } to)
        {
            draft.Add(partition, to);
        }

        while (partition.Nodes.Count > replicas)
        {
            draft.Remove(partition, partition.Nodes.MaxBy(n => (!n.AcceptsReplicas, partition.RackMatesOf(n), n.Weight))!);
        }
    }

    private static void SpreadOverRacks(PlanDraft draft, DraftPartition partition)
    {
        for (bool hasMoved = true; hasMoved;)
        {
            DraftNode crowded = partition.Nodes.MaxBy(n => (partition.RackMatesOf(n), n.Weight))!;
            hasMoved = partition.RackMatesOf(crowded) > 0
                && BestNode(draft, partition, crowded) is { } to
                && partition.RackMatesOf(to, leaving: crowded) < partition.RackMatesOf(crowded)
                && draft.Move(partition, crowded, to);
        }
    }

    /// <summary>
    /// Moves leadership off nodes that may not lead, or that lead at least two more partitions than another replica. It changes only the
    /// order of a partition's nodes, which copies nothing.
    /// </summary>
    private static void BalanceLeaders(PlanDraft draft, IEnumerable<DraftPartition> partitions)
    {
        // Partitions that move anyway come first, because they add no step to the plan.
        DraftPartition[] inOrder = [.. partitions.OrderBy(p => p.IsChanged ? 0 : 1)];
        for (bool hasChanged = true; hasChanged;)
        {
            hasChanged = false;
            foreach (DraftPartition partition in inOrder)
            {
                DraftNode leader = partition.Nodes[0];
                hasChanged |= partition.Nodes.Where(n => n.MayLead).MinBy(n => n.Leaders) is { } least
                    && (!leader.MayLead || leader.Leaders - least.Leaders > 1)
                    && draft.PreferLeader(partition, least);
            }
        }
    }

    /// <summary>The lightest node without a replica, in a rack with the fewest; null when there is none.</summary>
    private static DraftNode? BestNode(PlanDraft draft, DraftPartition partition, DraftNode? leaving) =>
        draft.Eligible.Where(n => !partition.Nodes.Contains(n)).MinBy(n => (partition.RackMatesOf(n, leaving), n.Weight));

    private static Dictionary<NodeId, NodeLoad> Loads(ClusterLayout layout, Func<LayoutPartition, IReadOnlyList<NodeId>> nodesOf)
    {
        var loads = new Dictionary<NodeId, NodeLoad>();
        foreach (LayoutPartition partition in layout.Partitions)
        {
            IReadOnlyList<NodeId> nodes = nodesOf(partition);
            foreach (NodeId node in nodes)
            {
                NodeLoad load = loads.GetValueOrDefault(node);
                loads[node] = new NodeLoad(load.Replicas + 1, load.Leaders + (node == nodes[0] ? 1 : 0), load.Bytes + partition.Bytes);
            }
        }

        return loads;
    }
}
