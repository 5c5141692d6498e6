using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>Describes partitions in pages, ordered by topic and partition number.</summary>
internal sealed class DescribeTopicPartitionsHandler(KafkaCluster cluster)
    : KafkaHandler<DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse>(KafkaApi.DescribeTopicPartitions, 0, 0)
{
    private const int PartitionsMax = 2_000;

    protected override ValueTask<DescribeTopicPartitionsResponse?> RespondAsync(DescribeTopicPartitionsRequest request, KafkaCall call)
    {
        KafkaNode[] nodes = cluster.Nodes;
        int limit = Math.Clamp(request.ResponsePartitionLimit, 1, PartitionsMax);
        var topics = new List<DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponseTopic>();
        DescribeTopicPartitionsResponse.Cursor? next = null;
        foreach (string name in NamesOf(request, call.Caller))
        {
            if (limit == 0)
            {
                next = new DescribeTopicPartitionsResponse.Cursor { TopicName = name };
                break;
            }

            if (Permissions.CheckTopic(call.Caller, name) is not null)
            {
                topics.Add(new() { Name = name, ErrorCode = (short)KafkaError.TopicAuthorizationFailed });
                continue;
            }

            int first = name == request.Cursor?.TopicName ? Math.Max(0, request.Cursor.PartitionIndex) : 0;
            DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponseTopic topic =
                Describe(name, first, limit, nodes, out int nextPartition);
            topic.TopicAuthorizedOperations = call.AuthorizedOperations(isRequested: true, AccessResource.Topic, name);
            topics.Add(topic);
            limit -= topic.Partitions.Length;
            if (nextPartition >= 0)
            {
                next = new DescribeTopicPartitionsResponse.Cursor { TopicName = name, PartitionIndex = nextPartition };
                break;
            }
        }

        return ValueTask.FromResult<DescribeTopicPartitionsResponse?>(
            new DescribeTopicPartitionsResponse { Topics = [.. topics], NextCursor = next });
    }

    /// <summary>The topics from the cursor on, in order; all when none is named.</summary>
    private IEnumerable<string> NamesOf(DescribeTopicPartitionsRequest request, Caller caller)
    {
        IEnumerable<string> names = request.Topics.Length == 0
            ? cluster.TopicsOf(caller).Select(t => t.Name)
            : request.Topics.Select(t => t.Name).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);
        return request.Cursor is { } cursor ? names.SkipWhile(n => string.CompareOrdinal(n, cursor.TopicName) < 0) : names;
    }

    /// <summary>Describes up to <c>limit</c> partitions from <c>first</c>. <c>nextPartition</c> is the next one, or -1.</summary>
    private DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponseTopic Describe(
        string name, int first, int limit, KafkaNode[] nodes, out int nextPartition)
    {
        nextPartition = -1;
        if (cluster.Locate(name) is not { } locations)
        {
            KafkaError error = TopicName.Check(name) is null ? KafkaError.UnknownTopicOrPartition : KafkaError.InvalidTopicException;
            return new DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponseTopic
            {
                ErrorCode = (short)error,
                Name = name,
                IsInternal = TopicName.IsInternal(name),
                Partitions = [],
            };
        }

        int count = Math.Clamp(locations.Partitions.Count - first, 0, limit);
        nextPartition = first + count < locations.Partitions.Count ? first + count : -1;
        return new DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponseTopic
        {
            Name = name,
            TopicId = locations.Topic.Id.Value,
            IsInternal = locations.Topic.IsInternal,
            Partitions = [.. Enumerable.Range(first, count).Select(i => ToWire(locations, i, nodes))],
        };
    }

    private static DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponsePartition ToWire(
        TopicLocations locations, int index, KafkaNode[] nodes)
    {
        KafkaPartitionInfo info = KafkaCluster.PartitionOf(locations, index, nodes);
        return new DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponsePartition
        {
            ErrorCode = (short)info.Error,
            PartitionIndex = index,
            LeaderId = info.Leader,
            LeaderEpoch = info.LeaderEpoch,
            ReplicaNodes = info.Replicas,
            IsrNodes = info.InSync,
            EligibleLeaderReplicas = [],
            LastKnownElr = [],
            OfflineReplicas = info.Offline,
        };
    }
}
