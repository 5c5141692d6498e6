using Creatable = LogBroker.Kafka.CreateTopicsRequest.CreatableTopic;

namespace LogBroker.Kafka.Compare.Scenes;

/// <summary>Topics are made, looked at and deleted.</summary>
internal static class TopicScenes
{
    public static async Task CreateAsync(Scene scene)
    {
        await AskAsync(scene, "a topic of two partitions", Topic(scene, "orders", 2));
        await AskAsync(scene, "the same again", Topic(scene, "orders", 2));
        await AskAsync(scene, "a bad name", Topic(scene, "or ders"));
        await AskAsync(scene, "no name", new Creatable { NumPartitions = 1, ReplicationFactor = 1 });
        await AskAsync(scene, "a name with dots", Topic(scene, "with.dots"));
        await AskAsync(scene, "the same name with underscores", Topic(scene, "with_dots"));
        await AskAsync(scene, "no partitions", Topic(scene, "none", 0));
        await AskAsync(scene, "no replicas", Topic(scene, "none", replicas: 0));
        await AskAsync(scene, "more replicas than brokers", Topic(scene, "none", replicas: 2));
        await AskAsync(scene, "default counts", Topic(scene, "defaults", -1, -1));
        await AskAsync(scene, "twice in one request", Topic(scene, "twice"), Topic(scene, "twice"));
        await AskAsync(scene, "a good and a bad one", Topic(scene, "good"), Topic(scene, "b@d"));
        await AskAsync(scene, "only to see whether it would work", isTrial: true, Topic(scene, "trial"));
        await scene.AskAsync<MetadataResponse>("it was not made", Named(scene.Name("trial")));
    }

    public static async Task ConfiguredAsync(Scene scene)
    {
        await AskAsync(scene, "compacted", Topic(scene, "compacted", 1, 1, ("cleanup.policy", "compact")));
        (string, string?)[] ofStreams =
            [("cleanup.policy", "compact,delete"), ("segment.bytes", "52428800"), ("message.timestamp.type", "CreateTime")];
        await AskAsync(scene, "as Streams makes them", Topic(scene, "streams", 1, 1, ofStreams));
        await AskAsync(scene, "a key that does not exist", Topic(scene, "none", 1, 1, ("no.such.key", "1")));
        await AskAsync(scene, "a bad value", Topic(scene, "none", 1, 1, ("retention.ms", "soon")));
        await AskAsync(scene, "a value out of range", Topic(scene, "none", 1, 1, ("retention.ms", "-2")));
        await AskAsync(scene, "a null as value", Topic(scene, "none", 1, 1, ("retention.ms", null)));
        await AskAsync(scene, "given replicas", Placed(scene, "placed", [1], [1]));
        await AskAsync(scene, "given replicas, unknown broker", Placed(scene, "none", [9]));
        await AskAsync(scene, "given replicas, a broker twice", Placed(scene, "none", [1, 1]));
        var counted = Placed(scene, "none", [1]);
        counted.NumPartitions = 1;
        await AskAsync(scene, "given replicas and a count", counted);
        var gap = Placed(scene, "none", [1], [1]);
        gap.Assignments[1].PartitionIndex = 2;
        await AskAsync(scene, "given replicas with a gap", gap);
    }

    public static async Task MetadataAsync(Scene scene)
    {
        string orders = await scene.Stage.TopicAsync("orders", 2);
        string bills = await scene.Stage.TopicAsync("bills");
        await scene.AskAsync<MetadataResponse>("a topic", Named(orders));
        await scene.AskAsync<MetadataResponse>("two topics", Named(orders, bills));
        await scene.AskAsync<MetadataResponse>("a bad name", Named("b@d"));
        var all = await scene.AskAsync<MetadataResponse>("all topics", new MetadataRequest());
        all.Topics = [.. all.Topics.Where(t => t.Name?.EndsWith(scene.Suffix, StringComparison.Ordinal) == true)];
        if (scene.VersionOf(KafkaApi.Metadata) > 0)
        {
            await scene.AskAsync<MetadataResponse>("no topics", new MetadataRequest { Topics = [] });
        }

        if (scene.Level == VersionLevel.Highest)
        {
            await scene.AskAsync<MetadataResponse>("a topic by its id", ById(await scene.Stage.IdOfAsync(orders)));
            await scene.AskAsync<MetadataResponse>("an id that is not there", ById(new Guid(1, 2, 3, new byte[8])));
            var rights = Named(orders);
            rights.IncludeTopicAuthorizedOperations = true;
            await scene.AskAsync<MetadataResponse>("with what the client may do", rights);
        }

        // Version 0 cannot say that none is to be made.
        scene.Stage.Remember(scene.Name("missing"));
        await scene.AskAsync<MetadataResponse>("a topic that is not there", Named(scene.Name("missing")));
        var made = Named(scene.Name("by-itself"));
        made.AllowAutoTopicCreation = true;
        scene.Stage.Remember(scene.Name("by-itself"));
        await scene.AskUntilAsync<MetadataResponse>(
            "a topic that makes itself", made, m => m.Topics.All(t => t.ErrorCode == 0 && t.Partitions.All(p => p.LeaderId > 0)));
    }

