using System.Globalization;
using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Hosting;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Replication;
using LogBroker.Rpc.Server;
using LogBroker.Server.Configuration;
using LogBroker.Server.Listeners;
using LogBroker.Server.Security;
using LogBroker.Storage;

namespace LogBroker.Server.GrpcApi;

/// <summary>The gRPC service logbroker.v1.Cluster. Only translates between messages and broker calls.</summary>
public sealed class ClusterService(IBroker broker, LocalNodeInfo facts)
{
    private const int TopicsPerRequestMax = 1_000;
    private const int PageSizeDefault = 10_000;
    private const int RetentionWaitsMax = 100;
    private const int PageSizeMax = 20_000;

    private readonly ClusterDescriptionCache _recent = new(broker, TimeProvider.System);

    public void AddTo(GrpcServices services)
    {
        var table = new ServiceTable(services);
        table.Unary(ClusterMethods.GetMetadata, GetMetadata);
        table.Unary(ClusterMethods.GetStatus, GetStatus);
        table.Unary(ClusterMethods.ListConfig, ListConfig);
        table.Unary(ClusterMethods.ListNodes, ListNodes);
        table.Unary(ClusterMethods.ListClusterPartitions, ListClusterPartitions);
        table.Unary(ClusterMethods.TransferLeader, TransferLeader);
        table.Unary(ClusterMethods.SetNodeDraining, SetNodeDraining);
        new DefaultsMethods(broker).AddTo(table);
        new LimitMethods(broker).AddTo(table);
        new ScrubMethods(broker).AddTo(table);
        new ReassignmentMethods(broker, _recent).AddTo(table);
        table.Unary(ClusterMethods.RecoverPartition, new RecoverPartitionMethod(broker).Handle);
    }

    private Task<GetMetadataResponse> GetMetadata(GetMetadataRequest request, ServerCallContext context)
    {
        if (RequestErrors.TooMany("topics", request.Topics.Count, TopicsPerRequestMax) is { } error)
        {
            return Task.FromResult(context.Refuse<GetMetadataResponse>(error));
        }

        var response = new GetMetadataResponse
        {
            ClusterId = broker.ClusterId.ToString(),
            NodeId = broker.NodeId.Value,
        };
        ClusterDescription cluster = _recent.Get();
        response.Nodes.Add(KnownNodes(cluster, context.Addresses));
        response.RemovedNodeIds.Add(cluster.Removed.Select(node => node.Value));
        BrokerError? staleError = broker.NotReady ?? broker.Health.Outdated;
        foreach (string name in request.Topics)
        {
            if (broker.DescribeTopic(name) is { IsOk: true } described)
            {
                response.Topics.Add(ToMessage(described.Value));
            }
            else if (staleError is not null)
            {
                return Task.FromResult(context.Refuse<GetMetadataResponse>(staleError));
            }
        }

        return Task.FromResult(response);
    }

    private TopicMetadata ToMessage(TopicDescription topic)
    {
        var message = new TopicMetadata
        {
            Name = topic.Name,
            TopicId = topic.Id.ToString(),
            MessageBytesMax = facts.MessageBytesMaxOf(topic.Config),
            OriginIds = { topic.Config.MirrorOrigins.Split(',', StringSplitOptions.RemoveEmptyEntries) },
        };
        TopicInfo? info = broker.Topics.Find(topic.Id);
        foreach (var partition in topic.Partitions)
        {
            var metadata = new PartitionMetadata
            {
                Partition = partition.Partition,
                LeaderNodeId = partition.Leader.Value,
                LeaderEpoch = partition.LeaderEpoch.Value,
            };
            if (partition.State == Metadata.PartitionState.Quarantined)
            {
                metadata.Error = ErrorMap.ToStatus(Quarantined(topic.Name, partition));
            }

            foreach ((LogPosition position, long atMs) in info?.RecoveredEnds.GetValueOrDefault(partition.Partition) ?? [])
            {
                metadata.Recoveries.Add(new PartitionMetadata.Types.Recovery { Offset = position.Offset.Value, TimeMs = atMs });
            }

            metadata.ReplicaNodeIds.Add(_recent.Replicas(new TopicPartition(topic.Name, partition.Partition)).Select(node => node.Value));
            message.Partitions.Add(metadata);
        }

        return message;
    }

    private static BrokerError Quarantined(string topic, PartitionDescription partition) => new(
        ErrorCode.PartitionQuarantined, $"partition {topic}/{partition.Partition} is quarantined: {partition.Detail}")
    {
        Metadata = new Dictionary<string, string>
        {
            ["topic"] = topic,
            ["partition"] = partition.Partition.ToString(CultureInfo.InvariantCulture),
        },
    };

