namespace LogBroker.Kafka.Compare.Scenarios;

/// <summary>Configuration requests, and the requests that admin tools send about nodes and partitions.</summary>
internal static class AdminScenarios
{
    private const sbyte OfTopic = 2;
    private const sbyte OfBroker = 4;
    private const sbyte OfGroup = 32;

    private static readonly string[] KeysOfTopics =
        ["cleanup.policy", "retention.ms", "segment.bytes", "max.message.bytes", "min.insync.replicas", "compression.type", "no.such.key"];

    public static async Task DescribeConfigsAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders", 1, ("retention.ms", "3600000"), ("cleanup.policy", "compact"));
        await DescribeAsync(scenario, "some settings of a topic", OfTopic, topic, KeysOfTopics);
        await DescribeAsync(scenario, "all settings of a topic", OfTopic, topic, null);
        await DescribeAsync(scenario, "of a topic that is not there", OfTopic, scenario.Name("missing"), null);
        await DescribeAsync(scenario, "of a topic with a bad name", OfTopic, "b@d", null);
        await DescribeAsync(scenario, "some settings of a broker", OfBroker, "1", ["log.retention.ms", "auto.create.topics.enable"]);
        await DescribeAsync(scenario, "of another broker", OfBroker, "9", ["log.retention.ms"]);
        await DescribeAsync(scenario, "of a broker that is no number", OfBroker, "one", ["log.retention.ms"]);
        await DescribeAsync(scenario, "of a kind that does not exist", 77, "x", null);
    }

    public static async Task AlterConfigsAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders", 1, ("retention.ms", "3600000"));
        await ChangeAsync(scenario, "a value is set", topic, 0, "segment.bytes", "20000000");
        await ChangeAsync(scenario, "a value is deleted", topic, 1, "retention.ms", null);
        await ChangeAsync(scenario, "a value is added to a list", topic, 2, "cleanup.policy", "compact");
        await ChangeAsync(scenario, "a value is taken from a list", topic, 3, "cleanup.policy", "delete");
        await ChangeAsync(scenario, "a value is added to what is no list", topic, 2, "retention.ms", "5");
        await ChangeAsync(scenario, "a bad value", topic, 0, "retention.ms", "soon");
        await ChangeAsync(scenario, "a key that does not exist", topic, 0, "no.such.key", "1");
        await ChangeAsync(scenario, "an operation that does not exist", topic, 9, "retention.ms", "1");
        await ChangeAsync(scenario, "a topic that is not there", scenario.Name("missing"), 0, "retention.ms", "1");
        await DescribeAsync(scenario, "what came of it", OfTopic, topic, KeysOfTopics, "segment.bytes", "20000000");
        await scenario.CallAsync<AlterConfigsResponse>("all values are replaced", new AlterConfigsRequest
        {
            Resources =
            [
                new() { ResourceType = OfTopic, ResourceName = topic, Configs = [new() { Name = "retention.ms", Value = "7200000" }] },
            ],
        });
        await DescribeAsync(scenario, "what came of that", OfTopic, topic, KeysOfTopics, "retention.ms", "7200000");
    }

    public static async Task EdgeValuesAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders");
        (string Key, string Value)[] values =
        [
            ("cleanup.policy", "delete,compact"), ("cleanup.policy", ""), ("index.interval.bytes", "0"), ("max.message.bytes", "0"),
            ("max.message.bytes", "2147483647"), ("min.cleanable.dirty.ratio", "1.0E-4"), ("min.insync.replicas", "2"),
            ("retention.bytes", "-2"), ("retention.ms", "+5"), ("segment.ms", "1"), ("unclean.leader.election.enable", "true"),
            ("leader.replication.throttled.replicas", "0:1,,1:1"),
            ("cleanup.policy", "delete,"), ("compression.type", "none"), ("max.message.bytes", "2147483648"), ("segment.ms", "0"),
            ("remote.storage.enable", "true"),
        ];
        foreach ((string key, string value) in values)
        {
            await ChangeAsync(scenario, $"{key} is set to '{value}'", topic, 0, key, value);
        }

        await ChangeAsync(scenario, "a key of a group is deleted", scenario.Name("group"), 1, "consumer.session.timeout.ms", null, OfGroup);
        await ChangeAsync(
            scenario, "moves between directories are throttled", "1", 0, "replica.alter.log.dirs.io.max.bytes.per.second", "9000",
            OfBroker);
        string written = await scenario.Stage.TopicAsync("bills");
        await scenario.Stage.WriteAsync(written, Batches.Of(scenario, 3));
        await scenario.CallAsync<DeleteRecordsResponse>("records are deleted with a timeout of 0", new DeleteRecordsRequest
        {
            Topics = [new() { Name = written, Partitions = [new() { Offset = 2 }] }],
        });
        await QuotaAsync(
            scenario, "a quota of controller mutations", "user", "nobody", new() { Key = "controller_mutation_rate", Value = 5 });
        await QuotaAsync(scenario, "an unknown quota is set", "user", "nobody", new() { Key = "no_such_rate", Value = 5 });
        await QuotaAsync(scenario, "an unknown quota is removed", "user", "nobody", new() { Key = "no_such_rate", Remove = true });
        await QuotaAsync(scenario, "a long address", "ip", "2001:db8:0:0:0:0:0:1", new() { Key = "connection_creation_rate", Value = 5 });
    }

    public static async Task PartitionsAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders", 2);
        await ElectAsync(scenario, "an election that is not needed", topic, 0);
        await ElectAsync(scenario, "in a partition that is not there", topic, 9);
        await ElectAsync(scenario, "in a topic that is not there", scenario.Name("missing"), 0);
        await MoveAsync(scenario, "replicas stay where they are", topic, [1]);
        await MoveAsync(scenario, "to an unknown broker", topic, [7]);
        await MoveAsync(scenario, "to nowhere", topic, []);
        await MoveAsync(scenario, "a move that is not under way is cancelled", topic, null);
        await MoveAsync(scenario, "of a topic that is not there", scenario.Name("missing"), [1]);
        await scenario.CallAsync<ListPartitionReassignmentsResponse>("moves under way", new ListPartitionReassignmentsRequest());
        await scenario.Stage.WriteAsync(topic, Batches.Of(scenario, 3));
        await scenario.CallAsync<DescribeLogDirsResponse>(
            "disk space of a topic", new DescribeLogDirsRequest { Topics = [new() { Topic = topic, Partitions = [0, 1] }] });
        await scenario.CallAsync<DescribeLogDirsResponse>(
            "disk space of a topic that is not there",
            new DescribeLogDirsRequest { Topics = [new() { Topic = scenario.Name("missing"), Partitions = [0] }] });
    }

    public static async Task ClusterAsync(Scenario scenario)
    {
        var quorum = await scenario.CallAsync<DescribeQuorumResponse>("the quorum", new DescribeQuorumRequest
        {
            Topics = [new() { TopicName = "__cluster_metadata", Partitions = [new()] }],
        });
        foreach (var partition in quorum.Topics.SelectMany(t => t.Partitions))
        {
            // This value keeps growing.
            partition.HighWatermark = Math.Min(partition.HighWatermark, 1);
            foreach (var replica in partition.CurrentVoters)
            {
                replica.LogEndOffset = Math.Min(replica.LogEndOffset, 1);
            }
        }

        await scenario.CallAsync<DescribeQuorumResponse>("the quorum of an ordinary topic", new DescribeQuorumRequest
        {
            Topics = [new() { TopicName = scenario.Name("missing"), Partitions = [new()] }],
        });
        await scenario.CallAsync<DescribeAclsResponse>("who may do what", new DescribeAclsRequest
        {
            ResourceTypeFilter = 1,
            PatternTypeFilter = 1,
            Operation = 1,
            PermissionType = 1,
        });
        await scenario.CallAsync<ListConfigResourcesResponse>(
            "what has settings of its own", new ListConfigResourcesRequest { ResourceTypes = [16] });
    }

    /// <summary>Describes the settings. If a change is expected, polls until it is visible.</summary>
    private static Task DescribeAsync(
        Scenario scenario, string what, sbyte kind, string name, string[]? keys, string awaitedKey = "", string awaitedValue = "")
    {
        var request = new DescribeConfigsRequest
        {
            Resources = [new() { ResourceType = kind, ResourceName = name, ConfigurationKeys = keys }],
            IncludeSynonyms = keys is not null,
        };
        return awaitedKey.Length == 0
            ? scenario.CallAsync<DescribeConfigsResponse>(what, request)
            : scenario.PollAsync<DescribeConfigsResponse>(
                what, request, response => response.Results.All(r => r.Configs.Any(c => c.Name == awaitedKey && c.Value == awaitedValue)));
    }

    private static Task QuotaAsync(Scenario scenario, string what, string type, string name, AlterClientQuotasRequest.OpData change) =>
        scenario.CallAsync<AlterClientQuotasResponse>(what, new AlterClientQuotasRequest
        {
            Entries = [new() { Entity = [new() { EntityType = type, EntityName = name }], Ops = [change] }],
        });

    private static Task ChangeAsync(
        Scenario scenario, string what, string name, sbyte operation, string key, string? value, sbyte kind = OfTopic) =>
        scenario.CallAsync<IncrementalAlterConfigsResponse>(what, new IncrementalAlterConfigsRequest
        {
            Resources =
            [
                new()
                {
                    ResourceType = kind,
                    ResourceName = name,
                    Configs = [new() { Name = key, Value = value, ConfigOperation = operation }],
                },
            ],
        });

    private static Task ElectAsync(Scenario scenario, string what, string topic, int partition) =>
        scenario.CallAsync<ElectLeadersResponse>(
            what, new ElectLeadersRequest { TopicPartitions = [new() { Topic = topic, Partitions = [partition] }], TimeoutMs = 10_000 });

    private static Task MoveAsync(Scenario scenario, string what, string topic, int[]? replicas) =>
        scenario.CallAsync<AlterPartitionReassignmentsResponse>(what, new AlterPartitionReassignmentsRequest
        {
            Topics = [new() { Name = topic, Partitions = [new() { Replicas = replicas }] }],
            TimeoutMs = 10_000,
        });
}
