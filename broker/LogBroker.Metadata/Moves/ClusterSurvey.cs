namespace LogBroker.Metadata;

/// <summary>The partition layout, and whether it is safe to rebalance now. Immutable.</summary>
/// <param name="Layout">All nodes and partitions, including internal ones, with their sizes.</param>
/// <param name="Problem">A problem or operation in progress, in one sentence; null if the cluster is healthy and idle.</param>
internal sealed record ClusterCondition(ClusterLayout Layout, string? Problem);

/// <summary>Collects the state of the cluster from all partition leaders. Stateless. Thread-safe.</summary>
public sealed class ClusterSurvey(LocalNode self, PeerRouter peers, ClusterView cluster, LeaderLoads loads)
{
    /// <summary>Takes one round trip, or a timeout if a node does not respond.</summary>
    internal async Task<ClusterCondition> Collect(CancellationToken cancellation)
    {
        LoadResponses responses = await loads.Query(onlyMoving: false, cancellation);
        ClusterMap map = ClusterMap.Of(self, peers, cluster);
        return new ClusterCondition(map.Layout(loads.SizesFrom(responses)), cluster.NotReady?.Message ?? TroubleOf(map, responses));
    }

    private static string? TroubleOf(ClusterMap map, LoadResponses responses) => map.Nodes.Select(n => TroubleOf(n, responses))
        .Concat(map.Partitions.Select(p => TroubleOf(p, responses)))
        .FirstOrDefault(t => t is not null);

    private static string? TroubleOf(MapNode node, LoadResponses responses) => node switch
    {
        { IsReachable: false } => $"node {node.Node} is unreachable",
        { IsLeaving: true } => $"node {node.Node} is being removed",
        { IsDraining: true } => $"node {node.Node} is drained",
        _ when !responses.Responded.Contains(node.Node) => $"node {node.Node} has not reported the partitions it leads",
        _ => null,
    };

    private static string? TroubleOf(PartitionInfo partition, LoadResponses responses) => partition.Target is not null
        ? $"partition {partition.Name} is moving"
        : responses.Partitions.GetValueOrDefault(partition.Id) switch
        {
            null => $"partition {partition.Name} has no leader",
            { IsInSync: false } => $"partition {partition.Name} has a replica that is not in sync",
            _ => null,
        };
}