    private async Task<GetStatusResponse> GetStatus(GetStatusRequest request, ServerCallContext context)
    {
        var cluster = await broker.DescribeProgress(topic: null, context.CancellationToken);
        var status = broker.Status;
        var problems = ClusterProblems.Of(
            status, cluster, facts.DiskLowPercent, context.Caller.Connection.Authenticator.CertificateProblem);
        problems.InsertRange(0, ClusterProblems.OfNode(broker)); // these may explain the others
        ScrubStatus scrub = broker.Scrubber.Status;
        problems.AddRange(ClusterProblems.OfDamage(scrub.Damage, context.Caller.MayList));
        problems.AddRange(ClusterProblems.OfArchive(broker.Archive.Status(), facts.Config.Number(ArchiveConfigKeys.UploadInterval)));
        var response = new GetStatusResponse
        {
            ClusterId = cluster.Cluster?.ToString() ?? "",
            NodeId = broker.NodeId.Value,
            Version = ServerVersion.Text,
            UptimeMs = (long)facts.Uptime().TotalMilliseconds,
            Healthy = problems.Count == 0,
            Summary = ClusterProblems.Summary(problems, status),
            Topics = status.Topics,
            Partitions = status.Partitions,
            PartitionsLeaderless = status.PartitionsLeaderless,
            PartitionsQuarantined = status.PartitionsQuarantined,
            DiskFreeBytes = status.DiskFreeBytes,
            DiskTotalBytes = status.DiskTotalBytes,
            LogBytes = status.LogBytes,
            ClusterFormed = cluster.Cluster is not null,
            ControllerNodeId = cluster.Controller.Value,
            PartitionsUnderReplicated = cluster.Partitions.Count(ClusterMessages.IsUnderReplicated),
            Scrub = ScrubMethods.ToInfo(scrub, context.Caller),
        };
        response.NodeIdsUnheard.Add(cluster.Nodes.Where(node => !node.IsReachable).Select(node => node.Node.Value));
        response.Nodes.Add(KnownNodes(cluster, context.Addresses));
        response.Problems.Add(problems);
        response.OpenPorts.Add(facts.InsecurePorts);
        NodeRecord[] registered = [.. cluster.Nodes.Select(node => node.Registered).OfType<NodeRecord>()];
        response.DifferingSettings.Add(facts.DifferingSettings(registered));
        response.DifferingSettings.Add(broker.Defaults.Current.Warnings());
        response.RetentionWaits.Add(RetentionWaitsFor(context.Caller));
        response.LimitWarnings.Add(LimitMethods.Warnings(broker.TopicLimits.Measured));
        response.Healing.Add(broker.DescribeHealing(context.Caller.MayList).ToDictionary(node => node.Node.Value, node => node.Text));
        return response;
    }

    private IEnumerable<RetentionWaitInfo> RetentionWaitsFor(Caller caller) => broker.RetentionWaits
        .Where(wait => caller.MayDescribeGroup(wait.Queue) && caller.MayList(wait.Partition.Topic))
        .OrderBy(wait => wait.IsScheduled).ThenByDescending(wait => wait.AgeMs)
        .DistinctBy(wait => wait.Queue).Take(RetentionWaitsMax)
        .Select(wait => new RetentionWaitInfo
        {
            Queue = wait.Queue,
            Topic = wait.Partition.Topic,
            Partition = wait.Partition.Partition,
            Offset = wait.Offset,
            AgeMs = wait.AgeMs,
            Scheduled = wait.IsScheduled,
        });

    private Task<ListNodesResponse> ListNodes(ListNodesRequest request, ServerCallContext context)
    {
        var cluster = broker.DescribeCluster();
        var response = new ListNodesResponse
        {
            ClusterId = cluster.Cluster?.ToString() ?? "",
            NodeId = cluster.Self.Value,
            ControllerNodeId = cluster.Controller.Value,
            RemovedNodeIds = { cluster.Removed.Select(node => node.Value) },
        };
        response.Nodes.Add(cluster.Nodes.Select(
            node => ClusterMessages.ToInfo(node, node.Node == cluster.Self ? ThisNode(context.Addresses) : null, context.Addresses)));
        return Task.FromResult(response);
    }

