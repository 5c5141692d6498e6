using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>How far healing is with a partition that is assigned to a node that was given up.</summary>
internal enum HealingState
{
    /// <summary>It waits for other moves to finish.</summary>
    Queued,
    Moving,

    /// <summary>Its move has made no progress for a while, and no longer counts among the few that run.</summary>
    Stalled,
    NoLeader,

    /// <summary>Every node that may get a replica has one.</summary>
    NoNode,

    /// <summary>The nodes that may get a replica lack the disk space, or have not reported it.</summary>
    NoSpace,
}

/// <summary>What healing does next. Immutable.</summary>
/// <param name="Targets">The moves to start now.</param>
/// <param name="States">The partitions that are assigned to a node that was given up.</param>
internal sealed record HealingPlan(IReadOnlyList<WantedNodes> Targets, IReadOnlyDictionary<PartitionId, HealingState> States)
{
    public static HealingPlan None { get; } = new([], new Dictionary<PartitionId, HealingState>());

    public bool IsInProgress => States.Values.Any(state => state is HealingState.Queued or HealingState.Moving);
}

/// <summary>The cluster as healing sees it. Immutable.</summary>
/// <param name="Map">The nodes and partitions.</param>
/// <param name="Controller">The node that plans.</param>
/// <param name="GivenUp">The nodes whose replicas are replaced.</param>
internal sealed record HealingView(ClusterMap Map, NodeId Controller, IReadOnlySet<NodeId> GivenUp)
{
    /// <summary>Reachable nodes that cannot take a replica now: they are starting, stopping or unhealthy.</summary>
    public IReadOnlySet<NodeId> Unavailable { get; init; } = new HashSet<NodeId>();

    /// <summary>The nodes that may get a replica, if they have the space.</summary>
    public IEnumerable<MapNode> Candidates => Map.Nodes.Where(n =>
        n is { IsReachable: true, IsLeaving: false, IsDraining: false, Registered: not null } && !Unavailable.Contains(n.Node));

    /// <summary>True if a move to these nodes can finish without the nodes that were given up (R38).</summary>
    public bool CanReach(PartitionInfo partition, IReadOnlyList<NodeId> target) =>
        !target.Except(partition.Nodes).Any(GivenUp.Contains) && 2 * target.Count(GivenUp.Contains) < target.Count;

    public bool HasMoveThatCanFinish(PartitionInfo partition) => partition.Target is { } target && CanReach(partition, target.Nodes);
}
