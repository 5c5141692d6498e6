using Creatable = LogBroker.Kafka.CreateTopicsRequest.CreatableTopic;

namespace LogBroker.Kafka.Compare.Scenarios;

/// <summary>Creates, describes and deletes topics.</summary>
internal static class TopicScenarios
{
    public static async Task CreateAsync(Scenario scenario)
    {
        await CallAsync(scenario, "a topic of two partitions", Topic(scenario, "orders", 2));
        await CallAsync(scenario, "the same again", Topic(scenario, "orders", 2));
        await CallAsync(scenario, "a bad name", Topic(scenario, "or ders"));
        await CallAsync(scenario, "no name", new Creatable { NumPartitions = 1, ReplicationFactor = 1 });
        await CallAsync(scenario, "a name with dots", Topic(scenario, "with.dots"));
        await CallAsync(scenario, "the same name with underscores", Topic(scenario, "with_dots"));
        await CallAsync(scenario, "no partitions", Topic(scenario, "none", 0));
        await CallAsync(scenario, "no replicas", Topic(scenario, "none", replicas: 0));
        await CallAsync(scenario, "more replicas than brokers", Topic(scenario, "none", replicas: 2));
        await CallAsync(scenario, "default counts", Topic(scenario, "defaults", -1, -1));
        await CallAsync(scenario, "twice in one request", Topic(scenario, "twice"), Topic(scenario, "twice"));
        await CallAsync(scenario, "a good and a bad one", Topic(scenario, "good"), Topic(scenario, "b@d"));
        await CallAsync(scenario, "only to see whether it would work", isTrial: true, Topic(scenario, "trial"));
        await scenario.CallAsync<MetadataResponse>("it was not made", Named(scenario.Name("trial")));
    }

    public static async Task ConfiguredAsync(Scenario scenario)
    {
        await CallAsync(scenario, "compacted", Topic(scenario, "compacted", 1, 1, ("cleanup.policy", "compact")));
        (string, string?)[] ofStreams =
            [("cleanup.policy", "compact,delete"), ("segment.bytes", "52428800"), ("message.timestamp.type", "CreateTime")];
        await CallAsync(scenario, "as Streams makes them", Topic(scenario, "streams", 1, 1, ofStreams));
        await CallAsync(scenario, "a key that does not exist", Topic(scenario, "none", 1, 1, ("no.such.key", "1")));
        await CallAsync(scenario, "a bad value", Topic(scenario, "none", 1, 1, ("retention.ms", "soon")));
        await CallAsync(scenario, "a value out of range", Topic(scenario, "none", 1, 1, ("retention.ms", "-2")));
        await CallAsync(scenario, "a null as value", Topic(scenario, "none", 1, 1, ("retention.ms", null)));
        await CallAsync(scenario, "given replicas", Placed(scenario, "placed", [1], [1]));
        await CallAsync(scenario, "given replicas, unknown broker", Placed(scenario, "none", [9]));
        await CallAsync(scenario, "given replicas, a broker twice", Placed(scenario, "none", [1, 1]));
        var counted = Placed(scenario, "none", [1]);
        counted.NumPartitions = 1;
        await CallAsync(scenario, "given replicas and a count", counted);
        var gap = Placed(scenario, "none", [1], [1]);
        gap.Assignments[1].PartitionIndex = 2;
        await CallAsync(scenario, "given replicas with a gap", gap);
    }

