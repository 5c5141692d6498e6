using System.Buffers.Binary;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.TestKit;
using KafkaConnection = LogBroker.KafkaWire.KafkaConnection;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Valid and invalid Produce requests. The error codes match those of Kafka 4.3.</summary>
public sealed class ProduceApiTests
{
    [Fact]
    public async Task Each_bad_batch_gets_the_code_that_Kafka_gives_it()
    {
        await using KafkaNode node = await KafkaNode.StartAsync();
        await node.CreateAsync("orders");
        await node.CreateAsync("small", config: ("max.message.bytes", "1000"));
        await node.CreateAsync("table", config: ("cleanup.policy", "compact"));
        byte[] good = TestBatches.Of(3);
        long tomorrowMs = DateTimeOffset.UtcNow.AddDays(1).ToUnixTimeMilliseconds();
        (string Case, int Code, string Topic, byte[]? Batch)[] rows =
        [
            ("transactional batch without transactional id", 53, "orders", With(good, b => b[BatchHeader.AttributesAt + 1] |= 0x10)),
            ("unknown topic", 3, "nowhere", good),
            ("topic of the broker", 17, "__consumer_offsets", good),
            ("batch above max.message.bytes", 10, "small", TestBatches.Of(1, 1_000)),
            ("wrong checksum", 2, "orders", With(good, b => b[^1] ^= 1, isStamped: false)),
            ("more records than there are", 87, "orders", With(good, b => Int32(b, BatchHeader.RecordsCountAt, 4))),
            ("length beyond the batch", 87, "orders", With(good, b => Int32(b, BatchHeader.BatchLengthAt, good.Length), isStamped: false)),
            ("offset delta", 87, "orders", With(good, b => Int32(b, BatchHeader.LastOffsetDeltaAt, 5))),
            ("base offset that is not 0", 87, "orders", With(good, b => b[7] = 1)),
            ("control bit", 87, "orders", With(good, b => b[BatchHeader.AttributesAt + 1] |= 0x20)),
            ("old record format", 87, "orders", With(good, b => b[BatchHeader.MagicAt] = 1, isStamped: false)),
            ("no record", 87, "orders", []),
            ("no records field", 87, "orders", null),
            ("two batches", 87, "orders", [.. good, .. good]),
            ("timestamp outside of the window", 32, "orders", TestBatches.Of(2, timestampMs: tomorrowMs)),
            ("record without key on a compacted topic", 87, "table", TestBatches.Of(2)),
            ("producer without a sequence", 87, "orders", Produced(7, 0, -1)),
        ];
        foreach ((string @case, int code, string topic, byte[]? batch) in rows)
        {
            ProduceResponse.PartitionProduceResponse response = await node.ProduceAsync(topic, batch);
            Assert.True(code == response.ErrorCode, $"{@case}: {response.ErrorCode} {response.ErrorMessage}");
            bool isKnown = topic is not ("nowhere" or "__consumer_offsets");
            Assert.Equal((-1, -1, isKnown ? 0 : -1), (response.BaseOffset, response.LogAppendTimeMs, response.LogStartOffset));
            Assert.False(string.IsNullOrEmpty(response.ErrorMessage));
            Assert.Equal(code == 32 || topic == "table" ? [0, 1] : [], response.RecordErrors.Select(e => e.BatchIndex));
        }

        Assert.Equal(21, (await node.ProduceAsync("orders", good, acks: 2)).ErrorCode);
        byte[] transactional = With(good, b => b[BatchHeader.AttributesAt + 1] |= 0x10);
        Assert.Equal(49, (await node.ProduceAsync("orders", transactional, transactionalId: "t")).ErrorCode); // it has no producer id
        byte[] zstd = With(good, b => b[BatchHeader.AttributesAt + 1] |= 4);
        Assert.Equal(76, (await node.ProduceAsync("orders", zstd, version: 6)).ErrorCode);
        Assert.Equal(0, await node.ProduceOkAsync("orders", good)); // nothing of all this was written
    }

