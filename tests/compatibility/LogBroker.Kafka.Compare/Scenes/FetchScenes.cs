namespace LogBroker.Kafka.Compare.Scenes;

/// <summary>Records are read: limits, wrong offsets, epochs, sessions.</summary>
internal static class FetchScenes
{
    private const int ManyBytes = 1_000_000;

    public static async Task LimitsAsync(Scene scene)
    {
        string topic = await scene.Stage.TopicAsync("orders", 2);
        long batchBytes = 0;
        for (int i = 0; i < 3; i++)
        {
            byte[] batch = Batches.Of(scene, 5, firstMs: 5 * i);
            batchBytes = batch.Length;
            await scene.Stage.WriteAsync(topic, batch);
        }

        await scene.Stage.WriteAsync(topic, Batches.Of(scene, 2), partition: 1);
        await ReadAsync(scene, "from the beginning", topic, 0);
        await ReadAsync(scene, "from the middle of a batch", topic, 7);
        await ReadAsync(scene, "at most 0 bytes", topic, 0, partitionBytesMax: 0);
        await ReadAsync(scene, "at most 1 byte", topic, 5, partitionBytesMax: 1);
        await ReadAsync(scene, "as many bytes as two batches have", topic, 0, partitionBytesMax: (int)(2 * batchBytes));
        await ReadAsync(scene, "at the end", topic, 15);
        await ReadAsync(scene, "behind the end", topic, 16);
        await ReadAsync(scene, "in front of the beginning", topic, -1);
        await ReadAsync(scene, "a partition that is not there", topic, 0, partition: 9);
        await ReadAsync(scene, "a topic that is not there", scene.Name("missing"), 0);

        var both = await OfAsync(scene, topic, 0);
        both.Topics[0].Partitions = [Partition(0, 0), Partition(1, 0)];
        await scene.AskAsync<FetchResponse>("two partitions", both);
        both.MaxBytes = 1;
        await scene.AskAsync<FetchResponse>("two partitions, 1 byte at most", both);
        var committed = await OfAsync(scene, topic, 0);
        committed.IsolationLevel = 1;
        await scene.AskAsync<FetchResponse>("committed records only", committed);
        if (scene.VersionOf(KafkaApi.Fetch) >= 9)
        {
            int epoch = await scene.Stage.EpochOfAsync(topic);
            await ReadAsync(scene, "with the leader's epoch", topic, 10, epoch: epoch);
            await ReadAsync(scene, "with an epoch to come", topic, 10, epoch: epoch + 5);
        }
    }

    /// <summary>A session remembers what the client wants and what it was told.</summary>
    public static async Task SessionAsync(Scene scene)
    {
        if (scene.VersionOf(KafkaApi.Fetch) < 7)
        {
            return;
        }

        string topic = await scene.Stage.TopicAsync("orders", 2);
        await scene.Stage.WriteAsync(topic, Batches.Of(scene, 3));
        var request = await OfAsync(scene, topic, 0);
        request.Topics[0].Partitions = [Partition(0, 0), Partition(1, 0)];
        request.SessionEpoch = 0;
        var opened = await scene.AskAsync<FetchResponse>("a session begins", request);
        request.SessionId = opened.SessionId;
        request.SessionEpoch = 1;
        request.Topics[0].Partitions = [Partition(0, 3)];
        await scene.AskAsync<FetchResponse>("one partition is at its end", request);
        request.SessionEpoch = 2;
        request.Topics = [];
        await scene.AskAsync<FetchResponse>("nothing is new", request);
        await scene.Stage.WriteAsync(topic, Batches.Of(scene, 2), partition: 1);
        request.SessionEpoch = 3;
        await scene.AskAsync<FetchResponse>("one partition has new records", request);
        request.SessionEpoch = 3;
        await scene.AskAsync<FetchResponse>("the same epoch again", request);
        request.SessionEpoch = 4;
        request.ForgottenTopicsData = [new() { Topic = topic, TopicId = await scene.Stage.IdOfAsync(topic), Partitions = [1] }];
        await scene.AskAsync<FetchResponse>("one partition is forgotten", request);
        request.ForgottenTopicsData = [];
        request.SessionId = opened.SessionId + 1;
        request.SessionEpoch = 5;
        await scene.AskAsync<FetchResponse>("a session that is not there", request);
        request = await OfAsync(scene, topic, 0);
        request.SessionId = opened.SessionId;
        await scene.AskAsync<FetchResponse>("the session is closed", request);
        request.SessionEpoch = 6;
        await scene.AskAsync<FetchResponse>("and gone", request);
    }

    public static async Task DeletedRecordsAsync(Scene scene)
    {
        string topic = await scene.Stage.TopicAsync("orders");
        string compacted = await scene.Stage.TopicAsync("compacted", 1, ("cleanup.policy", "compact"));
        await scene.Stage.WriteAsync(topic, Batches.Of(scene, 4));
        await scene.Stage.WriteAsync(topic, Batches.Of(scene, 4));
        await DeleteAsync(scene, "up to the middle of a batch", topic, 6);
        await DeleteAsync(scene, "less than that", topic, 2);
        await DeleteAsync(scene, "behind the end", topic, 9);
        await DeleteAsync(scene, "a negative offset", topic, -2);
        await DeleteAsync(scene, "of a compacted topic", compacted, 0);
        await DeleteAsync(scene, "of a topic that is not there", scene.Name("missing"), 0);
        await ReadAsync(scene, "deleted records", topic, 0);
        await ReadAsync(scene, "those that are left", topic, 6);
        await DeleteAsync(scene, "everything", topic, -1);
        await ReadAsync(scene, "at the end", topic, 8);
    }

    /// <summary>Asks for one partition without a session, and does not wait for records.</summary>
    public static async Task ReadAsync(
        Scene scene, string what, string topic, long offset, int partition = 0, int partitionBytesMax = ManyBytes, int epoch = -1)
    {
        var request = await OfAsync(scene, topic, offset);
        request.Topics[0].Partitions[0].Partition = partition;
        request.Topics[0].Partitions[0].PartitionMaxBytes = partitionBytesMax;
        request.Topics[0].Partitions[0].CurrentLeaderEpoch = epoch;
        await scene.AskAsync<FetchResponse>(what, request);
    }

    private static async Task<FetchRequest> OfAsync(Scene scene, string topic, long offset) => new()
    {
        MaxWaitMs = 10,
        MinBytes = 1,
        MaxBytes = ManyBytes,
        Topics = [new() { Topic = topic, TopicId = await scene.Stage.IdOfAsync(topic), Partitions = [Partition(0, offset)] }],
    };

    private static FetchRequest.FetchPartition Partition(int partition, long offset) =>
        new() { Partition = partition, FetchOffset = offset, PartitionMaxBytes = ManyBytes };

    private static Task DeleteAsync(Scene scene, string what, string topic, long offset) => scene.AskAsync<DeleteRecordsResponse>(
        what,
        new DeleteRecordsRequest { Topics = [new() { Name = topic, Partitions = [new() { Offset = offset }] }], TimeoutMs = 10_000 });
}
