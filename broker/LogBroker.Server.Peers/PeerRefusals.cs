using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Rpc;

namespace LogBroker.Server.Peers;

/// <summary>
/// Creates the gRPC statuses that reject a peer. For a mismatch, the message names the values of both nodes. See rows 44 and 45 of
/// docs/internals/faults.md. Pure.
/// </summary>
internal static class PeerRefusals
{
    /// <summary>The two nodes use different protocol versions.</summary>
    public static RpcException Version(NodeId self, int theirs) => Precondition(
        $"peer protocol version {theirs} is not version {PeerInfo.CurrentFormatVersion}, which node {self} speaks");

    /// <summary>The two nodes belong to different clusters.</summary>
    public static RpcException Cluster(NodeId node, ClusterId theirs, NodeId self, ClusterId ours) => Precondition(
        $"node {node} belongs to cluster {theirs}, node {self} to cluster {ours}");

    /// <summary>Another node was expected at this address.</summary>
    public static RpcException WrongNode(NodeId expected, NodeId actual) => Precondition(
        $"this is the address of node {actual}, not of node {expected}");

    /// <summary>The node is not a peer of this one.</summary>
    public static RpcException Unknown(NodeId node, NodeId self, IEnumerable<NodeId> known) => Precondition(
        $"node {node} is not in the list of node {self}, which has {string.Join(", ", known.Select(n => n.Value).Order())}");

    /// <summary>One of the two nodes was removed from the cluster, or never added.</summary>
    public static RpcException NotAMember(string why) => Precondition(why);

    /// <summary>The node lacks a feature of <see cref="ClusterFeature.Baseline"/>.</summary>
    public static RpcException Outdated(NodeId node) => Precondition(ClusterFeature.UpgradeAdvice(node));

    /// <summary>The cluster uses a feature that a node does not support.</summary>
    public static RpcException Unsupported(NodeId node, string feature) => Precondition(
        $"node {node} runs a version that does not support the feature {feature}, which the cluster uses: "
        + "start the version that the other nodes run");

    /// <summary>Two processes claim one node id.</summary>
    public static RpcException Duplicate(NodeId node, DirectoryId existing, DirectoryId incoming) => Precondition(
        $"node id {node} is used twice: by data directory {existing}, which is connected, and by data directory {incoming}");

    /// <summary>Authentication is missing or has failed.</summary>
    public static RpcException Unauthenticated(string what) => new(new Status(StatusCode.PermissionDenied, what));

    /// <summary>The node is not ready for links.</summary>
    public static RpcException NotReady(string why) => new(new Status(StatusCode.Unavailable, why));

    /// <summary>The same peer has dialed again.</summary>
    public static RpcException Replaced() => new(new Status(StatusCode.Aborted, "a newer peer connection replaced this one"));

    /// <summary>Too many messages are queued for a peer that does not read.</summary>
    public static RpcException Overflow(NodeId node, int messagesMax) =>
        new(new Status(StatusCode.Aborted, $"more than {messagesMax} messages wait for node {node}"));

    private static RpcException Precondition(string what) => new(new Status(StatusCode.FailedPrecondition, what));
}