    [Fact]
    public async Task Every_partition_of_a_request_has_its_own_response()
    {
        await using KafkaNode node = await KafkaNode.StartAsync();
        TopicId id = (await node.CreateAsync("orders", 2)).Id;
        for (short version = ProduceRequest.VersionMin; version <= ProduceRequest.VersionMax; version++)
        {
            var request = new ProduceRequest
            {
                Acks = 1,
                TimeoutMs = 30_000,
                TopicData =
                [
                    new ProduceRequest.TopicProduceData
                    {
                        Name = "orders",
                        TopicId = id.Value,
                        PartitionData =
                        [
                            Requests.BatchOf(1, TestBatches.Of(2)),
                            Requests.BatchOf(7, TestBatches.Of(1)),
                            Requests.BatchOf(0, TestBatches.Of(1)),
                        ],
                    },
                    new ProduceRequest.TopicProduceData
                    {
                        Name = "nowhere", TopicId = Guid.NewGuid(), PartitionData = [Requests.BatchOf(0, TestBatches.Of(1))],
                    },
                ],
            };
            ProduceResponse response = await node.Kafka.RequestAsync<ProduceResponse>(request, version);
            int at = version - ProduceRequest.VersionMin;
            int unknown = version >= 13 ? 100 : 3;
            Assert.Equal(
                [(1, 0, 2 * at), (7, 3, -1), (0, 0, at), (0, unknown, -1)],
                response.Responses.SelectMany(t => t.PartitionResponses).Select(p => (p.Index, (int)p.ErrorCode, (int)p.BaseOffset)));
        }
    }

    [Fact]
    public async Task Requests_are_pipelined_and_responses_keep_their_order()
    {
        await using KafkaNode node = await KafkaNode.StartAsync();
        await node.CreateAsync("orders");
        for (int i = 0; i < 50; i++)
        {
            await node.Kafka.SendAsync(Requests.Produce("orders", TestBatches.Of(i + 1)), version: 9);
        }

        long next = 0;
        for (int i = 0; i < 50; i++)
        {
            ProduceResponse response = await node.Kafka.ReceiveAsync<ProduceResponse>();
            Assert.Equal(next, response.Responses[0].PartitionResponses[0].BaseOffset);
            next += i + 1;
        }
    }

    [Fact]
    public async Task Without_acks_there_is_no_response_and_an_error_closes_the_connection()
    {
        await using KafkaNode node = await KafkaNode.StartAsync();
        await node.CreateAsync("orders");
        await node.Kafka.SendOneWayAsync(Requests.Produce("orders", TestBatches.Of(3), acks: 0), version: 12);
        Assert.Equal(3, await node.ProduceOkAsync("orders", TestBatches.Of(1)));
        await node.Kafka.SendOneWayAsync(Requests.Produce("nowhere", TestBatches.Of(3), acks: 0), version: 12);
        Assert.Null(await node.Kafka.ReceiveFrameAsync());
    }

    [Fact]
    public async Task Versions_that_are_advertised_only_for_old_clients_close_the_connection()
    {
        await using KafkaNode node = await KafkaNode.StartAsync();
        byte[] frame = KafkaConnection.FrameOf(
            new KafkaHeader((short)KafkaApi.Produce, 2, 1, "old"), new DeleteGroupsRequest { GroupsNames = [] });
        await node.Kafka.SendBytesAsync(frame);
        Assert.Null(await node.Kafka.ReceiveFrameAsync());
    }

    [Fact]
    public async Task An_idempotent_producer_gets_Kafkas_codes_for_duplicates_gaps_and_old_epochs()
    {
        await using KafkaNode node = await KafkaNode.StartAsync();
        await node.CreateAsync("orders");
        (string Case, int Code, int Offset, byte[] Batch)[] rows =
        [
            ("first", 0, 0, Produced(7, 1, 0)),
            ("next", 0, 1, Produced(7, 1, 1)),
            ("the same again", 0, 0, Produced(7, 1, 0)),
            ("gap", 45, -1, Produced(7, 1, 5)),
            ("new epoch from the beginning", 0, 2, Produced(7, 2, 0)),
            ("old epoch", 47, -1, Produced(7, 1, 2)),
            ("new epoch in the middle", 45, -1, Produced(7, 3, 4)),
            ("unknown producer in the middle", 0, 3, Produced(9, 0, 5)),
            ("its batch before that", 45, -1, Produced(9, 0, 4)),
        ];
        foreach ((string @case, int code, int offset, byte[] batch) in rows)
        {
            await node.ReconnectAsync();
            ProduceResponse.PartitionProduceResponse response = await node.ProduceAsync("orders", batch);
            Assert.True((code, offset) == (response.ErrorCode, response.BaseOffset),
                $"{@case}: {response.ErrorCode} {response.ErrorMessage}");
        }
    }

