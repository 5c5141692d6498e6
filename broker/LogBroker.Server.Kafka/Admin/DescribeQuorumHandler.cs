using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>Describes the metadata quorum. Only its leader, the controller, knows the replicas' progress.</summary>
internal sealed class DescribeQuorumHandler(KafkaCluster cluster, TimeProvider time)
    : ControllerHandler<DescribeQuorumRequest, DescribeQuorumResponse>(KafkaApi.DescribeQuorum, 0, 2, cluster.Broker)
{
    private const string Listener = "PLAINTEXT";

    protected override ValueTask<DescribeQuorumResponse> ExecuteAsync(
        DescribeQuorumRequest request, Caller caller, BrokerError? forwardError, short version, CancellationToken cancellation) =>
        ValueTask.FromResult((Permissions.CheckCluster(caller) ?? forwardError) is not { } error
            ? new DescribeQuorumResponse
            {
                Topics = Array.ConvertAll(request.Topics, t => new DescribeQuorumResponse.TopicData
                {
                    TopicName = t.TopicName,
                    Partitions = Array.ConvertAll(t.Partitions, p => Describe(t.TopicName, p.PartitionIndex)),
                }),
                Nodes = Array.ConvertAll(cluster.Nodes, n => new DescribeQuorumResponse.Node
                {
                    NodeId = n.Id,
                    Listeners = [new DescribeQuorumResponse.Listener { Name = Listener, Host = n.Host, Port = (ushort)n.Port }],
                }),
            }
            : new DescribeQuorumResponse
            {
                ErrorCode = AdminErrors.CodeOf(error),
                ErrorMessage = error.Message,
                Topics = [],
                Nodes = [],
            });

    private DescribeQuorumResponse.PartitionData Describe(string topic, int partition)
    {
        ClusterDescription description = Broker.DescribeCluster();
        ClusterPartition? metadata = topic == TopicName.ClusterMetadata && partition == 0
            ? description.Partitions.FirstOrDefault(p => p.Name.Topic == topic)
            : null;
        if (metadata is null)
        {
            return Refused(partition, KafkaError.UnknownTopicOrPartition, $"only {TopicName.ClusterMetadata}, partition 0, is described");
        }

        if (metadata.Leader != Broker.NodeId || !Broker.DescribeTopic(topic).IsOk)
        {
            return Refused(partition, KafkaError.NotLeaderOrFollower, $"node {Broker.NodeId} does not lead {topic}");
        }

        long highWatermark = Broker.DescribeTopic(topic).Value.Partitions[0].HighWatermark.Value;
        long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        return new DescribeQuorumResponse.PartitionData
        {
            PartitionIndex = partition,
            LeaderId = metadata.Leader.Value,
            LeaderEpoch = metadata.LeaderEpoch.Value,
            HighWatermark = highWatermark,
            CurrentVoters = [.. metadata.Replicas.Select(node => Describe(description, metadata, node, highWatermark, nowMs))],
            Observers =
            [
                .. description.Nodes.Select(n => n.Node).Except(metadata.Replicas)
                    .Select(node => Describe(description, metadata, node, highWatermark, nowMs)),
            ],
        };
    }

    /// <summary>A replica's state. Its timestamps are unknown until it reports in this epoch; the leader's are the current time.</summary>
    private static DescribeQuorumResponse.ReplicaState Describe(
        ClusterDescription cluster, ClusterPartition metadata, NodeId node, long highWatermark, long nowMs)
    {
        ReplicaProgress? progress = metadata.Progress.FirstOrDefault(p => p.Node == node);
        NodeDescription? description = cluster.Nodes.FirstOrDefault(n => n.Node == node);
        return new DescribeQuorumResponse.ReplicaState
        {
            ReplicaId = node.Value,
            ReplicaDirectoryId = description?.Registered?.Directory.Value ?? Guid.Empty,
            LogEndOffset = progress is null ? -1 : Math.Max(0, highWatermark - progress.LagRecords),
            LastFetchTimestamp = description is null || description.SilentMs < 0 ? -1 : nowMs - description.SilentMs,
            LastCaughtUpTimestamp = progress is null or { IsInSync: false, LagMs: 0 } ? -1 : nowMs - progress.LagMs,
        };
    }

    private static DescribeQuorumResponse.PartitionData Refused(int partition, KafkaError error, string message) => new()
    {
        PartitionIndex = partition,
        ErrorCode = (short)error,
        ErrorMessage = message,
        LeaderId = -1,
        LeaderEpoch = -1,
        HighWatermark = -1,
        CurrentVoters = [],
        Observers = [],
    };
}
