using LogBroker.Client;

namespace LogBroker.Inspection;

/// <summary>Builds the target assignments that put partitions on given nodes. Pure.</summary>
internal static class MoveTargets
{
    /// <summary>Rotates the nodes by one for each partition, so that the preferred leaders are spread.</summary>
    /// <param name="partitions">The partitions, in order.</param>
    /// <param name="nodes">The target nodes.</param>
    /// <param name="replicas">How many of them each partition gets; 0 for all.</param>
    public static WantedNodes[] Of(IEnumerable<(string Topic, int Partition)> partitions, int[] nodes, int replicas) =>
    [
        .. partitions.Select((p, shift) => new WantedNodes(p.Topic, p.Partition, Rotated(nodes, shift, replicas))),
    ];

    private static int[] Rotated(int[] nodes, int shift, int replicas) =>
        [.. Enumerable.Range(shift, replicas == 0 ? nodes.Length : replicas).Select(index => nodes[index % nodes.Length])];
}
