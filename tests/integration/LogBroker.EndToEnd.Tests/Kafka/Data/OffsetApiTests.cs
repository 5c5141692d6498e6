using System.Buffers.Binary;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Kafka's offset requests, and the deletion of records. The error codes match those of Kafka 4.3.</summary>
public sealed class OffsetApiTests
{
    [Fact]
    public async Task Every_special_timestamp_has_its_offset_from_its_version_on()
    {
        await using KafkaNode node = await KafkaNode.StartAsync();
        await node.CreateAsync("orders", 2);
        await node.ProduceOkAsync("orders", TestBatches.Of(3, timestampMs: 5_000));
        await node.ProduceOkAsync("orders", TestBatches.Of(2, timestampMs: 3_000));
        Assert.Equal(1, (await DeleteAsync(node, "orders", 1)).LowWatermark);
        int epoch = node.Broker.Find(new TopicPartition("orders", 0)).LeaderEpoch.Value;
        (string Case, long Requested, short Since, long Offset, long Timestamp, int Epoch)[] rows =
        [
            ("latest", -1, 1, 5, -1, epoch), ("earliest", -2, 1, 1, -1, epoch), ("largest timestamp", -3, 7, 2, 5_002, epoch),
            ("earliest here", -4, 8, 1, -1, epoch), ("latest tiered", -5, 9, -1, -1, -1), ("earliest not tiered", -6, 11, -1, -1, -1),
            ("a time", 5_002, 1, 2, 5_002, epoch), ("a time before all", 0, 1, 1, 5_001, epoch),
            ("a time behind all", 5_003, 1, -1, -1, -1),
        ];
        foreach ((string @case, long requested, short since, long offset, long timestamp, int recordEpoch) in rows)
        {
            for (short version = 1; version <= ListOffsetsRequest.VersionMax; version++)
            {
                ListOffsetsResponse.ListOffsetsPartitionResponse found = await ListAsync(node, "orders", requested, version);
                (int, long, long, int) due = version < since
                    ? (35, -1, -1, -1)
                    : (0, offset, timestamp, version < 4 ? -1 : recordEpoch);
                Assert.True(
                    due == (found.ErrorCode, found.Offset, found.Timestamp, found.LeaderEpoch),
                    $"{@case} in version {version}: {found.ErrorCode} {found.Offset} {found.Timestamp} {found.LeaderEpoch}");
            }
        }

        Assert.Equal(35, (await ListAsync(node, "orders", -7, 11)).ErrorCode);
        Assert.Equal(3, (await ListAsync(node, "nowhere", -1, 7)).ErrorCode);
        Assert.Equal(74, (await ListAsync(node, "orders", -1, 7, epoch - 1)).ErrorCode);
        Assert.Equal(75, (await ListAsync(node, "orders", -1, 7, epoch + 1)).ErrorCode);
        ListOffsetsResponse.ListOffsetsPartitionResponse empty = await ListAsync(node, "orders", -3, 7, partition: 1);
        Assert.Equal((0, -1L, -1L), ((int)empty.ErrorCode, empty.Offset, empty.Timestamp));
    }

