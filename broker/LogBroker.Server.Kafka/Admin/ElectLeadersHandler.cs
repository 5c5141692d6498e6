using System.Buffers;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>
/// Moves leadership to the preferred leaders. Only a partition's current leader can do that, so the request is split by leader and
/// forwarded.
/// </summary>
internal sealed class ElectLeadersHandler(KafkaCluster cluster)
    : KafkaHandler<ElectLeadersRequest, ElectLeadersResponse>(KafkaApi.ElectLeaders, 0, 2), IForwardedRequestHandler
{
    private const sbyte Preferred = 0;
    private const sbyte Unclean = 1;

    public Task<IKafkaMessage> ExecuteAsync(in ReadOnlySequence<byte> body, Caller caller, short version, CancellationToken cancellation)
    {
        var reader = new KafkaReader(body);
        return ExecuteLocallyAsync(ElectLeadersRequest.Read(ref reader, version), caller, cancellation);
    }

    protected override async ValueTask<ElectLeadersResponse?> RespondAsync(ElectLeadersRequest request, KafkaCall call)
    {
        if (Permissions.CheckCluster(call.Caller) is { } denied)
        {
            ElectLeadersResponse refused = ToWire(PartitionsOf(request).Select(partition => (partition, AdminErrors.Of(denied))));
            refused.ErrorCode = AdminErrors.CodeOf(denied);
            return refused;
        }

        bool isAll = request.TopicPartitions is null;
        TopicPartition[] partitions = isAll
            ? [.. cluster.TopicsOf(call.Caller).SelectMany(
                t => Enumerable.Range(0, t.PartitionCount).Select(i => new TopicPartition(t.Name, i)))]
            : [.. PartitionsOf(request).Distinct()];
        var results = new List<(TopicPartition Partition, AdminError Error)>();
        var byLeader = new Dictionary<NodeId, List<TopicPartition>>();
        foreach (TopicPartition partition in partitions)
        {
            if (Permissions.CheckTopic(call.Caller, partition.Topic) is { } topicDenied)
            {
                results.Add((partition, AdminErrors.Of(topicDenied)));
            }
            else if (Precheck(partition, request.ElectionType, out NodeId leader) is { } decided)
            {
                results.Add((partition, decided));
            }
            else if (byLeader.TryGetValue(leader, out List<TopicPartition>? ofLeader))
            {
                ofLeader.Add(partition);
            }
            else
            {
                byLeader.Add(leader, [partition]);
            }
        }

        foreach ((NodeId leader, List<TopicPartition> ofLeader) in byLeader)
        {
            results.AddRange(leader == cluster.Broker.NodeId
                ? await TransferAsync(ofLeader, call.Caller, call.Aborted)
                : await ForwardAsync(leader, ofLeader, call));
        }

        // A request for all partitions omits those that needed no election.
        return ToWire(isAll ? results.Where(r => r.Error.Code != (short)KafkaError.ElectionNotNeeded) : results);
    }

    /// <summary>The result if it can be decided locally, or null if the leader has to transfer leadership.</summary>
    private AdminError? Precheck(TopicPartition partition, sbyte type, out NodeId leader)
    {
        leader = NodeId.None;
        if (type is not (Preferred or Unclean))
        {
            return AdminErrors.Create(KafkaError.InvalidRequest, $"election type {type} is neither 0, preferred, nor 1, unclean");
        }

        if (cluster.Locate(partition.Topic) is not { } locations || (uint)partition.Partition >= (uint)locations.Partitions.Count)
        {
            return AdminErrors.Create(KafkaError.UnknownTopicOrPartition, $"partition {partition} does not exist");
        }

        PartitionLocation location = locations.Partitions[partition.Partition];
        leader = location.Leader;
        NodeId preferred = location.Replicas[0];
        if (type == Unclean)
        {
            return leader == NodeId.None
                ? AdminErrors.Create(
                    KafkaError.EligibleLeadersNotAvailable, "a leader is elected when a majority of the replicas is available")
                : AdminErrors.Create(KafkaError.ElectionNotNeeded, $"node {leader} leads it");
        }

        if (leader == preferred)
        {
            return AdminErrors.Create(KafkaError.ElectionNotNeeded, $"node {preferred}, the preferred leader, leads it");
        }

        if (leader == NodeId.None || !cluster.Broker.Nodes.Any(n => n.Node == preferred))
        {
            return AdminErrors.Create(KafkaError.PreferredLeaderNotAvailable, $"node {preferred}, the preferred leader, is not available");
        }

        return null;
    }

    private static IEnumerable<TopicPartition> PartitionsOf(ElectLeadersRequest request) =>
        (request.TopicPartitions ?? []).SelectMany(t => t.Partitions.Select(i => new TopicPartition(t.Topic, i)));

    private async Task<IKafkaMessage> ExecuteLocallyAsync(ElectLeadersRequest request, Caller caller, CancellationToken cancellation) =>
        ToWire(await TransferAsync([.. PartitionsOf(request)], caller, cancellation));

    private Task<(TopicPartition Partition, AdminError Error)[]> TransferAsync(
        List<TopicPartition> partitions, Caller caller, CancellationToken cancellation) =>
        Task.WhenAll(partitions.Select(async partition =>
        {
            Result<NodeId> moved = await new AuditedChanges(cluster.Broker, caller, cancellation).TransferLeader(partition, NodeId.None);
            return (partition, moved.Error is { Code: ErrorCode.Timeout } timeout
                ? AdminErrors.Create(KafkaError.PreferredLeaderNotAvailable, timeout.Message)
                : AdminErrors.Of(moved.Error));
        }));

    private async ValueTask<IEnumerable<(TopicPartition Partition, AdminError Error)>> ForwardAsync(
        NodeId leader, List<TopicPartition> partitions, KafkaCall call)
    {
        var request = new ElectLeadersRequest
        {
            TopicPartitions =
            [
                .. partitions.GroupBy(p => p.Topic, StringComparer.Ordinal).Select(g => new ElectLeadersRequest.ElectedTopic
                {
                    Topic = g.Key,
                    Partitions = [.. g.Select(p => p.Partition)],
                }),
            ],
        };
        Result<ElectLeadersResponse> response = await ForwardedRequests.ForwardAsync<ElectLeadersRequest, ElectLeadersResponse>(
            cluster.Broker, leader, Api, call.Version, request, call.Caller, call.Aborted);
        return response.IsOk
            ? response.Value.ReplicaElectionResults.SelectMany(t => t.PartitionResult.Select(
                p => (new TopicPartition(t.Topic, p.PartitionId), new AdminError(p.ErrorCode, p.ErrorMessage))))
            : partitions.Select(p => (p, AdminErrors.Of(response.Error)));
    }

    private static ElectLeadersResponse ToWire(IEnumerable<(TopicPartition Partition, AdminError Error)> results) => new()
    {
        ReplicaElectionResults =
        [
            .. results.GroupBy(r => r.Partition.Topic, StringComparer.Ordinal).Select(g => new ElectLeadersResponse.ReplicaElectionResult
            {
                Topic = g.Key,
                PartitionResult =
                [
                    .. g.Select(r => new ElectLeadersResponse.PartitionResult
                    {
                        PartitionId = r.Partition.Partition,
                        ErrorCode = r.Error.Code,
                        ErrorMessage = r.Error.Message,
                    }),
                ],
            }),
        ],
    };
}
