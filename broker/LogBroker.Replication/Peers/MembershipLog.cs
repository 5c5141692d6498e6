using Microsoft.Extensions.Logging;

namespace LogBroker.Replication;

/// <summary>Log messages about cluster membership; event ids 3090 to 3099, after those of <see cref="ReplicationLog"/>.</summary>
public static partial class MembershipLog
{
    [LoggerMessage(3090, LogLevel.Warning, "This node is waiting to join cluster {Cluster} and will not bootstrap a new one: {Why}")]
    public static partial void NotAdmitted(ILogger log, string cluster, string why);

    [LoggerMessage(3091, LogLevel.Information, "The cluster has the nodes {Nodes}")]
    public static partial void Members(ILogger log, string nodes);

    [LoggerMessage(3092, LogLevel.Error, "This node stops: {Why}")]
    public static partial void Removed(ILogger log, string why);

    [LoggerMessage(3093, LogLevel.Warning, "{Path} is damaged: the nodes of the cluster are taken from the metadata log and the peers")]
    public static partial void MembersFileDamaged(ILogger log, string path);

    [LoggerMessage(3094, LogLevel.Warning,
        "--cluster names node {Node}, which is not a member of the cluster: add it with `logbroker cluster add-node {Id} {Address}`")]
    public static partial void ConfiguredNonMember(ILogger log, int node, int id, string address);

    [LoggerMessage(3095, LogLevel.Warning,
        "Node {Node} is unreachable at {Configured}, its address in --cluster, and the cluster knows it at {Logged}: if it has moved, "
            + "start it with a --cluster that has the current addresses of all nodes")]
    public static partial void OtherAddress(ILogger log, int node, string configured, string logged);
}
