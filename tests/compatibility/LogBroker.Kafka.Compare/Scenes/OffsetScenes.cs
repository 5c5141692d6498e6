namespace LogBroker.Kafka.Compare.Scenes;

/// <summary>Offsets by time, and the ends of leaders' epochs.</summary>
internal static class OffsetScenes
{
    public static async Task ByTimeAsync(Scene scene)
    {
        string topic = await scene.Stage.TopicAsync("orders", 2);
        await scene.Stage.WriteAsync(topic, Batches.Of(scene, 5));
        await scene.Stage.WriteAsync(topic, Batches.Of(scene, 5, firstMs: 100));
        await scene.Stage.WriteAsync(topic, Batches.Of(scene, 5, firstMs: 50));
        await AskAsync(scene, "the end", topic, -1);
        await AskAsync(scene, "the beginning", topic, -2);
        await AskAsync(scene, "the largest timestamp", topic, -3);
        await AskAsync(scene, "the local beginning", topic, -4);
        await AskAsync(scene, "the last in the tier", topic, -5);
        await AskAsync(scene, "the first that is not in the tier yet", topic, -6);
        await AskAsync(scene, "a timestamp without a meaning", topic, -7);
        await AskAsync(scene, "time 0", topic, 0);
        await AskAsync(scene, "the time of the fourth record", topic, scene.BaseMs + 3);
        await AskAsync(scene, "a time between two batches", topic, scene.BaseMs + 20);
        await AskAsync(scene, "a time behind all records", topic, scene.BaseMs + 5000);
        await AskAsync(scene, "the end of an empty partition", topic, -1, partition: 1);
        await AskAsync(scene, "the largest timestamp of an empty partition", topic, -3, partition: 1);
        await AskAsync(scene, "a time in an empty partition", topic, scene.BaseMs, partition: 1);
        await AskAsync(scene, "a partition that is not there", topic, -1, partition: 5);
        await AskAsync(scene, "a topic that is not there", scene.Name("missing"), -1);
        await AskAsync(scene, "the end of committed records", topic, -1, isolation: 1);
        if (scene.VersionOf(KafkaApi.ListOffsets) >= 4)
        {
            int epoch = await scene.Stage.EpochOfAsync(topic);
            await AskAsync(scene, "with the leader's epoch", topic, -1, epoch: epoch);
            await AskAsync(scene, "with an epoch to come", topic, -1, epoch: epoch + 5);
        }
    }

    public static async Task ByEpochAsync(Scene scene)
    {
        string topic = await scene.Stage.TopicAsync("orders");
        await scene.Stage.WriteAsync(topic, Batches.Of(scene, 5));
        int epoch = await scene.Stage.EpochOfAsync(topic);
        await AskEpochAsync(scene, "the present epoch", topic, epoch);
        await AskEpochAsync(scene, "an epoch to come", topic, epoch + 3);
        await AskEpochAsync(scene, "no epoch", topic, -1);
        await AskEpochAsync(scene, "a topic that is not there", scene.Name("missing"), epoch);
        await AskEpochAsync(scene, "the leader has a newer epoch to come", topic, epoch, epoch + 2);
    }

    private static Task AskAsync(
        Scene scene, string what, string topic, long timestamp, int partition = 0, sbyte isolation = 0, int epoch = -1) =>
        scene.AskAsync<ListOffsetsResponse>(what, new ListOffsetsRequest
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

    private static Task AskEpochAsync(Scene scene, string what, string topic, int epoch, int leaderEpoch = -1) =>
        scene.AskAsync<OffsetForLeaderEpochResponse>(what, new OffsetForLeaderEpochRequest
        {
            ReplicaId = -1,
            Topics = [new() { Topic = topic, Partitions = [new() { CurrentLeaderEpoch = leaderEpoch, LeaderEpoch = epoch }] }],
        });
}
