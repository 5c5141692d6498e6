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
        await CallAsync(scenario, "the end", topic, -1);
        await CallAsync(scenario, "the beginning", topic, -2);
        await CallAsync(scenario, "the largest timestamp", topic, -3);
        await CallAsync(scenario, "the local beginning", topic, -4);
        await CallAsync(scenario, "the last in the tier", topic, -5);
        await CallAsync(scenario, "the first that is not in the tier yet", topic, -6);
        await CallAsync(scenario, "a timestamp without a meaning", topic, -7);
        await CallAsync(scenario, "time 0", topic, 0);
        await CallAsync(scenario, "the time of the fourth record", topic, scenario.BaseMs + 3);
        await CallAsync(scenario, "a time between two batches", topic, scenario.BaseMs + 20);
        await CallAsync(scenario, "a time behind all records", topic, scenario.BaseMs + 5000);
        await CallAsync(scenario, "the end of an empty partition", topic, -1, partition: 1);
        await CallAsync(scenario, "the largest timestamp of an empty partition", topic, -3, partition: 1);
        await CallAsync(scenario, "a time in an empty partition", topic, scenario.BaseMs, partition: 1);
        await CallAsync(scenario, "a partition that is not there", topic, -1, partition: 5);
        await CallAsync(scenario, "a topic that is not there", scenario.Name("missing"), -1);
        await CallAsync(scenario, "the end of committed records", topic, -1, isolation: 1);
        if (scenario.VersionOf(KafkaApi.ListOffsets) >= 4)
        {
            int epoch = await scenario.Stage.EpochOfAsync(topic);
            await CallAsync(scenario, "with the leader's epoch", topic, -1, epoch: epoch);
            await CallAsync(scenario, "with an epoch to come", topic, -1, epoch: epoch + 5);
        }
    }

    public static async Task ByEpochAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders");
        await scenario.Stage.WriteAsync(topic, Batches.Of(scenario, 5));
        int epoch = await scenario.Stage.EpochOfAsync(topic);
        await EndOfEpochAsync(scenario, "the present epoch", topic, epoch);
        await EndOfEpochAsync(scenario, "an epoch to come", topic, epoch + 3);
        await EndOfEpochAsync(scenario, "no epoch", topic, -1);
        await EndOfEpochAsync(scenario, "a topic that is not there", scenario.Name("missing"), epoch);
        await EndOfEpochAsync(scenario, "the leader has a newer epoch to come", topic, epoch, epoch + 2);
    }

    private static Task CallAsync(
        Scenario scenario, string what, string topic, long timestamp, int partition = 0, sbyte isolation = 0, int epoch = -1) =>
        scenario.CallAsync<ListOffsetsResponse>(what, new ListOffsetsRequest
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

    private static Task EndOfEpochAsync(Scenario scenario, string what, string topic, int epoch, int leaderEpoch = -1) =>
        scenario.CallAsync<OffsetForLeaderEpochResponse>(what, new OffsetForLeaderEpochRequest
        {
            ReplicaId = -1,
            Topics = [new() { Topic = topic, Partitions = [new() { CurrentLeaderEpoch = leaderEpoch, LeaderEpoch = epoch }] }],
        });
}