    public static async Task MetadataAsync(Scenario scenario)
    {
        string orders = await scenario.Stage.TopicAsync("orders", 2);
        string bills = await scenario.Stage.TopicAsync("bills");
        await scenario.CallAsync<MetadataResponse>("a topic", Named(orders));
        await scenario.CallAsync<MetadataResponse>("two topics", Named(orders, bills));
        await scenario.CallAsync<MetadataResponse>("a bad name", Named("b@d"));
        var all = await scenario.CallAsync<MetadataResponse>("all topics", new MetadataRequest());
        all.Topics = [.. all.Topics.Where(t => t.Name?.EndsWith(scenario.Suffix, StringComparison.Ordinal) == true)];
        if (scenario.VersionOf(KafkaApi.Metadata) > 0)
        {
            await scenario.CallAsync<MetadataResponse>("no topics", new MetadataRequest { Topics = [] });
        }

        if (scenario.Level == VersionLevel.Highest)
        {
            await scenario.CallAsync<MetadataResponse>("a topic by its id", ById(await scenario.Stage.IdOfAsync(orders)));
            await scenario.CallAsync<MetadataResponse>("an id that is not there", ById(new Guid(1, 2, 3, new byte[8])));
            var rights = Named(orders);
            rights.IncludeTopicAuthorizedOperations = true;
            await scenario.CallAsync<MetadataResponse>("with what the client may do", rights);
        }

        // Version 0 cannot turn off automatic topic creation.
        scenario.Stage.Remember(scenario.Name("missing"));
        await scenario.CallAsync<MetadataResponse>("a topic that is not there", Named(scenario.Name("missing")));
        var made = Named(scenario.Name("by-itself"));
        made.AllowAutoTopicCreation = true;
        scenario.Stage.Remember(scenario.Name("by-itself"));
        await scenario.PollAsync<MetadataResponse>(
            "a topic that makes itself", made, m => m.Topics.All(t => t.ErrorCode == 0 && t.Partitions.All(p => p.LeaderId > 0)));
    }

    public static async Task DescribeAsync(Scenario scenario)
    {
        string orders = await scenario.Stage.TopicAsync("orders", 3);
        string bills = await scenario.Stage.TopicAsync("bills", 2);
        await scenario.CallAsync<DescribeClusterResponse>("the cluster", new DescribeClusterRequest());
        await scenario.CallAsync<DescribeClusterResponse>(
            "the cluster and what the client may do", new DescribeClusterRequest { IncludeClusterAuthorizedOperations = true });
        var topics = new DescribeTopicPartitionsRequest { Topics = [new() { Name = orders }, new() { Name = bills }] };
        await scenario.CallAsync<DescribeTopicPartitionsResponse>("two topics", topics);
        topics.ResponsePartitionLimit = 3;
        await scenario.CallAsync<DescribeTopicPartitionsResponse>("two topics, three partitions at most", topics);
        topics.Cursor = new() { TopicName = orders, PartitionIndex = 1 };
        await scenario.CallAsync<DescribeTopicPartitionsResponse>("from a partition on", topics);
        await scenario.CallAsync<DescribeTopicPartitionsResponse>(
            "a topic that is not there", new DescribeTopicPartitionsRequest { Topics = [new() { Name = scenario.Name("missing") }] });
    }

    public static async Task GrowAsync(Scenario scenario)
    {
        string orders = await scenario.Stage.TopicAsync("orders", 2);
        await GrowAsync(scenario, "only to see whether it would work", orders, 4, isTrial: true);
        await GrowAsync(scenario, "one more", orders, 3);
        await GrowAsync(scenario, "as many as there are", orders, 3);
        await GrowAsync(scenario, "fewer", orders, 1);
        await GrowAsync(scenario, "a topic that is not there", scenario.Name("missing"), 2);
        await GrowAsync(scenario, "with replicas", orders, 4, isTrial: false, [1]);
        await GrowAsync(scenario, "with replicas for too many", orders, 5, isTrial: false, [1], [1]);
        await GrowAsync(scenario, "with an unknown broker", orders, 5, isTrial: false, [7]);
        await scenario.PollAsync<MetadataResponse>(
            "what came of it", Named(orders), m => m.Topics.All(t => t.Partitions.Length == 4 && t.Partitions.All(p => p.LeaderId > 0)));
    }

