using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The versions that Kafka 3 serves and Kafka 4 has removed, byte for byte.</summary>
public sealed class OldVersionTests
{
    private const short NoError = 0;
    private const sbyte TopicResource = 2;

    /// <summary>One topic with partition 0.</summary>
    private static readonly object[] Orders = [1, "orders", 1, 0];

    /// <summary>sarama 1.38 commits with version 1 unless a retention is set (flexprice/flexprice#2400).</summary>
    [Fact]
    public async Task Offsets_are_committed_with_versions_0_and_1_and_fetched_with_any()
    {
        await using KafkaNode node = await KafkaNode.StartAsync(("Groups:OffsetsPartitions", "1"));
        await node.CreateAsync("orders");
        await Wait.UntilAsync(async () =>
        {
            await node.Kafka.RequestAsync<FindCoordinatorResponse>(new FindCoordinatorRequest { Key = "g" }, 0);
            return (await node.Kafka.RequestAsync<OffsetFetchResponse>(new OffsetFetchRequest { GroupId = "g" }, 2)).ErrorCode == 0;
        });
        await node.Kafka.ExpectAsync(KafkaApi.OffsetCommit, 0, ["g", Orders, 5L, "first"], [Orders, NoError]);
        await node.Kafka.ExpectAsync(KafkaApi.OffsetFetch, 1, ["g", Orders], [Orders, 5L, "first", NoError]);
        await node.Kafka.ExpectAsync(KafkaApi.OffsetCommit, 1, ["g", -1, "", Orders, 6L, -1L, "second"], [Orders, NoError]);
        await node.Kafka.ExpectAsync(KafkaApi.OffsetFetch, 0, ["g", Orders], [Orders, 6L, "second", NoError]);
    }

    [Theory]
    [InlineData(-1, 3)]
    [InlineData(-2, 0)]
    [InlineData(5_002, 2)]
    [InlineData(9_000, 3)]
    public async Task ListOffsets_0_returns_where_to_begin_reading(long timestamp, long offset)
    {
        await using KafkaNode node = await KafkaNode.StartAsync();
        await node.CreateAsync("orders");
        await node.ProduceOkAsync("orders", TestBatches.Of(3, timestampMs: 5_000));
        await node.Kafka.ExpectAsync(KafkaApi.ListOffsets, 0, [-1, Orders, timestamp, 10], [Orders, NoError, 1, offset]);
        await node.Kafka.ExpectAsync(KafkaApi.ListOffsets, 0, [-1, Orders, timestamp, 0], [Orders, NoError, 0]);
        await node.Kafka.ExpectAsync(KafkaApi.ListOffsets, 0, [-1, 1, "none", 1, 0, timestamp, 1], [1, "none", 1, 0, (short)3, 0]);
    }

    [Fact]
    public async Task The_end_of_an_epoch_is_returned_in_versions_0_and_1()
    {
        await using KafkaNode node = await KafkaNode.StartAsync();
        await node.CreateAsync("orders");
        await node.ProduceOkAsync("orders", TestBatches.Of(3));
        int epoch = node.Broker.Find(new TopicPartition("orders", 0)).LeaderEpoch.Value;
        await node.Kafka.ExpectAsync(KafkaApi.OffsetForLeaderEpoch, 0, [Orders, epoch], [1, "orders", 1, NoError, 0, 3L]);
        await node.Kafka.ExpectAsync(KafkaApi.OffsetForLeaderEpoch, 1, [Orders, epoch], [1, "orders", 1, NoError, 0, epoch, 3L]);
    }

    [Fact]
    public async Task A_topic_is_created_described_and_deleted()
    {
        await using KafkaNode node = await KafkaNode.StartAsync();
        object[] create = [1, "orders", 1, (short)1, 0, 1, "retention.ms", "5000", 30_000];
        await node.Kafka.ExpectAsync(KafkaApi.CreateTopics, 1, [create, true], [1, "orders", NoError, RawKafka.NullString]);
        await node.Kafka.ExpectAsync(KafkaApi.CreateTopics, 0, create, [1, "orders", NoError]);

        // segment.bytes comes from the node's configuration, which for a topic is a default.
        object[] described = [0, 1, NoError, RawKafka.NullString, TopicResource, "orders", 1];
        (string, string, bool)[] configs = [("retention.ms", "5000", false), ("segment.bytes", "2097152", true)];
        foreach ((string key, string value, bool isDefault) in configs)
        {
            await node.Kafka.ExpectAsync(
                KafkaApi.DescribeConfigs, 0, [1, TopicResource, "orders", 1, key], [described, key, value, false, isDefault, false]);
        }

        await node.Kafka.ExpectAsync(KafkaApi.DeleteTopics, 0, [1, "orders", 30_000], [1, "orders", NoError]);
        Assert.Null(node.Broker.Topics.Find("orders"));
    }

    [Fact]
    public async Task Log_directories_and_transaction_markers_have_a_version_0()
    {
        await using KafkaNode node = await KafkaNode.StartAsync();
        await node.CreateAsync("orders");
        await node.Kafka.ExpectAsync(KafkaApi.DescribeLogDirs, 0, [0], [0, 1, NoError, "/data", 0]);
        await node.Kafka.ExpectAsync(KafkaApi.AlterReplicaLogDirs, 0, [1, "/data", Orders], [0, Orders, NoError]);
        await node.Kafka.ExpectAsync(
            KafkaApi.WriteTxnMarkers, 0, [1, 9L, (short)0, true, Orders, 0], [1, 9L, Orders, (short)KafkaError.InvalidRequest]);
    }
}
