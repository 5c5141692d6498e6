using System.Buffers;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Fetches of compacted topics.</summary>
public sealed class CompactedFetchTests
{
    /// <summary>kafka-go panics at two batches without records in a row (segmentio/kafka-go#874, #1164).</summary>
    [Theory]
    [InlineData("true", 0)]
    [InlineData("true", 1)]
    [InlineData("false", 0)]
    public async Task A_run_of_batches_without_records_is_sent_as_one(string verifiesReads, sbyte isolation)
    {
        await using KafkaNode node = await KafkaNode.StartAsync(("Storage:VerifyReads", verifiesReads));
        await node.CreateAsync("prices", 1, ("cleanup.policy", "compact"), ("segment.bytes", "262144"), ("min.cleanable.dirty.ratio", "0"));
        long producer = -1;
        await Wait.UntilAsync(async () =>
            (producer = (await node.Kafka.RequestAsync<InitProducerIdResponse>(new InitProducerIdRequest { TransactionalId = null }, 1))
                .ProducerId) >= 0);

        // The large records have index entries, to which a read without verification would skip.
        string large = new('x', 40_000);
        await node.ProduceOkAsync("prices", TestBatches.Keyed([("x", large)]));
        for (int sequence = 0; sequence < 3; sequence++)
        {
            await node.ProduceOkAsync("prices", TestBatches.Keyed([("a", "old")], producer: producer, sequence: sequence));
        }

        await node.ProduceOkAsync("prices", TestBatches.Keyed([("a", large)]));
        await node.ProduceOkAsync("prices", TestBatches.Keyed([("y", large)]));
        await node.ProduceOkAsync("prices", TestBatches.Keyed([("z", new string('x', 200_000))]));
        FetchRequest fetch = Requests.Fetch("prices", Requests.From(0));
        fetch.IsolationLevel = isolation;
        KafkaRecords records = default;
        await Wait.UntilAsync(async () => !Requests.OffsetsIn(records = (await node.FetchAsync(fetch)).Records).Contains(1));

        Assert.Equal([(0, 1, 1), (1, 4, 0), (4, 5, 1), (5, 6, 1)], BatchesIn(records));
    }

    private static List<(long From, long Next, int Records)> BatchesIn(in KafkaRecords records)
    {
        var batches = new List<(long, long, int)>();
        for (ReadOnlySpan<byte> rest = records.Bytes.ToArray(); !rest.IsEmpty;)
        {
            var batch = new RecordBatch(rest);
            batches.Add((batch.BaseOffset.Value, batch.NextOffset.Value, batch.RecordsCount));
            rest = rest[batch.TotalBytes..];
        }

        return batches;
    }
}
