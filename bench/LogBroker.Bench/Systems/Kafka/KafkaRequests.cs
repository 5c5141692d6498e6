using LogBroker.Kafka;
using LogBroker.KafkaWire;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>
/// A partition as a metadata response shows it; <paramref name="Leader"/> is -1 while it has none, <paramref name="InSync"/> counts the
/// replicas that have all of it.
/// </summary>
internal sealed record KafkaPartition(string Topic, int Index, int Leader, int InSync, string? LeaderAddress);

/// <summary>The brokers that a metadata response lists, and the partitions of non-internal topics.</summary>
internal sealed record KafkaMetadata(int Brokers, IReadOnlyList<KafkaPartition> Partitions);

/// <summary>An offset of a partition; <paramref name="Offset"/> is null while the partition returns an error.</summary>
internal sealed record KafkaOffset(string Topic, int Index, long? Offset);

/// <summary>
/// Admin requests that would cost a JVM start with Kafka's own tools. Each opens its own connection, and throws a socket or I/O exception
/// if the broker is unreachable.
/// </summary>
internal static class KafkaRequests
{
    public const long LatestOffset = -1;
    public const long EarliestOffset = -2;

    private const int TimeoutMs = 30_000;

    public static async Task<KafkaMetadata> MetadataAsync(string address, CancellationToken cancellationToken)
    {
        MetadataResponse response = await RequestAsync<MetadataResponse>(address, new MetadataRequest(), 1, cancellationToken);
        Dictionary<int, string> addresses = response.Brokers.ToDictionary(b => b.NodeId, b => $"{b.Host}:{b.Port}");
        return new KafkaMetadata(response.Brokers.Length,
        [
            .. response.Topics.Where(t => !t.IsInternal && !t.Name!.StartsWith("__", StringComparison.Ordinal)).SelectMany(t => t.Partitions
                .Select(p => new KafkaPartition(
                    t.Name!, p.PartitionIndex, p.ErrorCode == 0 ? p.LeaderId : -1, p.IsrNodes.Length,
                    addresses.GetValueOrDefault(p.LeaderId)))),
        ]);
    }

    /// <summary>One offset of each partition. The request must go to their leader.</summary>
    public static async Task<IReadOnlyList<KafkaOffset>> OffsetsAsync(
        string address, IEnumerable<KafkaPartition> partitions, long which, CancellationToken cancellationToken)
    {
        var request = new ListOffsetsRequest
        {
            ReplicaId = -1,
            Topics =
            [
                .. partitions.GroupBy(p => p.Topic).Select(topic => new ListOffsetsRequest.ListOffsetsTopic
                {
                    Name = topic.Key,
                    Partitions =
                    [
                        .. topic.Select(p => new ListOffsetsRequest.ListOffsetsPartition { PartitionIndex = p.Index, Timestamp = which }),
                    ],
                }),
            ],
        };
        ListOffsetsResponse response = await RequestAsync<ListOffsetsResponse>(address, request, 1, cancellationToken);
        return
        [
            .. response.Topics.SelectMany(
                t => t.Partitions.Select(p => new KafkaOffset(t.Name, p.PartitionIndex, p.ErrorCode == 0 ? p.Offset : null))),
        ];
    }

    /// <exception cref="BenchException">It was not made.</exception>
    public static async Task CreateTopicAsync(
        string address,
        string name,
        int partitions,
        int replicas,
        IReadOnlyDictionary<string, string> configs,
        CancellationToken cancellationToken)
    {
        var topic = new CreateTopicsRequest.CreatableTopic
        {
            Name = name,
            NumPartitions = partitions,
            ReplicationFactor = (short)replicas,
            Configs = [.. configs.Select(c => new CreateTopicsRequest.CreatableTopicConfig { Name = c.Key, Value = c.Value })],
        };
        CreateTopicsResponse response = await RequestAsync<CreateTopicsResponse>(
            address, new CreateTopicsRequest { Topics = [topic], TimeoutMs = TimeoutMs }, 2, cancellationToken);
        if (response.Topics is [{ ErrorCode: not 0 } refused])
        {
            throw new BenchException($"topic {name} was not made: {(KafkaError)refused.ErrorCode} {refused.ErrorMessage}");
        }
    }

    /// <summary>Asks for the deletion. The caller sees in the metadata whether it has happened.</summary>
    public static Task DeleteTopicsAsync(string address, IEnumerable<string> names, CancellationToken cancellationToken) =>
        RequestAsync<DeleteTopicsResponse>(
            address, new DeleteTopicsRequest { TopicNames = [.. names], TimeoutMs = TimeoutMs }, 3, cancellationToken);

    /// <summary>Such as <c>Stable</c>; empty while the group's coordinator is not there yet.</summary>
    public static async Task<string> GroupStateAsync(string address, string group, CancellationToken cancellationToken)
    {
        DescribeGroupsResponse response =
            await RequestAsync<DescribeGroupsResponse>(address, new DescribeGroupsRequest { Groups = [group] }, 0, cancellationToken);
        return response.Groups is [{ ErrorCode: 0 } found] ? found.GroupState : "";
    }

    private static async Task<T> RequestAsync<T>(string address, IKafkaMessage request, short version, CancellationToken cancellationToken)
        where T : IKafkaMessage<T>
    {
        await using KafkaConnection connection = await KafkaConnection.OpenAsync(address, cancellationToken);
        return await connection.RequestAsync<T>(request, version, cancellationToken);
    }
}