    /// <summary>
    /// Records from the first milliseconds of 1970 (redpanda-data/redpanda#25769), in batches whose maxTimestamp is correct (null), unset,
    /// too low or too high.
    /// </summary>
    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Snappy)]
    public async Task A_time_finds_its_record_whatever_max_timestamp_the_batch_states(CompressionCodec codec)
    {
        await using KafkaNode node = await KafkaNode.StartAsync();
        await node.CreateAsync("orders");
        (string, string?)[] records = [.. Enumerable.Repeat(("key", new string('v', 900)), 5)];
        long nextMs = 1;
        foreach (long? stated in (long?[])[null, -1, 11, 1_000, null])
        {
            byte[] batch = TestBatches.Keyed(records, nextMs, codec);
            nextMs += records.Length;
            BinaryPrimitives.WriteInt64BigEndian(batch.AsSpan(BatchHeader.MaxTimestampAt), stated ?? (nextMs - 1));
            BatchHeader.StampCrc(batch);
            await node.ProduceOkAsync("orders", batch);
        }

        for (long timeMs = 1; timeMs < nextMs; timeMs++)
        {
            ListOffsetsResponse.ListOffsetsPartitionResponse found = await ListAsync(node, "orders", timeMs, 7);
            Assert.Equal((timeMs - 1, timeMs), (found.Offset, found.Timestamp));
        }

        Assert.Equal(-1, (await ListAsync(node, "orders", nextMs, 7)).Offset);
        Assert.Equal(24, (await ListAsync(node, "orders", -3, 7)).Offset);
    }

    [Fact]
    public async Task The_end_offset_of_an_epoch_is_never_before_a_record_read_in_it()
    {
        await using KafkaNode node = await KafkaNode.StartAsync();
        await node.CreateAsync("orders");
        await node.ProduceOkAsync("orders", TestBatches.Of(3));
        int epoch = node.Broker.Find(new TopicPartition("orders", 0)).LeaderEpoch.Value;
        (string Case, int Current, int Requested, (int Code, int Epoch, long End) Due)[] rows =
        [
            ("the present one", epoch, epoch, (0, epoch, 3)), ("without the present one", -1, epoch, (0, epoch, 3)),
            ("newer than the log", -1, epoch + 1, (0, -1, -1)), ("none", -1, -1, (0, -1, -1)), ("older than the log", -1, 0, (0, 0, 0)),
            ("present one too old", epoch - 1, epoch, (74, -1, -1)), ("present one too new", epoch + 1, epoch, (75, -1, -1)),
        ];
        foreach ((string @case, int current, int requested, (int, int, long) due) in rows)
        {
            for (short version = 2; version <= OffsetForLeaderEpochRequest.VersionMax; version++)
            {
                OffsetForLeaderEpochResponse.EpochEndOffset found = await EndAsync(node, "orders", current, requested, version);
                Assert.True(due == (found.ErrorCode, found.LeaderEpoch, found.EndOffset), $"{@case}: {found.ErrorCode} {found.EndOffset}");
            }
        }

        Assert.Equal(3, (await EndAsync(node, "nowhere", -1, 1, 4)).ErrorCode);
    }

    [Fact]
    public async Task Records_are_deleted_only_up_to_an_existing_offset()
    {
        await using KafkaNode node = await KafkaNode.StartAsync();
        await node.CreateAsync("orders");
        await node.CreateAsync("table", config: ("cleanup.policy", "compact"));
        await node.ProduceOkAsync("orders", TestBatches.Of(5));
        (string Case, string Topic, long Before, (int Code, long Start) Due)[] rows =
        [
            ("some", "orders", 2, (0, 2)), ("fewer than before", "orders", 1, (0, 2)), ("behind the end", "orders", 6, (1, -1)),
            ("negative", "orders", -2, (1, -1)), ("unknown topic", "nowhere", 0, (3, -1)), ("compacted topic", "table", 0, (44, -1)),
            ("all", "orders", -1, (0, 5)),
        ];
        foreach ((string @case, string topic, long before, (int, long) due) in rows)
        {
            DeleteRecordsResponse.DeleteRecordsPartitionResult deleted = await DeleteAsync(node, topic, before);
            Assert.True(due == (deleted.ErrorCode, deleted.LowWatermark), $"{@case}: {deleted.ErrorCode} {deleted.LowWatermark}");
        }
    }

    private static async Task<ListOffsetsResponse.ListOffsetsPartitionResponse> ListAsync(
        KafkaNode node, string topic, long timestamp, short version, int epoch = -1, int partition = 0)
    {
        var requested = new ListOffsetsRequest.ListOffsetsPartition
        {
            PartitionIndex = partition,
            Timestamp = timestamp,
            CurrentLeaderEpoch = epoch,
        };
        var request = new ListOffsetsRequest
        {
            ReplicaId = -1,
            Topics = [new ListOffsetsRequest.ListOffsetsTopic { Name = topic, Partitions = [requested] }],
        };
        return (await node.Kafka.RequestAsync<ListOffsetsResponse>(request, version)).Topics[0].Partitions[0];
    }

    private static async Task<OffsetForLeaderEpochResponse.EpochEndOffset> EndAsync(
        KafkaNode node, string topic, int current, int epoch, short version)
    {
        var requested = new OffsetForLeaderEpochRequest.OffsetForLeaderPartition { CurrentLeaderEpoch = current, LeaderEpoch = epoch };
        var request = new OffsetForLeaderEpochRequest
        {
            Topics = [new OffsetForLeaderEpochRequest.OffsetForLeaderTopic { Topic = topic, Partitions = [requested] }],
        };
        return (await node.Kafka.RequestAsync<OffsetForLeaderEpochResponse>(request, version)).Topics[0].Partitions[0];
    }

    private static async Task<DeleteRecordsResponse.DeleteRecordsPartitionResult> DeleteAsync(KafkaNode node, string topic, long before)
    {
        var request = new DeleteRecordsRequest
        {
            TimeoutMs = 30_000,
            Topics =
            [
                new DeleteRecordsRequest.DeleteRecordsTopic
                {
                    Name = topic,
                    Partitions = [new DeleteRecordsRequest.DeleteRecordsPartition { Offset = before }],
                },
            ],
        };
        return (await node.Kafka.RequestAsync<DeleteRecordsResponse>(request, version: 2)).Topics[0].Partitions[0];
    }
}