    public static async Task DeleteAsync(Scenario scenario)
    {
        string orders = await scenario.Stage.TopicAsync("orders");
        var missing = new Guid(3, 2, 1, new byte[8]);
        await DeleteAsync(scenario, "a topic", orders);
        await scenario.PollAsync<MetadataResponse>("it is gone", Named(orders), m => m.Topics.All(t => t.ErrorCode != 0));
        await DeleteAsync(scenario, "the same again", orders);
        if (scenario.Level == VersionLevel.Highest)
        {
            string bills = await scenario.Stage.TopicAsync("bills");
            var id = await scenario.Stage.IdOfAsync(bills);
            await scenario.CallAsync<DeleteTopicsResponse>(
                "by its id", new DeleteTopicsRequest { Topics = [new() { TopicId = id }], TimeoutMs = 10_000 });
            await scenario.CallAsync<DeleteTopicsResponse>(
                "by an id that is not there", new DeleteTopicsRequest { Topics = [new() { TopicId = missing }], TimeoutMs = 10_000 });
            await scenario.CallAsync<DeleteTopicsResponse>(
                "by name and id", new DeleteTopicsRequest { Topics = [new() { Name = bills, TopicId = missing }], TimeoutMs = 10_000 });
        }
    }

    /// <summary>Requests the metadata of topics by name, without creating them.</summary>
    public static MetadataRequest Named(params string[] topics) => new()
    {
        Topics = [.. topics.Select(t => new MetadataRequest.MetadataRequestTopic { Name = t })],
        AllowAutoTopicCreation = false,
    };

    private static MetadataRequest ById(Guid id) => new() { Topics = [new() { TopicId = id }], AllowAutoTopicCreation = false };

    private static Task CallAsync(Scenario scenario, string what, params Creatable[] topics) =>
        CallAsync(scenario, what, isTrial: false, topics);

    private static async Task CallAsync(Scenario scenario, string what, bool isTrial, params Creatable[] topics)
    {
        const sbyte OfTopic = 1;
        foreach (var topic in topics.Where(t => t.Name.Length > 0))
        {
            scenario.Stage.Remember(topic.Name);
        }

        var response = await scenario.CallAsync<CreateTopicsResponse>(
            what, new CreateTopicsRequest { Topics = topics, TimeoutMs = 10_000, ValidateOnly = isTrial });

        // Another scenario covers the defaults.
        foreach (var topic in response.Topics)
        {
            topic.Configs = topic.Configs?.Where(c => c.ConfigSource == OfTopic).ToArray();
        }
    }

    private static Task GrowAsync(Scenario scenario, string what, string topic, int count, bool isTrial = false, params int[][] brokers) =>
        scenario.CallAsync<CreatePartitionsResponse>(what, new CreatePartitionsRequest
        {
            Topics =
            [
                new()
                {
                    Name = topic,
                    Count = count,
                    Assignments = brokers.Length == 0
                        ? null
                        : [.. brokers.Select(b => new CreatePartitionsRequest.CreatePartitionsAssignment { BrokerIds = b })],
                },
            ],
            TimeoutMs = 10_000,
            ValidateOnly = isTrial,
        });

    private static Task DeleteAsync(Scenario scenario, string what, string topic) => scenario.CallAsync<DeleteTopicsResponse>(
        what, new DeleteTopicsRequest { Topics = [new() { Name = topic }], TopicNames = [topic], TimeoutMs = 10_000 });

    private static Creatable Topic(
        Scenario scenario, string name, int partitions = 1, short replicas = 1, params (string Key, string? Value)[] configs) => new()
        {
            Name = scenario.Name(name),
            NumPartitions = partitions,
            ReplicationFactor = replicas,
            Configs = [.. configs.Select(c => new CreateTopicsRequest.CreatableTopicConfig { Name = c.Key, Value = c.Value })],
        };

    private static Creatable Placed(Scenario scenario, string name, params int[][] brokers)
    {
        var topic = Topic(scenario, name, -1, -1);
        topic.Assignments =
        [
            .. brokers.Select((b, i) => new CreateTopicsRequest.CreatableReplicaAssignment { PartitionIndex = i, BrokerIds = b }),
        ];
        return topic;
    }
}
