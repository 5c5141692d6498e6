namespace LogBroker.Kafka.Compare.Scenarios;

/// <summary>Transactions in both versions of their protocol: producer ids, writes, ends, offsets, and what tools see.</summary>
internal static class TransactionScenarios
{
    private const sbyte Committed = 1;

    public static async Task InitAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders");
        TransactionalProducer producer = await ProducerAsync(scenario);
        await producer.InitAsync("a timeout of 0", timeoutMs: 0);
        await producer.InitAsync("a timeout above 15 minutes", timeoutMs: 900_001);
        await producer.DescribeAsync("a new id");
        TransactionalProducer first = producer with { };
        await producer.InitAsync("a second producer");
        await first.AddAsync("the first one adds", topic, 0);
        await first.AddGroupAsync("the first one adds offsets", scenario.Name("group"));
        await first.EndAsync("the first one commits", commits: true);
        await (producer with { ProducerId = producer.ProducerId + 1 }).AddAsync("another producer id", topic, 0);
        await (producer with { Id = scenario.Name("unknown") }).EndAsync("an unknown id", commits: true);
        if (scenario.VersionOf(KafkaApi.InitProducerId) >= 3)
        {
            await (producer with { Epoch = -1 }).InitAsync("a producer id without an epoch", isSameProducer: true);
            await (producer with { Id = scenario.Name("other") }).InitAsync("an unknown id with a producer id", isSameProducer: true);
            await (producer with { }).InitAsync("its own id and epoch", isSameProducer: true);
            await producer.InitAsync("the same again", isSameProducer: true);
            await first.InitAsync("an older epoch", isSameProducer: true);
        }

