namespace LogBroker.Kafka.Compare.Scenarios;

/// <summary>Fetch requests: limits, invalid offsets, leader epochs and fetch sessions.</summary>
internal static class FetchScenarios
{
    private const int ManyBytes = 1_000_000;

    public static async Task LimitsAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders", 2);
        long batchBytes = 0;
        for (int i = 0; i < 3; i++)
        {
            byte[] batch = Batches.Of(scenario, 5, firstMs: 5 * i);
            batchBytes = batch.Length;
            await scenario.Stage.WriteAsync(topic, batch);
        }

        await scenario.Stage.WriteAsync(topic, Batches.Of(scenario, 2), partition: 1);
        await ReadAsync(scenario, "from the beginning", topic, 0);
        await ReadAsync(scenario, "from the middle of a batch", topic, 7);
        await ReadAsync(scenario, "at most 0 bytes", topic, 0, partitionBytesMax: 0);
        await ReadAsync(scenario, "at most 1 byte", topic, 5, partitionBytesMax: 1);
        await ReadAsync(scenario, "as many bytes as two batches have", topic, 0, partitionBytesMax: (int)(2 * batchBytes));
        await ReadAsync(scenario, "at the end", topic, 15);
        await ReadAsync(scenario, "behind the end", topic, 16);
        await ReadAsync(scenario, "in front of the beginning", topic, -1);
        await ReadAsync(scenario, "a partition that is not there", topic, 0, partition: 9);
        await ReadAsync(scenario, "a topic that is not there", scenario.Name("missing"), 0);

        var both = await OfAsync(scenario, topic, 0);
        both.Topics[0].Partitions = [Partition(0, 0), Partition(1, 0)];
        await scenario.CallAsync<FetchResponse>("two partitions", both);
        both.MaxBytes = 1;
        await scenario.CallAsync<FetchResponse>("two partitions, 1 byte at most", both);
        var committed = await OfAsync(scenario, topic, 0);
        committed.IsolationLevel = 1;
        await scenario.CallAsync<FetchResponse>("committed records only", committed);
        if (scenario.VersionOf(KafkaApi.Fetch) >= 9)
        {
            int epoch = await scenario.Stage.EpochOfAsync(topic);
            await ReadAsync(scenario, "with the leader's epoch", topic, 10, epoch: epoch);
            await ReadAsync(scenario, "with an epoch to come", topic, 10, epoch: epoch + 5);
        }
    }

    /// <summary>A fetch session remembers the client's partitions and what the broker last returned for them.</summary>
    public static async Task SessionAsync(Scenario scenario)
    {
        if (scenario.VersionOf(KafkaApi.Fetch) < 7)
        {
            return;
        }

        string topic = await scenario.Stage.TopicAsync("orders", 2);
        await scenario.Stage.WriteAsync(topic, Batches.Of(scenario, 3));
        var request = await OfAsync(scenario, topic, 0);
        request.Topics[0].Partitions = [Partition(0, 0), Partition(1, 0)];
        request.SessionEpoch = 0;
        var opened = await scenario.CallAsync<FetchResponse>("a session begins", request);
        request.SessionId = opened.SessionId;
        request.SessionEpoch = 1;
        request.Topics[0].Partitions = [Partition(0, 3)];
        await scenario.CallAsync<FetchResponse>("one partition is at its end", request);
        request.SessionEpoch = 2;
        request.Topics = [];
        await scenario.CallAsync<FetchResponse>("nothing is new", request);
        await scenario.Stage.WriteAsync(topic, Batches.Of(scenario, 2), partition: 1);
        request.SessionEpoch = 3;
        await scenario.CallAsync<FetchResponse>("one partition has new records", request);
        request.SessionEpoch = 3;
        await scenario.CallAsync<FetchResponse>("the same epoch again", request);
        request.SessionEpoch = 4;
        request.ForgottenTopicsData = [new() { Topic = topic, TopicId = await scenario.Stage.IdOfAsync(topic), Partitions = [1] }];
        await scenario.CallAsync<FetchResponse>("one partition is forgotten", request);
        request.ForgottenTopicsData = [];
        request.SessionId = opened.SessionId + 1;
        request.SessionEpoch = 5;
        await scenario.CallAsync<FetchResponse>("a session that is not there", request);
        request = await OfAsync(scenario, topic, 0);
        request.SessionId = opened.SessionId;
        await scenario.CallAsync<FetchResponse>("the session is closed", request);
        request.SessionEpoch = 6;
        await scenario.CallAsync<FetchResponse>("and gone", request);
    }

    public static async Task DeletedRecordsAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders");
        string compacted = await scenario.Stage.TopicAsync("compacted", 1, ("cleanup.policy", "compact"));
        await scenario.Stage.WriteAsync(topic, Batches.Of(scenario, 4));
        await scenario.Stage.WriteAsync(topic, Batches.Of(scenario, 4));
        await DeleteAsync(scenario, "up to the middle of a batch", topic, 6);
        await DeleteAsync(scenario, "less than that", topic, 2);
        await DeleteAsync(scenario, "behind the end", topic, 9);
        await DeleteAsync(scenario, "a negative offset", topic, -2);
        await DeleteAsync(scenario, "of a compacted topic", compacted, 0);
        await DeleteAsync(scenario, "of a topic that is not there", scenario.Name("missing"), 0);
        await ReadAsync(scenario, "deleted records", topic, 0);
        await ReadAsync(scenario, "those that are left", topic, 6);
        await DeleteAsync(scenario, "everything", topic, -1);
        await ReadAsync(scenario, "at the end", topic, 8);
    }

    /// <summary>Fetches one partition without a session, and does not wait for records.</summary>
    public static async Task ReadAsync(
        Scenario scenario, string what, string topic, long offset, int partition = 0, int partitionBytesMax = ManyBytes, int epoch = -1)
    {
        var request = await OfAsync(scenario, topic, offset);
        request.Topics[0].Partitions[0].Partition = partition;
        request.Topics[0].Partitions[0].PartitionMaxBytes = partitionBytesMax;
        request.Topics[0].Partitions[0].CurrentLeaderEpoch = epoch;
        await scenario.CallAsync<FetchResponse>(what, request);
    }

    public static async Task<FetchRequest> OfAsync(Scenario scenario, string topic, long offset) => new()
    {
        MaxWaitMs = 10,
        MinBytes = 1,
        MaxBytes = ManyBytes,
        Topics = [new() { Topic = topic, TopicId = await scenario.Stage.IdOfAsync(topic), Partitions = [Partition(0, offset)] }],
    };

    private static FetchRequest.FetchPartition Partition(int partition, long offset) =>
        new() { Partition = partition, FetchOffset = offset, PartitionMaxBytes = ManyBytes };

    public static Task DeleteAsync(Scenario scenario, string what, string topic, long offset) => scenario.CallAsync<DeleteRecordsResponse>(
        what,
        new DeleteRecordsRequest { Topics = [new() { Name = topic, Partitions = [new() { Offset = offset }] }], TimeoutMs = 10_000 });
}
