using LogBroker.Protocol;

namespace LogBroker.Kafka.Compare.Scenarios;

/// <summary>Produce requests with valid and invalid batches.</summary>
internal static class ProduceScenarios
{
    private const int TimeoutMs = 10_000;

    public static async Task WriteAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders", 2);
        string stamped = await scenario.Stage.TopicAsync("stamped", 1, ("message.timestamp.type", "LogAppendTime"));
        await CallAsync(scenario, "three records", topic, Batches.Of(scenario, 3));
        await CallAsync(scenario, "acknowledged by the leader", topic, Batches.Of(scenario, 2), acks: 1);
        await CallAsync(scenario, "gzip", topic, Batches.Of(scenario, 20, codec: CompressionCodec.Gzip));
        await CallAsync(scenario, "to a topic that stamps", stamped, Batches.Of(scenario, 2));
        await CallAsync(scenario, "two acknowledgements", topic, Batches.Of(scenario, 1), acks: 2);
        await CallAsync(scenario, "a partition that is not there", topic, Batches.Of(scenario, 1), partition: 9);
        await CallAsync(scenario, "a topic that is not there", scenario.Name("missing"), Batches.Of(scenario, 1));
        await CallAsync(scenario, "one batch for each of two partitions, one of them bad", new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = TimeoutMs,
            TopicData =
            [
                new()
                {
                    Name = topic,
                    TopicId = await scenario.Stage.IdOfAsync(topic),
                    PartitionData =
                    [
                        new() { Index = 0, Records = Scenario.RecordsOf(Batches.Of(scenario, 1)) },
                        new() { Index = 1, Records = Scenario.RecordsOf(Batches.With8(Batches.Of(scenario, 1), BatchHeader.MagicAt, 1)) },
                    ],
                },
            ],
        });
        await FetchScenarios.ReadAsync(scenario, "what was written", topic, 0);
        await FetchScenarios.ReadAsync(scenario, "what was stamped", stamped, 0);
    }

    /// <summary>Each batch has one defect, or is unusual but valid.</summary>
    public static async Task BadBatchesAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders");
        byte[] good = Batches.Of(scenario, 3);
        byte[] broken = [.. good];
        broken[^1]++;
        await CallAsync(scenario, "a wrong checksum", topic, broken);
        await CallAsync(scenario, "magic 1", topic, Batches.With8(good, BatchHeader.MagicAt, 1));
        await CallAsync(scenario, "magic 3", topic, Batches.With8(good, BatchHeader.MagicAt, 3));
        await CallAsync(scenario, "a base offset", topic, Batches.With64(good, BatchHeader.BaseOffsetAt, 5));
        await CallAsync(scenario, "a count that is too large", topic, Batches.With32(good, BatchHeader.RecordsCountAt, 4));
        await CallAsync(scenario, "a count that is too small", topic, Batches.With32(good, BatchHeader.RecordsCountAt, 2));
        await CallAsync(scenario, "a last offset that does not fit", topic, Batches.With32(good, BatchHeader.LastOffsetDeltaAt, 9));
        await CallAsync(scenario, "a control batch", topic, Batches.With16(good, BatchHeader.AttributesAt, BatchHeader.ControlBit));
        await CallAsync(
            scenario, "of a transaction, without one", topic, Batches.With16(good, BatchHeader.AttributesAt, BatchHeader.TransactionalBit));
        await CallAsync(scenario, "a codec that does not exist", topic, Batches.With16(good, BatchHeader.AttributesAt, 5));
        await CallAsync(scenario, "an unused attribute", topic, Batches.With16(good, BatchHeader.AttributesAt, 128));
        await CallAsync(
            scenario, "the time type of the broker", topic, Batches.With16(good, BatchHeader.AttributesAt, BatchHeader.LogAppendTimeBit));
        await CallAsync(scenario, "a length that is too short", topic, Batches.With32(good, BatchHeader.BatchLengthAt, 20));
        await CallAsync(scenario, "a length that is too long", topic, Batches.With32(good, BatchHeader.BatchLengthAt, 2000));
        await CallAsync(scenario, "half a batch", topic, good[..40]);
        await CallAsync(scenario, "two batches", topic, [.. good, .. good]);
        await CallAsync(scenario, "no bytes", topic, []);
        await CallAsync(scenario, "no largest timestamp", topic, Batches.With64(good, BatchHeader.MaxTimestampAt, -1));
        await CallAsync(
            scenario, "a largest timestamp that is not the largest", topic,
            Batches.With64(good, BatchHeader.MaxTimestampAt, scenario.BaseMs));
        await CallAsync(scenario, "timestamps before 1970", topic, Batches.With64(
            Batches.With64(good, BatchHeader.BaseTimestampAt, -1000), BatchHeader.MaxTimestampAt, -998));
        await CallAsync(scenario, "a producer without a sequence", topic, Batches.With64(good, BatchHeader.ProducerIdAt, 4000));
        await FetchScenarios.ReadAsync(scenario, "what was taken", topic, 0);
        await CallAsync(scenario, "gzip that is none", topic, Batches.With16(good, BatchHeader.AttributesAt, 1));
    }

    /// <summary>Topics whose settings reject some batches.</summary>
    public static async Task TopicRulesAsync(Scenario scenario)
    {
        string small = await scenario.Stage.TopicAsync("small", 1, ("max.message.bytes", "500"));
        string compacted = await scenario.Stage.TopicAsync("compacted", 1, ("cleanup.policy", "compact"));
        string punctual = await scenario.Stage.TopicAsync("punctual", 1, ("message.timestamp.before.max.ms", "60000"));
        await CallAsync(scenario, "a batch that is larger than the topic takes", small, Batches.Of(scenario, 1, valueBytes: 600));
        await CallAsync(scenario, "one that is not", small, Batches.Of(scenario, 1, valueBytes: 300));
        await CallAsync(scenario, "a record without a key for a compacted topic", compacted, Batches.Of(scenario, 2, hasKeys: false));
        await CallAsync(scenario, "with keys", compacted, Batches.Of(scenario, 2));
        await CallAsync(scenario, "records that are too old for the topic", punctual, Batches.Of(scenario, 2));
    }

    public static async Task IdempotentAsync(Scenario scenario)
    {
        string topic = await scenario.Stage.TopicAsync("orders");
        var init = new InitProducerIdRequest { TransactionTimeoutMs = 60_000 };
        var first = await scenario.PollAsync<InitProducerIdResponse>(
            "a producer id", init, response => (KafkaError)response.ErrorCode != KafkaError.CoordinatorLoadInProgress);
        var second = await scenario.CallAsync<InitProducerIdResponse>("another one", init);
        await CallAsync(scenario, "the first batch", topic, Batches.OfProducer(scenario, first.ProducerId, 0, 0));
        await CallAsync(scenario, "the second batch", topic, Batches.OfProducer(scenario, first.ProducerId, 0, 2));
        await CallAsync(scenario, "the second batch again", topic, Batches.OfProducer(scenario, first.ProducerId, 0, 2));
        await CallAsync(scenario, "the first batch again", topic, Batches.OfProducer(scenario, first.ProducerId, 0, 0));
        await CallAsync(scenario, "a batch is missing", topic, Batches.OfProducer(scenario, first.ProducerId, 0, 8));
        await CallAsync(
            scenario, "half of the second batch again", topic, Batches.OfProducer(scenario, first.ProducerId, 0, 3, records: 1));
        await CallAsync(scenario, "the next epoch begins", topic, Batches.OfProducer(scenario, first.ProducerId, 1, 0));
        await CallAsync(scenario, "the epoch before", topic, Batches.OfProducer(scenario, first.ProducerId, 0, 4));
        await CallAsync(scenario, "the next epoch does not begin at 0", topic, Batches.OfProducer(scenario, first.ProducerId, 2, 6));
        await CallAsync(scenario, "an unknown producer does not begin at 0", topic, Batches.OfProducer(scenario, second.ProducerId, 0, 7));
        await FetchScenarios.ReadAsync(scenario, "what was taken", topic, 0);
        await scenario.CallAsync<InitProducerIdResponse>(
            "an empty transactional id", new InitProducerIdRequest { TransactionalId = "", TransactionTimeoutMs = 60_000 });
    }

    public static async Task CallAsync(Scenario scenario, string what, string topic, byte[] batch, short acks = -1, int partition = 0) =>
        await CallAsync(scenario, what, new ProduceRequest
        {
            Acks = acks,
            TimeoutMs = TimeoutMs,
            TopicData =
            [
                new()
                {
                    Name = topic,
                    TopicId = await scenario.Stage.IdOfAsync(topic),
                    PartitionData = [new() { Index = partition, Records = Scenario.RecordsOf(batch) }],
                },
            ],
        });

    private static Task CallAsync(Scenario scenario, string what, ProduceRequest request) =>
        scenario.CallAsync<ProduceResponse>(what, request);
}
