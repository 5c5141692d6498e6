using LogBroker.Client;

namespace LogBroker.Inspection;

/// <summary>The nodes that are down or drained, for the plans that involve them.</summary>
/// <param name="Down">The unreachable nodes, in order.</param>
/// <param name="Drained">The drained nodes that are reachable, in order.</param>
/// <param name="Unknown">A sentence that says why neither is known; else empty.</param>
internal sealed record NodeConditions(int[] Down, int[] Drained, string[] Unknown)
{
    public static async Task<NodeConditions> FetchAsync(PlanLookups lookups)
    {
        Lookup<ClusterNodes> found = await lookups.RunAsync(ct => lookups.Client.Cluster.ListNodesAsync(server: null, ct));
        if (found.Value is not { Nodes: var nodes })
        {
            return new NodeConditions([], [], [$"whether a node is down or drained is unknown: {found.Failure}"]);
        }

        int[] down = [.. nodes.Where(node => node.State is NodeState.Silent or NodeState.NeverHeard).Select(node => node.NodeId)];
        return new NodeConditions(down, [.. nodes.Where(node => node.IsDraining).Select(node => node.NodeId).Except(down)], []);
    }

    /// <summary>True if a majority of these replicas is reachable, which electing a leader and committing need.</summary>
    public bool HasMajority(IReadOnlyList<int> replicas) => 2 * replicas.Count(node => !Down.Contains(node)) > replicas.Count;

    /// <summary>Says what waits when records of these partitions are deleted.</summary>
    public List<string> OfDeletion(IReadOnlyList<PartitionDescription> partitions) =>
    [
        .. Unknown,
        .. Sentences(Down, partitions, p => p.ReplicaNodeIds, (node, some) =>
            $"node {node} is down, so the deletion in its replicas of {some} waits until it is back"),
    ];

    /// <summary>Says what waits when partitions are created. The controller places them only then, so any node may be involved.</summary>
    public List<string> OfNewPartitions() =>
    [
        .. Unknown,
        .. Down.Select(node => $"node {node} is down; a new replica on it is created only when it is back"),
        .. Drained.Select(node => $"node {node} is drained; until it is undrained, it leads only where no other replica can"),
    ];

    /// <summary>Returns a sentence for each of the nodes that some partition has. The sentence gets the node, and "2 partitions".</summary>
    public static IEnumerable<string> Sentences<T>(
        int[] nodes, IReadOnlyList<T> partitions, Func<T, IEnumerable<int>> nodesOf, Func<int, string, string> sentence) =>
        from node in nodes
        let count = partitions.Count(partition => nodesOf(partition).Contains(node))
        where count > 0
        select sentence(node, HumanSize.Counted(count, "partition"));
}