        await producer.AddAsync("a transaction opens", topic, 0);
        await producer.InitAsync("a new producer aborts it");
        await producer.DescribeAsync("after that");
    }

    public static async Task WriteAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders");
        TransactionalProducer producer = await ProducerAsync(scenario);
        await producer.EndAsync("a commit without a transaction", commits: true);
        await producer.EndAsync("an abort without a transaction", commits: false);
        await producer.AddAsync("one partition is unknown", topic, 0, 7);
        await producer.AddAsync("an internal topic", "__transaction_state", 0);
        await producer.WriteAsync("a partition that was not added", topic, 0);
        await producer.AddAsync("it is added", topic, 0);
        await producer.WriteAsync("the first batch", topic, 0);
        await producer.WriteAsync("with acks 1", topic, 2, acks: 1);
        await producer.WriteAsync("without the transactional id", topic, 4, namesId: false);
        await producer.WriteAsync("a plain batch of the producer", topic, 4, isTransactional: false);
        await producer.WriteAsync("a batch is missing", topic, 8);
        await producer.DescribeAsync("it is open");
        await DescribeProducersAsync(scenario, "the partition's producers", topic);
        await LookAsync(scenario, "while it is open", topic);
        TransactionalProducer before = producer with { };
        await producer.EndAsync("the commit", commits: true);
        await (before with { }).EndAsync("the commit again", commits: true);
        await (before with { }).EndAsync("an abort after it", commits: false);
        await producer.DescribeAsync("it is committed");
        await DescribeProducersAsync(scenario, "the producers after it", topic);
        await LookAsync(scenario, "after the commit", topic);
        await producer.AddAsync("the next transaction", topic, 0);
        await producer.WriteAsync("it begins at sequence 4", topic, 4);
        await producer.WriteAsync("it begins at sequence 0", topic, 0);
        await producer.EndAsync("the abort", commits: false);
        await LookAsync(scenario, "after the abort", topic);
        await producer.AddAsync("a third transaction", topic, 0);
        await scenario.Stage.ClearAsync();
        await producer.EndAsync("its topic is deleted", commits: true);
    }

    public static async Task OffsetsAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders");
        string group = scenario.Name("group");
        await FindAsync(scenario, group, keyType: 0);
        TransactionalProducer producer = await ProducerAsync(scenario);
        await producer.CommitOffsetAsync("the group was not added", group, topic, 1);
        await producer.AddGroupAsync("it is added", group);
        await producer.CommitOffsetAsync("an offset", group, topic, 2);
        await producer.CommitOffsetAsync("an unknown topic", group, scenario.Name("missing"), 2);
        await (producer with { Epoch = -5 }).CommitOffsetAsync("another epoch", group, topic, 3);
        if (scenario.VersionOf(KafkaApi.TxnOffsetCommit) >= 3)
        {
            await producer.CommitOffsetAsync("an unknown member", group, topic, 3, member: "nobody", generation: 1);
        }

        await FetchOffsetAsync(scenario, "while it is pending", group, topic, isStable: false);
        await FetchOffsetAsync(scenario, "a stable one while it is pending", group, topic, isStable: true);
        await producer.EndAsync("the commit", commits: true);
        await FetchOffsetAsync(scenario, "after the commit", group, topic, isStable: true);
        await producer.AddGroupAsync("the next transaction", group);
        await producer.CommitOffsetAsync("its offset", group, topic, 4);
        await producer.EndAsync("the abort", commits: false);
        await FetchOffsetAsync(scenario, "after the abort", group, topic, isStable: true);
    }

    public static async Task MembersAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders");
        (string group, string empty) = (scenario.Name("group"), scenario.Name("empty"));
        await FindAsync(scenario, group, keyType: 0);
        await FindAsync(scenario, empty, keyType: 0);
        await ScenarioStage.TryUntilAsync(async () =>
            await scenario.QuietAsync<DescribeGroupsResponse>(new DescribeGroupsRequest { Groups = [group, empty] }, 0)
                is { Groups: [{ ErrorCode: 0 }, { ErrorCode: 0 }] });
        var former = new ClassicMember(scenario, group, "first", topic) { InstanceId = "one" };
        await former.JoinAsync("a static member joins");
        await former.SyncAsync("its assignment", (former, "all"));
        var member = new ClassicMember(scenario, group, "second", topic) { InstanceId = "one" };
        await member.JoinAsync("it is replaced");
        await member.SyncAsync("its successor's assignment");
        TransactionalProducer producer = await ProducerAsync(scenario);
        await producer.CommitOffsetAsync("the member", group, topic, 1, member.Id, member.Generation, "one");
        await producer.CommitOffsetAsync("another generation", group, topic, 2, member.Id, member.Generation + 1, "one");
        await producer.CommitOffsetAsync("the replaced member", group, topic, 3, former.Id, former.Generation, "one");
        await producer.CommitOffsetAsync("no member, in a group that has one", group, topic, 4);
        await producer.CommitOffsetAsync("a group without members", empty, topic, 5);
        await ClassicGroupScenarios.DeleteAsync(scenario, "that group is deleted", empty);
        await producer.EndAsync("the commit", commits: true);
        await FetchOffsetAsync(scenario, "the group", group, topic, isStable: true);
        await FetchOffsetAsync(scenario, "the deleted group", empty, topic, isStable: true);
    }

    public static async Task UnusualAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders");
        TransactionalProducer producer = await ProducerAsync(scenario);
        await (producer with { Id = "" }).InitAsync("an empty id");
        await producer.WriteAsync("the first batch", topic, 0);
        await (producer with { Id = scenario.Name("other") }).WriteAsync("another transactional id", topic, 2);
        await ListOffsetAsync(scenario, "the largest timestamp of committed records", topic, Committed, timestamp: -3);
        await FetchScenarios.DeleteAsync(scenario, "all records are deleted", topic, offset: -1);
        await ListOffsetAsync(scenario, "the last stable offset", topic, Committed, timestamp: -1);
        await producer.EndAsync("the commit", commits: true);
    }

    /// <summary>A marker has the broker's time, so a lookup by time can find it before records that are older than that time.</summary>
    public static async Task MarkerByTimeAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders");
        TransactionalProducer producer = await ProducerAsync(scenario);
        await producer.WriteAsync("two records", topic, 0);
        await producer.EndAsync("their marker", commits: true);
        await scenario.Stage.WriteAsync(topic, Batches.Of(scenario, 6, firstMs: 100));
        await ListOffsetAsync(scenario, "the time of the sixth record after the marker", topic, Committed, scenario.BaseMs + 105);
    }

    public static async Task ToolsAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders");
        TransactionalProducer producer = await ProducerAsync(scenario);
        await producer.WriteAsync("an open transaction", topic, 0);
        await (producer with { Id = scenario.Name("unknown") }).DescribeAsync("an unknown id");
        await (producer with { Id = "" }).DescribeAsync("an empty id");
        string own = $".*{scenario.Suffix}";
        (string, ListTransactionsRequest)[] lists =
        [
            ("a pattern", new() { TransactionalIdPattern = own }),
            ("a pattern of a part of the id", new() { TransactionalIdPattern = "payments" }),
            ("a bad pattern", new() { TransactionalIdPattern = "(" }),
            ("states", new() { TransactionalIdPattern = own, StateFilters = ["Ongoing", "Lost"] }),
            ("another state", new() { TransactionalIdPattern = own, StateFilters = ["Empty"] }),
            ("a producer id", new() { ProducerIdFilters = [producer.ProducerId] }),
            ("older than an hour", new() { TransactionalIdPattern = own, DurationFilter = 3_600_000 }),
        ];
        foreach ((string what, ListTransactionsRequest request) in lists)
        {
            await scenario.CallAsync<ListTransactionsResponse>(what, request);
        }

        await AbortAsync(producer with { Epoch = -1 }, "an operator names an older epoch", topic);
        await AbortAsync(producer, "an operator aborts", topic);
        await DescribeProducersAsync(scenario, "after that", topic);
        await producer.EndAsync("its producer commits", commits: true);
    }

    public static async Task<TransactionalProducer> ProducerAsync(Scenario scenario)
    {
        var producer = new TransactionalProducer(scenario, scenario.Name("payments"));
        await FindAsync(scenario, producer.Id, keyType: 1);
        // Takes Kafka's producer id 0, which would look like a field that is not set.
        await ScenarioStage.TryUntilAsync(
            async () => (await scenario.QuietAsync<InitProducerIdResponse>(new InitProducerIdRequest(), 0)).ErrorCode == 0);
        await producer.InitAsync("the first producer");
        return producer;
    }

    private static Task FindAsync(Scenario scenario, string key, sbyte keyType) => ScenarioStage.TryUntilAsync(async () =>
        (await scenario.QuietAsync<FindCoordinatorResponse>(new FindCoordinatorRequest { Key = key, KeyType = keyType }, 1))
            .ErrorCode == 0);

    /// <summary>Reads the partition and its end, at both isolation levels.</summary>
    private static async Task LookAsync(Scenario scenario, string what, string topic)
    {
        foreach ((sbyte isolation, string level) in new[] { ((sbyte)0, "uncommitted"), (Committed, "committed") })
        {
            FetchRequest fetch = await FetchScenarios.OfAsync(scenario, topic, 0);
            fetch.IsolationLevel = isolation;
            await scenario.CallAsync<FetchResponse>($"{what}, {level} records", fetch);
            foreach ((long timestamp, string where) in new[] { (-1, "end"), (scenario.BaseMs, "first record by time") })
            {
                await ListOffsetAsync(scenario, $"{what}, the {level} {where}", topic, isolation, timestamp);
            }
        }
    }

    private static Task ListOffsetAsync(Scenario scenario, string what, string topic, sbyte isolation, long timestamp) =>
        scenario.CallAsync<ListOffsetsResponse>(what, new ListOffsetsRequest
        {
            ReplicaId = -1,
            IsolationLevel = isolation,
            Topics = [new() { Name = topic, Partitions = [new() { Timestamp = timestamp }] }],
        });

    private static Task DescribeProducersAsync(Scenario scenario, string what, string topic) =>
        scenario.CallAsync<DescribeProducersResponse>(
        what, new DescribeProducersRequest { Topics = [new() { Name = topic, PartitionIndexes = [0, 7] }] });

    private static async Task FetchOffsetAsync(Scenario scenario, string what, string group, string topic, bool isStable)
    {
        Guid id = await scenario.Stage.IdOfAsync(topic);
        await scenario.CallAsync<OffsetFetchResponse>(what, new OffsetFetchRequest
        {
            GroupId = group,
            RequireStable = isStable,
            Topics = [new() { Name = topic, PartitionIndexes = [0] }],
            Groups = [new() { GroupId = group, Topics = [new() { Name = topic, TopicId = id, PartitionIndexes = [0] }] }],
        });
    }

    private static Task AbortAsync(TransactionalProducer producer, string what, string topic) =>
        producer.Scenario.CallAsync<WriteTxnMarkersResponse>(
        what,
        new WriteTxnMarkersRequest
        {
            Markers =
            [
                new()
                {
                    ProducerId = producer.ProducerId,
                    ProducerEpoch = producer.Epoch,
                    Topics = [new() { Name = topic, PartitionIndexes = [0] }],
                },
            ],
        });
}
