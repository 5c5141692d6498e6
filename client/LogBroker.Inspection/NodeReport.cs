using LogBroker.Client;

namespace LogBroker.Inspection;

/// <summary>One node's report on the cluster. Immutable.</summary>
/// <param name="Server">The address that was queried.</param>
/// <param name="Nodes">All nodes, as it sees them.</param>
/// <param name="Partitions">All partitions, as it sees them.</param>
/// <param name="Status">The node's own status.</param>
internal sealed record NodeReport(
    string Server, ClusterNodes Nodes, IReadOnlyList<ClusterPartition> Partitions, ClusterStatus Status)
{
    /// <summary>The responding node.</summary>
    public int NodeId => Nodes.NodeId;
}

/// <summary>The address of a server that did not respond, with a short reason.</summary>
internal sealed record QueryFailure(string Server, string Reason);
