using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>The calls of the Cluster service, in the client's own types. Thread-safe.</summary>
internal sealed partial class ClusterCalls(BrokerCalls calls)
{
    public MoveCalls Moves { get; } = new(calls);

    public async Task<ClusterStatus> GetStatusAsync(CancellationToken cancellation)
    {
        (GetStatusResponse status, _) = await calls.CallAsync(
            ServerMethods.GetStatus, new GetStatusRequest(), Query(null), cancellation).ConfigureAwait(false);
        return Describe(status);
    }

    public async Task<ClusterMetadata> GetMetadataAsync(IReadOnlyCollection<string> topics, CancellationToken cancellation) =>
        (await LoadMetadataAsync(topics, cancellation).ConfigureAwait(false)).Metadata;

    /// <summary>Returns the metadata and the responding server, and updates the known servers.</summary>
    public async Task<(ClusterMetadata Metadata, string Server)> LoadMetadataAsync(
        IReadOnlyCollection<string> topics, CancellationToken cancellation, bool useOtherServer = false)
    {
        var request = new GetMetadataRequest();
        request.Topics.Add(topics);
        CallRules rules = Query(topics.Count == 1 ? topics.First() : null) with { UseOtherServer = useOtherServer };
        (GetMetadataResponse m, string server) = await calls.CallAsync(
            ServerMethods.GetMetadata, request, rules, cancellation).ConfigureAwait(false);
        var metadata = new ClusterMetadata(
            m.ClusterId,
            m.NodeId,
            [.. m.Nodes.Select(Describe)],
            [.. m.Topics.Select(Describe)]);
        calls.Servers.Learn(metadata.NodeId, server, metadata.Nodes);
        calls.Servers.Forget(m.RemovedNodeIds);
        return (metadata, server);
    }

    public async Task<IReadOnlyList<NodeConfigEntry>> ListConfigAsync(CancellationToken cancellation)
    {
        (ListConfigResponse config, _) = await calls.CallAsync(
            ServerMethods.ListConfig, new ListConfigRequest(), Query(null), cancellation).ConfigureAwait(false);
        return [.. config.Entries.Select(e => new NodeConfigEntry(e.Key, e.Value, e.Origin, e.Documentation, e.Unit))];
    }

    private static ClusterStatus Describe(GetStatusResponse status) => new()
    {
        ClusterId = status.ClusterId,
        NodeId = status.NodeId,
        Version = status.Version,
        Uptime = TimeSpan.FromMilliseconds(status.UptimeMs),
        IsHealthy = status.Healthy,
        Summary = status.Summary,
        Topics = status.Topics,
        Partitions = status.Partitions,
        PartitionsLeaderless = status.PartitionsLeaderless,
        PartitionsQuarantined = status.PartitionsQuarantined,
        PartitionsUnderReplicated = status.PartitionsUnderReplicated,
        DiskFreeBytes = status.DiskFreeBytes,
        DiskTotalBytes = status.DiskTotalBytes,
        LogBytes = status.LogBytes,
        IsFormed = status.ClusterFormed,
        ControllerNodeId = status.ControllerNodeId,
        NodeIdsUnheard = [.. status.NodeIdsUnheard],
        Nodes = [.. status.Nodes.Select(Describe)],
        OpenPorts = [.. status.OpenPorts],
        DifferingSettings = [.. status.DifferingSettings],
        Problems =
        [
            .. status.Problems.Select(p => new ClusterProblem(p.Sentence, p.Command)
            {
                IsOfNode = p.Scope == Problem.Types.Scope.Node,
                IsCritical = p.Critical,
            }),
        ],
    };

    private static BrokerNode Describe(Node node) => new(node.NodeId, node.GrpcAddress, node.Rack) { Version = node.Version };

    private static CallRules Query(string? topic) =>
        new(topic, IsRepeatable: true, AttemptTimeout: CallRules.QueryTimeout);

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