    /// <summary>
    /// librdkafka gives up on UNKNOWN_PRODUCER_ID (59) if other batches are in flight. After OUT_OF_ORDER_SEQUENCE_NUMBER (45) it resends
    /// them.
    /// </summary>
    [Fact]
    public async Task The_batch_after_a_refused_one_fails_as_out_of_order_and_not_as_unknown_producer()
    {
        await using KafkaNode node = await KafkaNode.StartAsync();
        await node.CreateAsync("orders", config: ("max.message.bytes", "1000"));
        await node.Kafka.SendAsync(Requests.Produce("orders", Produced(7, 0, 0, valueBytes: 2_000)), version: 9);
        await node.Kafka.SendAsync(Requests.Produce("orders", Produced(7, 0, 1)), version: 9);
        Assert.Equal(10, (await node.Kafka.ReceiveAsync<ProduceResponse>()).Responses[0].PartitionResponses[0].ErrorCode);
        Assert.Equal(45, (await node.Kafka.ReceiveAsync<ProduceResponse>()).Responses[0].PartitionResponses[0].ErrorCode);
    }

    /// <summary>KAFKA-15591: the second batch was written, and the retry of the first never could be.</summary>
    [Theory]
    [InlineData(-1, 76)]
    [InlineData(2, 21)]
    public async Task A_batch_that_the_listener_refused_is_not_overtaken(short acks, int code)
    {
        await using KafkaNode node = await KafkaNode.StartAsync();
        await node.CreateAsync("orders");
        byte[] zstd = With(Produced(7, 0, 5), b => b[BatchHeader.AttributesAt + 1] |= 4);
        Assert.Equal(code, (await node.ProduceAsync("orders", zstd, acks: acks, version: 6)).ErrorCode);
        Assert.Equal(45, (await node.ProduceAsync("orders", Produced(7, 0, 6))).ErrorCode);
        Assert.Equal(0, await node.ProduceOkAsync("orders", Produced(7, 0, 5)));
        Assert.Equal(1, await node.ProduceOkAsync("orders", Produced(7, 0, 6)));
    }

    [Fact]
    public async Task A_producer_gets_an_id_of_its_own_unless_its_request_is_invalid()
    {
        await using KafkaNode node = await KafkaNode.StartAsync();
        var ids = new HashSet<long>();
        for (short version = 0; version <= 5; version++)
        {
            InitProducerIdResponse response = await node.Kafka.RequestAsync<InitProducerIdResponse>(
                new InitProducerIdRequest { TransactionTimeoutMs = 1 }, version);
            Assert.Equal((0, 0), (response.ErrorCode, response.ProducerEpoch));
            Assert.True(response.ProducerId > 0 && ids.Add(response.ProducerId));
        }

        (string? Id, long Producer, int Code)[] rows = [("", -1, 42), ("t", -1, 50), (null, 5, 42)];
        foreach ((string? id, long producer, int code) in rows)
        {
            var request = new InitProducerIdRequest { TransactionalId = id, ProducerId = producer };
            Assert.Equal(code, (await node.Kafka.RequestAsync<InitProducerIdResponse>(request, version: 4)).ErrorCode);
        }
    }

    private static byte[] Produced(long id, short epoch, int sequence, int valueBytes = 10)
    {
        byte[] batch = TestBatches.Of(1, valueBytes);
        BatchHeader.StampProducer(batch, new ProducerId(id), epoch, sequence);
        BatchHeader.StampCrc(batch);
        return batch;
    }

    private static byte[] With(byte[] batch, Action<byte[]> change, bool isStamped = true)
    {
        byte[] changed = [.. batch];
        change(changed);
        if (isStamped)
        {
            BatchHeader.StampCrc(changed);
        }

        return changed;
    }

    private static void Int32(byte[] batch, int at, int value) => BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(at), value);
}
