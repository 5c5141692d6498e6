namespace LogBroker.Kafka.Compare.Scenarios;

/// <summary>Offset lookups by timestamp and by leader epoch.</summary>
internal static class OffsetScenarios
{
    public static async Task ByTimeAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders", 2);
        await scenario.Stage.WriteAsync(topic, Batches.Of(scenario, 5));
        await scenario.Stage.WriteAsync(topic, Batches.Of(scenario, 5, firstMs: 100));
        await scenario.Stage.WriteAsync(topic, Batches.Of(scenario, 5, firstMs: 50));
        await AskAsync(scenario, "the end", topic, -1);
        await AskAsync(scenario, "the beginning", topic, -2);
        await AskAsync(scenario, "the largest timestamp", topic, -3);
        await AskAsync(scenario, "the local beginning", topic, -4);
        await AskAsync(scenario, "the last in the tier", topic, -5);
        await AskAsync(scenario, "the first that is not in the tier yet", topic, -6);
        await AskAsync(scenario, "a timestamp without a meaning", topic, -7);
        await AskAsync(scenario, "time 0", topic, 0);
        await AskAsync(scenario, "the time of the fourth record", topic, scenario.BaseMs + 3);
        await AskAsync(scenario, "a time between two batches", topic, scenario.BaseMs + 20);
        await AskAsync(scenario, "a time behind all records", topic, scenario.BaseMs + 5000);
        await AskAsync(scenario, "the end of an empty partition", topic, -1, partition: 1);
        await AskAsync(scenario, "the largest timestamp of an empty partition", topic, -3, partition: 1);
        await AskAsync(scenario, "a time in an empty partition", topic, scenario.BaseMs, partition: 1);
        await AskAsync(scenario, "a partition that is not there", topic, -1, partition: 5);
        await AskAsync(scenario, "a topic that is not there", scenario.Name("missing"), -1);
        await AskAsync(scenario, "the end of committed records", topic, -1, isolation: 1);
        if (scenario.VersionOf(KafkaApi.ListOffsets) >= 4)
        {
            int epoch = await scenario.Stage.EpochOfAsync(topic);
            await AskAsync(scenario, "with the leader's epoch", topic, -1, epoch: epoch);
            await AskAsync(scenario, "with an epoch to come", topic, -1, epoch: epoch + 5);
        }
    }

    public static async Task ByEpochAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders");
        await scenario.Stage.WriteAsync(topic, Batches.Of(scenario, 5));
        int epoch = await scenario.Stage.EpochOfAsync(topic);
        await AskEpochAsync(scenario, "the present epoch", topic, epoch);
        await AskEpochAsync(scenario, "an epoch to come", topic, epoch + 3);
        await AskEpochAsync(scenario, "no epoch", topic, -1);
        await AskEpochAsync(scenario, "a topic that is not there", scenario.Name("missing"), epoch);
        await AskEpochAsync(scenario, "the leader has a newer epoch to come", topic, epoch, epoch + 2);
    }

    private static Task AskAsync(
        Scenario scenario, string what, string topic, long timestamp, int partition = 0, sbyte isolation = 0, int epoch = -1) =>
        scenario.AskAsync<ListOffsetsResponse>(what, new ListOffsetsRequest
        {
            ReplicaId = -1,
            IsolationLevel = isolation,
            Topics =
            [
                new()
                {
                    Name = topic,
                    Partitions = [new() { PartitionIndex = partition, Timestamp = timestamp, CurrentLeaderEpoch = epoch }],
                },
            ],
            TimeoutMs = 10_000,
        });

    private static Task AskEpochAsync(Scenario scenario, string what, string topic, int epoch, int leaderEpoch = -1) =>
        scenario.AskAsync<OffsetForLeaderEpochResponse>(what, new OffsetForLeaderEpochRequest
        {
            ReplicaId = -1,
            Topics = [new() { Topic = topic, Partitions = [new() { CurrentLeaderEpoch = leaderEpoch, LeaderEpoch = epoch }] }],
        });
}
