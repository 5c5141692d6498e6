namespace LogBroker.Kafka.Compare;

/// <summary>Creates the topics that a scenario needs, looks up their ids and epochs, and deletes them at the end.</summary>
internal sealed class ScenarioStage(Scenario scenario)
{
    private const short MetadataVersion = 12;
    private const short CreateTopicsVersion = 5;
    private const short DeleteTopicsVersion = 5;
    private const short ListOffsetsVersion = 1;
    private const short ProduceVersion = 8;
    private const int TimeoutMs = 10_000;
    private static readonly TimeSpan LookTime = TimeSpan.FromSeconds(5);

    private readonly HashSet<string> _topics = [];
    private readonly Dictionary<Guid, string> _ids = [];

    /// <summary>The names of the topics that were looked up, by id.</summary>
    public IReadOnlyDictionary<Guid, string> Ids => _ids;

    /// <summary>Creates a topic, and returns its name once every partition is available.</summary>
    public async Task<string> TopicAsync(string name, int partitions = 1, params (string Key, string Value)[] configs)
    {
        string topic = scenario.Name(name);
        Remember(topic);
        await scenario.QuietAsync<CreateTopicsResponse>(
            new CreateTopicsRequest
            {
                Topics =
                [
                    new()
                    {
                        Name = topic,
                        NumPartitions = partitions,
                        ReplicationFactor = 1,
                        Configs = [.. configs.Select(c => new CreateTopicsRequest.CreatableTopicConfig { Name = c.Key, Value = c.Value })],
                    },
                ],
                TimeoutMs = TimeoutMs,
            },
            CreateTopicsVersion);
        var ends = new ListOffsetsRequest
        {
            ReplicaId = -1,
            Topics =
            [
                new()
                {
                    Name = topic,
                    Partitions =
                    [
                        .. Enumerable.Range(0, partitions)
                            .Select(p => new ListOffsetsRequest.ListOffsetsPartition { PartitionIndex = p, Timestamp = -1 }),
                    ],
                },
            ],
        };
        if (scenario.IsOffered(KafkaApi.ListOffsets, ListOffsetsVersion))
        {
            await TryUntilAsync(
                async () => (await scenario.QuietAsync<ListOffsetsResponse>(ends, ListOffsetsVersion)).Topics is [var response]
                && response.Partitions.Length == partitions && response.Partitions.All(p => p.ErrorCode == 0));
        }

        return topic;
    }

    /// <summary>Registers a topic that the scenario created itself, so that it is deleted at the end too.</summary>
    public void Remember(string topic) => _topics.Add(topic);

    /// <summary>The id of a topic; empty when there is none.</summary>
    public async Task<Guid> IdOfAsync(string topic) => (await LookAsync(topic))?.TopicId ?? Guid.Empty;

    /// <summary>The epoch of the leader of partition 0.</summary>
    public async Task<int> EpochOfAsync(string topic) => (await LookAsync(topic))?.Partitions.FirstOrDefault()?.LeaderEpoch ?? -1;

    /// <summary>Produces a batch without recording the response.</summary>
    public Task WriteAsync(string topic, byte[] batch, int partition = 0) => scenario.QuietAsync<ProduceResponse>(
        new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = TimeoutMs,
            TopicData = [new() { Name = topic, PartitionData = [new() { Index = partition, Records = Scenario.RecordsOf(batch) }] }],
        },
        ProduceVersion);

    /// <summary>Removes the topics, and waits until they are gone.</summary>
    public async Task ClearAsync()
    {
        if (_topics.Count == 0)
        {
            return;
        }

        await scenario.QuietAsync<DeleteTopicsResponse>(
            new DeleteTopicsRequest { TopicNames = [.. _topics], TimeoutMs = TimeoutMs }, DeleteTopicsVersion);
        foreach (string topic in _topics)
        {
            await TryUntilAsync(async () => await LookAsync(topic) is null);
        }
    }

    /// <summary>Waits for a condition, but does not fail at the timeout, because a broker without the API never meets it.</summary>
    public static async Task TryUntilAsync(Func<Task<bool>> isSo)
    {
        try
        {
            await Wait.UntilAsync(isSo, LookTime);
        }
        catch (TimeoutException)
        {
            // The recorded responses will show the difference.
        }
    }

    private async Task<MetadataResponse.MetadataResponseTopic?> LookAsync(string topic)
    {
        var request = new MetadataRequest { Topics = [new() { Name = topic }], AllowAutoTopicCreation = false };
        var response = await scenario.QuietAsync<MetadataResponse>(request, MetadataVersion);
        if (response.Topics is not [{ ErrorCode: 0 } found])
        {
            return null;
        }

        _ids[found.TopicId] = topic;
        return found;
    }
}
