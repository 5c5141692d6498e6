using LogBroker.Protocol;

namespace LogBroker.Kafka.Compare.Scenes;

/// <summary>Batches are written, good ones and bad ones.</summary>
internal static class ProduceScenes
{
    private const int TimeoutMs = 10_000;

    public static async Task WriteAsync(Scene scene)
    {
        string topic = await scene.Stage.TopicAsync("orders", 2);
        string stamped = await scene.Stage.TopicAsync("stamped", 1, ("message.timestamp.type", "LogAppendTime"));
        await AskAsync(scene, "three records", topic, Batches.Of(scene, 3));
        await AskAsync(scene, "acknowledged by the leader", topic, Batches.Of(scene, 2), acks: 1);
        await AskAsync(scene, "gzip", topic, Batches.Of(scene, 20, codec: CompressionCodec.Gzip));
        await AskAsync(scene, "to a topic that stamps", stamped, Batches.Of(scene, 2));
        await AskAsync(scene, "two acknowledgements", topic, Batches.Of(scene, 1), acks: 2);
        await AskAsync(scene, "a partition that is not there", topic, Batches.Of(scene, 1), partition: 9);
        await AskAsync(scene, "a topic that is not there", scene.Name("missing"), Batches.Of(scene, 1));
        await AskAsync(scene, "one batch for each of two partitions, one of them bad", new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = TimeoutMs,
            TopicData =
            [
                new()
                {
                    Name = topic,
                    TopicId = await scene.Stage.IdOfAsync(topic),
                    PartitionData =
                    [
                        new() { Index = 0, Records = Scene.RecordsOf(Batches.Of(scene, 1)) },
                        new() { Index = 1, Records = Scene.RecordsOf(Batches.With8(Batches.Of(scene, 1), BatchHeader.MagicAt, 1)) },
                    ],
                },
            ],
        });
        await FetchScenes.ReadAsync(scene, "what was written", topic, 0);
        await FetchScenes.ReadAsync(scene, "what was stamped", stamped, 0);
    }

    /// <summary>Each batch is wrong in one thing, or only looks so.</summary>
    public static async Task BadBatchesAsync(Scene scene)
    {
        string topic = await scene.Stage.TopicAsync("orders");
        byte[] good = Batches.Of(scene, 3);
        byte[] broken = [.. good];
        broken[^1]++;
        await AskAsync(scene, "a wrong checksum", topic, broken);
        await AskAsync(scene, "magic 1", topic, Batches.With8(good, BatchHeader.MagicAt, 1));
        await AskAsync(scene, "magic 3", topic, Batches.With8(good, BatchHeader.MagicAt, 3));
        await AskAsync(scene, "a base offset", topic, Batches.With64(good, BatchHeader.BaseOffsetAt, 5));
        await AskAsync(scene, "a count that is too large", topic, Batches.With32(good, BatchHeader.RecordsCountAt, 4));
        await AskAsync(scene, "a count that is too small", topic, Batches.With32(good, BatchHeader.RecordsCountAt, 2));
        await AskAsync(scene, "a last offset that does not fit", topic, Batches.With32(good, BatchHeader.LastOffsetDeltaAt, 9));
        await AskAsync(scene, "a control batch", topic, Batches.With16(good, BatchHeader.AttributesAt, BatchHeader.ControlBit));
        await AskAsync(
            scene, "of a transaction, without one", topic, Batches.With16(good, BatchHeader.AttributesAt, BatchHeader.TransactionalBit));
        await AskAsync(scene, "a codec that does not exist", topic, Batches.With16(good, BatchHeader.AttributesAt, 5));
        await AskAsync(scene, "an unused attribute", topic, Batches.With16(good, BatchHeader.AttributesAt, 128));
        await AskAsync(
            scene, "the time type of the broker", topic, Batches.With16(good, BatchHeader.AttributesAt, BatchHeader.LogAppendTimeBit));
        await AskAsync(scene, "a length that is too short", topic, Batches.With32(good, BatchHeader.BatchLengthAt, 20));
        await AskAsync(scene, "a length that is too long", topic, Batches.With32(good, BatchHeader.BatchLengthAt, 2000));
        await AskAsync(scene, "half a batch", topic, good[..40]);
        await AskAsync(scene, "two batches", topic, [.. good, .. good]);
        await AskAsync(scene, "no bytes", topic, []);
        await AskAsync(scene, "no largest timestamp", topic, Batches.With64(good, BatchHeader.MaxTimestampAt, -1));
        await AskAsync(
            scene, "a largest timestamp that is not the largest", topic, Batches.With64(good, BatchHeader.MaxTimestampAt, scene.BaseMs));
        await AskAsync(scene, "timestamps before 1970", topic, Batches.With64(
            Batches.With64(good, BatchHeader.BaseTimestampAt, -1000), BatchHeader.MaxTimestampAt, -998));
        await AskAsync(scene, "a producer without a sequence", topic, Batches.With64(good, BatchHeader.ProducerIdAt, 4000));
        await FetchScenes.ReadAsync(scene, "what was taken", topic, 0);
        await AskAsync(scene, "gzip that is none", topic, Batches.With16(good, BatchHeader.AttributesAt, 1));
    }

    /// <summary>Topics that do not take every batch.</summary>
    public static async Task TopicRulesAsync(Scene scene)
    {
        string small = await scene.Stage.TopicAsync("small", 1, ("max.message.bytes", "500"));
        string compacted = await scene.Stage.TopicAsync("compacted", 1, ("cleanup.policy", "compact"));
        string punctual = await scene.Stage.TopicAsync("punctual", 1, ("message.timestamp.before.max.ms", "60000"));
        await AskAsync(scene, "a batch that is larger than the topic takes", small, Batches.Of(scene, 1, valueBytes: 600));
        await AskAsync(scene, "one that is not", small, Batches.Of(scene, 1, valueBytes: 300));
        await AskAsync(scene, "a record without a key for a compacted topic", compacted, Batches.Of(scene, 2, hasKeys: false));
        await AskAsync(scene, "with keys", compacted, Batches.Of(scene, 2));
        await AskAsync(scene, "records that are too old for the topic", punctual, Batches.Of(scene, 2));
    }

    public static async Task IdempotentAsync(Scene scene)
    {
        string topic = await scene.Stage.TopicAsync("orders");
        var init = new InitProducerIdRequest { TransactionTimeoutMs = 60_000 };
        var first = await scene.AskUntilAsync<InitProducerIdResponse>(
            "a producer id", init, response => (KafkaError)response.ErrorCode != KafkaError.CoordinatorLoadInProgress);
        var second = await scene.AskAsync<InitProducerIdResponse>("another one", init);
        await AskAsync(scene, "the first batch", topic, Batches.OfProducer(scene, first.ProducerId, 0, 0));
        await AskAsync(scene, "the second batch", topic, Batches.OfProducer(scene, first.ProducerId, 0, 2));
        await AskAsync(scene, "the second batch again", topic, Batches.OfProducer(scene, first.ProducerId, 0, 2));
        await AskAsync(scene, "the first batch again", topic, Batches.OfProducer(scene, first.ProducerId, 0, 0));
        await AskAsync(scene, "a batch is missing", topic, Batches.OfProducer(scene, first.ProducerId, 0, 8));
        await AskAsync(scene, "half of the second batch again", topic, Batches.OfProducer(scene, first.ProducerId, 0, 3, records: 1));
        await AskAsync(scene, "the next epoch begins", topic, Batches.OfProducer(scene, first.ProducerId, 1, 0));
        await AskAsync(scene, "the epoch before", topic, Batches.OfProducer(scene, first.ProducerId, 0, 4));
        await AskAsync(scene, "the next epoch does not begin at 0", topic, Batches.OfProducer(scene, first.ProducerId, 2, 6));
        await AskAsync(scene, "an unknown producer does not begin at 0", topic, Batches.OfProducer(scene, second.ProducerId, 0, 7));
        await FetchScenes.ReadAsync(scene, "what was taken", topic, 0);
        await scene.AskAsync<InitProducerIdResponse>(
            "an empty transactional id", new InitProducerIdRequest { TransactionalId = "", TransactionTimeoutMs = 60_000 });
        await scene.AskAsync<InitProducerIdResponse>(
            "a transactional id", new InitProducerIdRequest { TransactionalId = scene.Name("payments"), TransactionTimeoutMs = 60_000 });
    }

    public static async Task AskAsync(Scene scene, string what, string topic, byte[] batch, short acks = -1, int partition = 0) =>
        await AskAsync(scene, what, new ProduceRequest
        {
            Acks = acks,
            TimeoutMs = TimeoutMs,
            TopicData =
            [
                new()
                {
                    Name = topic,
                    TopicId = await scene.Stage.IdOfAsync(topic),
                    PartitionData = [new() { Index = partition, Records = Scene.RecordsOf(batch) }],
                },
            ],
        });

    private static Task AskAsync(Scene scene, string what, ProduceRequest request) => scene.AskAsync<ProduceResponse>(what, request);
}
