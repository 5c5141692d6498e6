namespace LogBroker.Cluster;

/// <summary>Where the partitions are, and whether this is a time to move them. Immutable.</summary>
/// <param name="Layout">All nodes and partitions, the broker's own too, with their sizes.</param>
/// <param name="Trouble">What is wrong or under way, in one sentence; null when all is well and at rest.</param>
internal sealed record ClusterCondition(ClusterLayout Layout, string? Trouble);

/// <summary>Asks all leaders how the cluster is. Owns nothing. Thread-safe.</summary>
internal sealed class ClusterSurvey(ReplicaEnvironment env, ClusterView cluster, LeaderLoads loads)
{
    /// <summary>Takes a round trip, and a bounded time when a node does not answer.</summary>
    public async Task<ClusterCondition> Take(CancellationToken cancellation)
    {
        LoadRound round = await loads.Ask(onlyMoving: false, cancellation);
        ClusterMap map = ClusterMap.Of(env, cluster);
        return new ClusterCondition(map.Layout(loads.SizesBy(round)), cluster.NotReady?.Message ?? TroubleOf(map, round));
    }

    private static string? TroubleOf(ClusterMap map, LoadRound round) => map.Nodes.Select(n => TroubleOf(n, round))
        .Concat(map.Partitions.Select(p => TroubleOf(p, round)))
        .FirstOrDefault(t => t is not null);

    private static string? TroubleOf(MapNode node, LoadRound round) => !node.IsHeard ? $"node {node.Node} is not heard"
        : node.IsLeaving ? $"node {node.Node} is being removed"
        : node.IsDraining ? $"node {node.Node} is drained"
        : !round.Answered.Contains(node.Node) ? $"node {node.Node} has not said what it leads"
        : null;

    private static string? TroubleOf(PartitionInfo partition, LoadRound round) => partition.Wish is not null
        ? $"partition {partition.Name} is moving"
        : round.Partitions.GetValueOrDefault(partition.Id) switch
        {
            null => $"partition {partition.Name} has no leader",
            { IsInSync: false } => $"partition {partition.Name} has a replica that is not in sync",
            _ => null,
        };
}
