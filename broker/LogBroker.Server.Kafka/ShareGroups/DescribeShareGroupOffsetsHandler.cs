using LogBroker.Coordinators;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Queues;
using LogBroker.Server.Security;
using Request = LogBroker.Kafka.DescribeShareGroupOffsetsRequest;
using Response = LogBroker.Kafka.DescribeShareGroupOffsetsResponse;

namespace LogBroker.Server.Kafka;

/// <summary>DescribeShareGroupOffsets: the lowest unfinished offset and the lag of each partition, as its leader has them.</summary>
internal sealed class DescribeShareGroupOffsetsHandler(KafkaCluster cluster)
    : KafkaHandler<Request, Response>(KafkaApi.DescribeShareGroupOffsets, Request.VersionMin, Request.VersionMax)
{
    private static readonly TimeSpan LoadTimeMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LoadPollInterval = TimeSpan.FromMilliseconds(50);

    protected override async ValueTask<Response?> RespondAsync(Request request, KafkaCall call)
    {
        Request.RequestedGroup[] groups = [.. request.Groups.DistinctBy(group => group.GroupId)];
        BrokerError?[] errors = Array.ConvertAll(
            groups, g => Permissions.CheckGroup(call.Caller, g.GroupId) ?? GroupChecks.GroupId(g.GroupId) ?? cluster.Broker.NotReady);
        var queues = (await DescribeAsync([.. groups.Where((_, i) => errors[i] is null).Select(group => group.GroupId)], call.Aborted))
            .ToDictionary(status => status.Queue.Name, status => status.Partitions, StringComparer.Ordinal);
        return new Response
        {
            Groups = [.. groups.Zip(errors, (group, error) => new Response.GroupResult
            {
                GroupId = group.GroupId,
                ErrorCode = ShareErrors.OfGroup(error),
                ErrorMessage = error?.Message,
                Topics = error is null ? [.. TopicsOf(group, queues.GetValueOrDefault(group.GroupId, []), call.Caller)] : [],
            })],
        };
    }

    /// <summary>Waits a moment for leaders that are loading a queue's state, because tools do not retry a partition's error.</summary>
    private async Task<IReadOnlyList<QueueStatus>> DescribeAsync(string[] groups, CancellationToken cancellation)
    {
        using var deadline = new CancellationTokenSource(LoadTimeMax);
        while (true)
        {
            IReadOnlyList<QueueStatus> queues = await cluster.Broker.Queues.Describe(groups, cancellation);
            if (deadline.IsCancellationRequested || queues.All(queue => queue.Partitions.All(p => p.Counts is not null)))
            {
                return queues;
            }

            await Task.Delay(LoadPollInterval, cancellation);
        }
    }

    private IEnumerable<Response.TopicResult> TopicsOf(Request.RequestedGroup group, IReadOnlyList<QueuePartitionStatus> all, Caller caller)
    {
        var statuses = all.ToDictionary(status => status.Partition);
        IEnumerable<Request.RequestedTopic> requested = group.Topics ?? all
            .GroupBy(status => status.Partition.Topic, status => status.Partition.Partition)
            .Where(topic => Permissions.AllowsTopic(caller, topic.Key))
            .Select(topic => new Request.RequestedTopic { TopicName = topic.Key, Partitions = [.. topic] });
        foreach (Request.RequestedTopic topic in requested)
        {
            BrokerError? denied = Permissions.CheckTopic(caller, topic.TopicName);
            yield return new Response.TopicResult
            {
                TopicName = topic.TopicName,
                TopicId = denied is null ? cluster.Find(topic.TopicName)?.Id.Value ?? default : default,
                Partitions = Array.ConvertAll(topic.Partitions, index =>
                    denied is null && statuses.TryGetValue(new TopicPartition(topic.TopicName, index), out QueuePartitionStatus? status)
                        ? ToWire(status)
                        : WithoutOffset(index, AdminErrors.Of(denied))),
            };
        }
    }

    private Response.PartitionResult ToWire(QueuePartitionStatus status) => status.Counts is not { } counts
        ? WithoutOffset(status.Partition.Partition, AdminErrors.Create(KafkaError.LeaderNotAvailable, status.Detail))
        : new()
        {
            PartitionIndex = status.Partition.Partition,
            StartOffset = counts.Start,
            LeaderEpoch = cluster.Broker.Find(status.Partition).LeaderEpoch.Value,
            Lag = counts.Unfinished,
        };

    private static Response.PartitionResult WithoutOffset(int partition, AdminError error) =>
        new() { PartitionIndex = partition, StartOffset = -1, LeaderEpoch = -1, ErrorCode = error.Code, ErrorMessage = error.Message };
}
