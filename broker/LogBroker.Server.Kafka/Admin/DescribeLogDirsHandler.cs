using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>Reports the sizes of the partitions in this node's data directory.</summary>
internal sealed class DescribeLogDirsHandler(KafkaCluster cluster, string directory)
    : KafkaHandler<DescribeLogDirsRequest, DescribeLogDirsResponse>(KafkaApi.DescribeLogDirs, 0, 5)
{
    protected override ValueTask<DescribeLogDirsResponse?> RespondAsync(DescribeLogDirsRequest request, KafkaCall call)
    {
        if (Permissions.CheckCluster(call.Caller) is not null)
        {
            return new(new DescribeLogDirsResponse { ErrorCode = (short)KafkaError.ClusterAuthorizationFailed });
        }

        BrokerStatus status = cluster.Broker.Status;
        IEnumerable<(string Name, int[]? Partitions)> requested = request.Topics is { } topics
            ? topics.GroupBy(t => t.Topic, StringComparer.Ordinal).Select(g => (g.Key, (int[]?)[.. g.SelectMany(t => t.Partitions)]))
            : cluster.TopicsOf(call.Caller).Select(t => (t.Name, (int[]?)null));
        requested = requested.Where(topic => call.Caller.MayDescribeTopic(topic.Name));
        return ValueTask.FromResult<DescribeLogDirsResponse?>(new DescribeLogDirsResponse
        {
            Results =
            [
                new DescribeLogDirsResponse.DescribeLogDirsResult
                {
                    LogDir = directory,
                    Topics = [.. requested.Select(a => Describe(a.Name, a.Partitions)).Where(t => t.Partitions.Length > 0)],
                    TotalBytes = status.DiskTotalBytes,
                    UsableBytes = status.DiskFreeBytes,
                },
            ],
        });
    }

    private DescribeLogDirsResponse.DescribeLogDirsTopic Describe(string name, int[]? partitions)
    {
        var result = new DescribeLogDirsResponse.DescribeLogDirsTopic { Name = name, Partitions = [] };
        if (cluster.Locate(name) is { } locations && cluster.Broker.DescribeTopic(name) is { IsOk: true } topic)
        {
            NodeId self = cluster.Broker.NodeId;
            result.Partitions =
            [
                .. topic.Value.Partitions
                    .Where(p => partitions?.Contains(p.Partition) != false)
                    .Where(p => p.Partition < locations.Partitions.Count && locations.Partitions[p.Partition].Replicas.Contains(self))
                    .Select(p => new DescribeLogDirsResponse.DescribeLogDirsPartition
                    {
                        PartitionIndex = p.Partition,
                        PartitionSize = p.SizeBytes,
                    }),
            ];
        }

        return result;
    }
}