    private async Task<ListClusterPartitionsResponse> ListClusterPartitions(
        ListClusterPartitionsRequest request, ServerCallContext context)
    {
        TopicPartition? last = ClusterMessages.ParsePageToken(request.PageToken);
        var error = RequestErrors.OutOfRange("page_size", request.PageSize, 0, int.MaxValue);
        if (request.PageToken.Length > 0 && last is null)
        {
            error ??= RequestErrors.Invalid("page_token", ShownValue.Of(request.PageToken), "was not issued by this server");
        }

        // Health checks and drains rely on this list: an incomplete one could make an unhealthy cluster look healthy.
        error ??= request.Topic.Length > 0 ? broker.NotReady : context.Caller.CheckAllTopics(broker.Topics);
        if (error is not null)
        {
            return context.Refuse<ListClusterPartitionsResponse>(error);
        }

        int size = request.PageSize == 0 ? PageSizeDefault : Math.Min(request.PageSize, PageSizeMax);
        var response = new ListClusterPartitionsResponse { NodeId = broker.NodeId.Value };
        Caller caller = context.Caller;
        var cluster = await broker.DescribeProgress(request.Topic.Length > 0 ? request.Topic : null, context.CancellationToken);
        foreach (var partition in cluster.Partitions.Where(p => IsRequested(request, p) && caller.MayList(p.Name.Topic)))
        {
            if (last is { } before && !ClusterMessages.IsAfter(partition.Name, before))
            {
                continue;
            }

            if (response.Partitions.Count == size)
            {
                var end = response.Partitions[^1];
                response.NextPageToken = ClusterMessages.PageToken(new TopicPartition(end.Topic, end.Partition));
                break;
            }

            response.Partitions.Add(ClusterMessages.ToInfo(partition));
        }

        return response;
    }

    private static bool IsRequested(ListClusterPartitionsRequest request, ClusterPartition partition) =>
        (request.Topic.Length == 0 || partition.Name.Topic == request.Topic)
        && ((!request.Leaderless && !request.UnderReplicated)
            || (request.Leaderless && ClusterMessages.IsLeaderless(partition))
            || (request.UnderReplicated && ClusterMessages.IsUnderReplicated(partition)));

    private async Task<TransferLeaderResponse> TransferLeader(TransferLeaderRequest request, ServerCallContext context)
    {
        var partition = new TopicPartition(request.Topic, request.Partition);
        var result = await context.ChangesOf(broker).TransferLeader(partition, new NodeId(request.ToNodeId));
        return result.IsOk
            ? new TransferLeaderResponse { LeaderNodeId = result.Value.Value }
            : context.Refuse<TransferLeaderResponse>(result.Error);
    }

    private async Task<SetNodeDrainingResponse> SetNodeDraining(SetNodeDrainingRequest request, ServerCallContext context)
    {
        var error = RequestErrors.OutOfRange("node_id", request.NodeId, 1, int.MaxValue)
            ?? await context.ChangesOf(broker).SetDraining(new NodeId(request.NodeId), request.Draining);
        return error is null ? new SetNodeDrainingResponse() : context.Refuse<SetNodeDrainingResponse>(error);
    }

    private Task<ListConfigResponse> ListConfig(ListConfigRequest request, ServerCallContext context)
    {
        var response = new ListConfigResponse();
        foreach (var value in facts.Config.Values)
        {
            response.Entries.Add(new NodeConfigEntry
            {
                Key = value.Key.Name,
                Value = value.Text,
                Origin = ConfigText.Origin(value.Origin),
                Documentation = value.Key.Documentation,
                Unit = value.Key.Unit,
            });
        }

        return Task.FromResult(response);
    }

    /// <summary>This node, and all others that clients can be sent to.</summary>
    private IEnumerable<Node> KnownNodes(ClusterDescription cluster, GrpcAddresses addresses) => cluster.Nodes
        .Where(node => node.Node == cluster.Self || node.Registered is not null)
        .Select(node => node.Node == cluster.Self ? ThisNode(addresses) : ClusterMessages.ToNode(node.Registered!, addresses));

    private Node ThisNode(GrpcAddresses addresses) => new()
    {
        NodeId = broker.NodeId.Value,
        GrpcAddress = addresses.Of(broker.NodeId, facts.Advertised()),
        Rack = facts.Config.Text(ConfigTable.NodeRack),
        Version = ServerVersion.Text,
    };
}

/// <summary>Information about the running node.</summary>
/// <param name="Config">The effective configuration.</param>
/// <param name="Advertised">HOST:PORT for clients; known once the port is bound.</param>
/// <param name="Uptime">Time since the process started.</param>
/// <param name="DifferingSettings">Names the settings that must be the same on these nodes, and are not.</param>
public sealed record LocalNodeInfo(
    EffectiveConfig Config,
    Func<string> Advertised,
    Func<TimeSpan> Uptime,
    Func<IReadOnlyList<NodeRecord>, IEnumerable<string>> DifferingSettings)
{
    /// <summary>One sentence for each port that is open without encryption or authentication; evaluated on each read.</summary>
    public IEnumerable<string> InsecurePorts { get; init; } = [];

    /// <summary>Storage:DiskLowWatermark.</summary>
    public long DiskLowPercent => Config.Number(ConfigTable.DiskLowWatermark);

    /// <summary>The largest batch that fits in a request. A larger one would end its stream and fail all batches in flight.</summary>
    public long BatchBytesMax => Config.Number(ConfigTable.MaxRequestBytes) - (64 * 1024);

    /// <summary>The largest batch that this node accepts for a topic.</summary>
    public int MessageBytesMaxOf(TopicConfig topic) => (int)Math.Min(topic.AppendBytesMax, BatchBytesMax);
}
