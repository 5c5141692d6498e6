using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>The requests to any server from which a client learns the cluster's nodes. Thread-safe.</summary>
internal static class ClusterDiscovery
{
    public static async Task<ClusterMetadata> GetMetadataAsync(
        this BrokerCalls calls, IReadOnlyCollection<string> topics, CancellationToken cancellation) =>
        (await calls.LoadMetadataAsync(topics, cancellation).ConfigureAwait(false)).Metadata;

    /// <summary>Returns the metadata and the responding server, and updates the known servers.</summary>
    public static async Task<(ClusterMetadata Metadata, string Server)> LoadMetadataAsync(
        this BrokerCalls calls, IReadOnlyCollection<string> topics, CancellationToken cancellation, bool useOtherServer = false)
    {
        var request = new GetMetadataRequest();
        request.Topics.Add(topics);
        CallRules rules = CallRules.Query(topics.Count == 1 ? topics.First() : null) with { UseOtherServer = useOtherServer };
        (GetMetadataResponse m, string server) = await calls.CallAsync(
            ClusterMethods.GetMetadata, request, rules, cancellation).ConfigureAwait(false);
        var metadata = new ClusterMetadata(
            m.ClusterId,
            m.NodeId,
            [.. m.Nodes.Select(Describe)],
            [.. m.Topics.Select(Describe)]);
        calls.Servers.Learn(metadata.NodeId, server, metadata.Nodes);
        calls.Servers.Forget(m.RemovedNodeIds);
        await calls.Advertised.ConfirmAsync(m.ClusterId).WaitAsync(cancellation).ConfigureAwait(false);
        return (metadata, server);
    }

    /// <summary>Lists the nodes at any server, which is returned too, and updates the known servers.</summary>
    public static async Task<(ListNodesResponse Nodes, string Server)> LearnNodesAsync(
        this BrokerCalls calls, CancellationToken cancellation)
    {
        (ListNodesResponse response, string server) = await calls.CallAsync(
            ClusterMethods.ListNodes, new ListNodesRequest(), CallRules.Query(null), cancellation).ConfigureAwait(false);
        BrokerNode[] nodes =
            [.. response.Nodes.Where(n => n.GrpcAddress.Length > 0).Select(n => new BrokerNode(n.NodeId, n.GrpcAddress, n.Rack))];
        calls.Servers.Learn(response.NodeId, server, nodes);
        calls.Servers.Forget(response.RemovedNodeIds);
        await calls.Advertised.ConfirmAsync(response.ClusterId).WaitAsync(cancellation).ConfigureAwait(false);
        return (response, server);
    }

    public static BrokerNode Describe(Node node) => new(node.NodeId, node.GrpcAddress, node.Rack) { Version = node.Version };

    private static TopicMetadata Describe(Protocol.V1.TopicMetadata topic) => new(
        topic.Name,
        topic.TopicId,
        [.. topic.Partitions.OrderBy(p => p.Partition)
            .Select(p => new PartitionMetadata(p.Partition, p.LeaderNodeId, p.LeaderEpoch, [.. p.ReplicaNodeIds])
            {
                ReplicaError = p.Error,
                Recoveries = p.Recoveries.Count == 0 ? Array.Empty<Protocol.V1.PartitionMetadata.Types.Recovery>() : p.Recoveries,
            })],
        topic.MessageBytesMax)
    {
        OriginIds = topic.OriginIds.Count == 0 ? Array.Empty<string>() : topic.OriginIds,
    };
}
