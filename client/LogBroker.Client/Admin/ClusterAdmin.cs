using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>
/// Describes nodes, leaders, health and configuration, changes the nodes, and moves leaders and replicas; from
/// <see cref="LogBrokerClient.Cluster"/>. Thread-safe. All methods throw <see cref="LogBrokerException"/>.
/// </summary>
public sealed partial class ClusterAdmin
{
    private readonly BrokerCalls _calls;

    internal ClusterAdmin(BrokerCalls calls)
    {
        _calls = calls;
    }

    /// <summary>The servers of <see cref="LogBrokerClientOptions.Servers"/>, each as <c>host:port</c>.</summary>
    public IReadOnlyList<string> Servers => _calls.Servers.Bootstrap;

    /// <summary>Returns the cluster's health as a one-sentence summary with details.</summary>
    public Task<ClusterStatus> GetStatusAsync(CancellationToken cancellationToken = default) =>
        StatusAsync(server: null, cancellationToken);

    /// <summary>Returns the cluster's health as one server sees it, without retries.</summary>
    /// <param name="server">The server, as <c>host:port</c>.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task<ClusterStatus> GetStatusAsync(string server, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(server);
        return StatusAsync(server, cancellationToken);
    }

    /// <summary>The nodes and, for the named topics, the leaders of their partitions. The result is never cached.</summary>
    public Task<ClusterMetadata> GetMetadataAsync(
        IReadOnlyCollection<string>? topics = null, CancellationToken cancellationToken = default) =>
        _calls.GetMetadataAsync(topics ?? [], cancellationToken);

    /// <summary>The effective configuration of the responding node, with the origin of each value.</summary>
    public async Task<IReadOnlyList<NodeConfigEntry>> ListConfigAsync(CancellationToken cancellationToken = default)
    {
        ListConfigResponse config = await QueryAsync(null, ClusterMethods.ListConfig, new(), cancellationToken).ConfigureAwait(false);
        return [.. config.Entries.Select(e => new NodeConfigEntry(e.Key, e.Value, e.Origin, e.Documentation, e.Unit))];
    }

    /// <summary>All nodes of the cluster as one node sees them.</summary>
    /// <param name="server">The server to query, without retries, as <c>host:port</c>; null for any reachable one.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task<ClusterNodes> ListNodesAsync(string? server = null, CancellationToken cancellationToken = default)
    {
        ListNodesResponse nodes = server is null
            ? (await _calls.LearnNodesAsync(cancellationToken).ConfigureAwait(false)).Nodes
            : await _calls.CallServerAsync(server, ClusterMethods.ListNodes, new(), cancellationToken).ConfigureAwait(false);
        return new ClusterNodes(nodes.ClusterId, nodes.NodeId, nodes.ControllerNodeId, [.. nodes.Nodes.Select(Describe)])
        {
            RemovedNodeIds = [.. nodes.RemovedNodeIds],
        };
    }

    /// <summary>
    /// Lists partitions as one node sees them. Only a partition's leader knows the progress of its replicas: to get it for all partitions,
    /// query every node and use the leaders' responses.
    /// </summary>
    /// <param name="topic">The topic; null for all, including internal ones.</param>
    /// <param name="server">The server to query, without retries, as <c>host:port</c>; null for any reachable one.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task<IReadOnlyList<ClusterPartition>> ListPartitionsAsync(
        string? topic = null, string? server = null, CancellationToken cancellationToken = default)
    {
        if (topic is not null)
        {
            Check.Topic(topic);
        }

        return ListPagesAsync();

        async Task<IReadOnlyList<ClusterPartition>> ListPagesAsync()
        {
            var found = new List<ClusterPartition>();
            var request = new ListClusterPartitionsRequest { Topic = topic ?? "" };
            do
            {
                ListClusterPartitionsResponse page =
                    await QueryAsync(server, ClusterMethods.ListClusterPartitions, request, cancellationToken).ConfigureAwait(false);
                found.AddRange(page.Partitions.Select(Describe));
                request.PageToken = page.NextPageToken;
            }
            while (request.PageToken.Length > 0);
            return found;
        }
    }

    /// <summary>
    /// Transfers the leadership of a partition to another of its replicas and returns the new leader. The client finds the current leader
    /// automatically, even if it changes during the call.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="toNodeId">The new leader; 0 for the preferred leader.</param>
    /// <param name="cancellationToken">Ends the wait; the leadership may still move.</param>
    public Task<int> TransferLeaderAsync(string topic, int partition, int toNodeId = 0, CancellationToken cancellationToken = default)
    {
        Check.Topic(topic);
        Check.Range(partition, 0, int.MaxValue, nameof(partition));
        Check.Range(toNodeId, 0, int.MaxValue, nameof(toNodeId));
        return new LeaderCalls(_calls, topic, partition).TransferLeaderAsync(toNodeId, cancellationToken);
    }

    /// <summary>
    /// Moves all partition leaders off a node, or allows it to lead again. The task completes when the change is committed in the metadata
    /// log; the leaders move afterwards.
    /// </summary>
    /// <param name="nodeId">The node.</param>
    /// <param name="isDraining">True to drain the node, false to allow it to lead again.</param>
    /// <param name="cancellationToken">Ends the wait; the change may still be made.</param>
    public Task SetDrainingAsync(int nodeId, bool isDraining, CancellationToken cancellationToken = default)
    {
        Check.Range(nodeId, 1, int.MaxValue, nameof(nodeId));
        var request = new SetNodeDrainingRequest { NodeId = nodeId, Draining = isDraining };
        return _calls.CallAsync(ClusterMethods.SetNodeDraining, request, ControllerRules(isChange: true), cancellationToken);
    }

    private async Task<ClusterStatus> StatusAsync(string? server, CancellationToken cancellation) =>
        Describe(await QueryAsync(server, ClusterMethods.GetStatus, new(), cancellation).ConfigureAwait(false));

    /// <summary>Queries one server without retries, or any server if it is null.</summary>
    private async Task<TResponse> QueryAsync<TRequest, TResponse>(
        string? server, Method<TRequest, TResponse> method, TRequest request, CancellationToken cancellation) =>
        server is not null
            ? await _calls.CallServerAsync(server, method, request, cancellation).ConfigureAwait(false)
            : (await _calls.CallAsync(method, request, CallRules.Query(null), cancellation).ConfigureAwait(false)).Response;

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
        Nodes = [.. status.Nodes.Select(ClusterDiscovery.Describe)],
        OpenPorts = [.. status.OpenPorts],
        DifferingSettings = [.. status.DifferingSettings],
        LimitWarnings = [.. status.LimitWarnings],
        Healing = status.Healing.ToDictionary(),
        Scrub = status.Scrub is null ? null : Describe(status.Scrub),
        RetentionWaits =
        [
            .. status.RetentionWaits.Select(w => new QueueRetentionWait(
                w.Queue, new TopicPartition(w.Topic, w.Partition), w.Offset, TimeSpan.FromMilliseconds(w.AgeMs), w.Scheduled)),
        ],
        Problems =
        [
            .. status.Problems.Select(p => new ClusterProblem(p.Sentence, p.Command)
            {
                IsOfNode = p.Scope == Problem.Types.Scope.Node,
                IsCritical = p.Critical,
            }),
        ],
    };

    private static NodeDescription Describe(NodeInfo node) => new(
        node.NodeId,
        (NodeState)node.State,
        node.GrpcAddress,
        node.PeerAddress,
        node.Rack,
        node.Version,
        node.DirectoryId,
        node.Draining,
        node.SilentMs < 0 ? null : TimeSpan.FromMilliseconds(node.SilentMs))
    {
        IsBeingRemoved = node.BeingRemoved,
    };

    private static ClusterPartition Describe(PartitionInfo partition) => new(
        partition.Topic,
        partition.Partition,
        partition.LeaderNodeId,
        partition.LeaderEpoch,
        [.. partition.ReplicaNodeIds],
        [.. partition.Replicas.Select(r => new ReplicaProgress(
            r.NodeId, r.InSync, r.LagRecords, TimeSpan.FromMilliseconds(r.LagMs), r.Readmitted))],
        (PartitionState)partition.State,
        partition.Detail)
    {
        LacksVotingRights = partition.LacksVotingRights,
    };
}