    public static async Task DescribeAsync(Scene scene)
    {
        string orders = await scene.Stage.TopicAsync("orders", 3);
        string bills = await scene.Stage.TopicAsync("bills", 2);
        await scene.AskAsync<DescribeClusterResponse>("the cluster", new DescribeClusterRequest());
        await scene.AskAsync<DescribeClusterResponse>(
            "the cluster and what the client may do", new DescribeClusterRequest { IncludeClusterAuthorizedOperations = true });
        var topics = new DescribeTopicPartitionsRequest { Topics = [new() { Name = orders }, new() { Name = bills }] };
        await scene.AskAsync<DescribeTopicPartitionsResponse>("two topics", topics);
        topics.ResponsePartitionLimit = 3;
        await scene.AskAsync<DescribeTopicPartitionsResponse>("two topics, three partitions at most", topics);
        topics.Cursor = new() { TopicName = orders, PartitionIndex = 1 };
        await scene.AskAsync<DescribeTopicPartitionsResponse>("from a partition on", topics);
        await scene.AskAsync<DescribeTopicPartitionsResponse>(
            "a topic that is not there", new DescribeTopicPartitionsRequest { Topics = [new() { Name = scene.Name("missing") }] });
    }

    public static async Task GrowAsync(Scene scene)
    {
        string orders = await scene.Stage.TopicAsync("orders", 2);
        await GrowAsync(scene, "only to see whether it would work", orders, 4, isTrial: true);
        await GrowAsync(scene, "one more", orders, 3);
        await GrowAsync(scene, "as many as there are", orders, 3);
        await GrowAsync(scene, "fewer", orders, 1);
        await GrowAsync(scene, "a topic that is not there", scene.Name("missing"), 2);
        await GrowAsync(scene, "with replicas", orders, 4, isTrial: false, [1]);
        await GrowAsync(scene, "with replicas for too many", orders, 5, isTrial: false, [1], [1]);
        await GrowAsync(scene, "with an unknown broker", orders, 5, isTrial: false, [7]);
        await scene.AskUntilAsync<MetadataResponse>(
            "what came of it", Named(orders), m => m.Topics.All(t => t.Partitions.Length == 4 && t.Partitions.All(p => p.LeaderId > 0)));
    }

    public static async Task DeleteAsync(Scene scene)
    {
        string orders = await scene.Stage.TopicAsync("orders");
        var missing = new Guid(3, 2, 1, new byte[8]);
        await DeleteAsync(scene, "a topic", orders);
        await scene.AskUntilAsync<MetadataResponse>("it is gone", Named(orders), m => m.Topics.All(t => t.ErrorCode != 0));
        await DeleteAsync(scene, "the same again", orders);
        if (scene.Level == VersionLevel.Highest)
        {
            string bills = await scene.Stage.TopicAsync("bills");
            var id = await scene.Stage.IdOfAsync(bills);
            await scene.AskAsync<DeleteTopicsResponse>(
                "by its id", new DeleteTopicsRequest { Topics = [new() { TopicId = id }], TimeoutMs = 10_000 });
            await scene.AskAsync<DeleteTopicsResponse>(
                "by an id that is not there", new DeleteTopicsRequest { Topics = [new() { TopicId = missing }], TimeoutMs = 10_000 });
            await scene.AskAsync<DeleteTopicsResponse>(
                "by name and id", new DeleteTopicsRequest { Topics = [new() { Name = bills, TopicId = missing }], TimeoutMs = 10_000 });
        }
    }

    /// <summary>Asks for topics by name, and makes none.</summary>
    public static MetadataRequest Named(params string[] topics) => new()
    {
        Topics = [.. topics.Select(t => new MetadataRequest.MetadataRequestTopic { Name = t })],
        AllowAutoTopicCreation = false,
    };

    private static MetadataRequest ById(Guid id) => new() { Topics = [new() { TopicId = id }], AllowAutoTopicCreation = false };

    private static Task AskAsync(Scene scene, string what, params Creatable[] topics) => AskAsync(scene, what, isTrial: false, topics);

    private static async Task AskAsync(Scene scene, string what, bool isTrial, params Creatable[] topics)
    {
        const sbyte OfTopic = 1;
        foreach (var topic in topics.Where(t => t.Name.Length > 0))
        {
            scene.Stage.Remember(topic.Name);
        }

        var response = await scene.AskAsync<CreateTopicsResponse>(
            what, new CreateTopicsRequest { Topics = topics, TimeoutMs = 10_000, ValidateOnly = isTrial });

        // The defaults are another scene.
        foreach (var topic in response.Topics)
        {
            topic.Configs = topic.Configs?.Where(c => c.ConfigSource == OfTopic).ToArray();
        }
    }

    private static Task GrowAsync(Scene scene, string what, string topic, int count, bool isTrial = false, params int[][] brokers) =>
        scene.AskAsync<CreatePartitionsResponse>(what, new CreatePartitionsRequest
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

    private static Task DeleteAsync(Scene scene, string what, string topic) => scene.AskAsync<DeleteTopicsResponse>(
        what, new DeleteTopicsRequest { Topics = [new() { Name = topic }], TopicNames = [topic], TimeoutMs = 10_000 });

    private static Creatable Topic(
        Scene scene, string name, int partitions = 1, short replicas = 1, params (string Key, string? Value)[] configs) => new()
        {
            Name = scene.Name(name),
            NumPartitions = partitions,
            ReplicationFactor = replicas,
            Configs = [.. configs.Select(c => new CreateTopicsRequest.CreatableTopicConfig { Name = c.Key, Value = c.Value })],
        };

    private static Creatable Placed(Scene scene, string name, params int[][] brokers)
    {
        var topic = Topic(scene, name, -1, -1);
        topic.Assignments =
        [
            .. brokers.Select((b, i) => new CreateTopicsRequest.CreatableReplicaAssignment { PartitionIndex = i, BrokerIds = b }),
        ];
        return topic;
    }
}
