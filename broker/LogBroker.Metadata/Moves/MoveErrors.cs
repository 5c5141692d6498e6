using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>Errors for rejected membership changes and reassignments.</summary>
public static class MoveErrors
{
    public static BrokerError Invalid(string message) => new(ErrorCode.InvalidArgument, message);

    internal static BrokerError SingleNode(NodeId node) => Invalid(
        $"node {node} runs alone: to let other nodes join, start it again with --cluster {node}@HOST:PORT, "
            + "where HOST:PORT is the address at which it will accept them");

    /// <summary>Null for a member that may get replicas; otherwise the error.</summary>
    internal static BrokerError? CheckAcceptsReplicas(ClusterMap map, NodeId node) => map.Find(node) switch
    {
        null => NotAMember(map, node),
        { IsLeaving: true } leaving => Invalid(
            $"node {node} is being removed and gets no replicas; keep it with: logbroker cluster add-node {node} {leaving.PeerAddress}"),
        _ => null,
    };

    internal static BrokerError NotAMember(ClusterMap map, NodeId node) => Invalid(
        $"node {node} {(map.Members.IsRemoved(node) ? "was removed from" : "is not a member of")} the cluster, which has the nodes "
            + $"{string.Join(", ", map.Nodes.Select(n => n.Node))}; a node is added with: logbroker cluster add-node ID HOST:PORT");

    internal static BrokerError HasReplicas(NodeId node, int replicas) => new(
        ErrorCode.NodeHasReplicas,
        $"node {node} has {replicas} {(replicas == 1 ? "replica" : "replicas")}; spread them over the other nodes with: "
            + $"logbroker cluster remove-node {node} --move, or give them to one with: logbroker cluster replace-node {node} NEW")
    {
        Metadata = new Dictionary<string, string>
        {
            ["nodeId"] = node.ToString(),
            ["replicas"] = replicas.ToString(CultureInfo.InvariantCulture),
        },
    };

    internal static BrokerError TooFewNodes(TopicPartition partition, int replicas, int nodes) => new(
        ErrorCode.InvalidReplicationFactor,
        $"partition {partition} needs {replicas} replicas, but only {nodes} {(nodes == 1 ? "node" : "nodes")} can hold one: "
            + "start the nodes that are down, add a node, or lower the number with: logbroker cluster reassign --replicas N");
}
