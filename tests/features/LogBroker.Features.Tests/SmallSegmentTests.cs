using LogBroker.Client;

namespace LogBroker.Features.Tests;

public sealed class SmallSegmentTests
{
    private const int Records = 2_000;

    /// <summary>
    /// Regression: a 64 KiB segment limits batches to less than max.message.bytes, but producers knew only the latter. Small records that
    /// were buffered during a pause formed one batch, which was refused as too large.
    /// </summary>
    [HeavyFact]
    public async Task RecordsBufferedDuringAPauseAreSentInBatchesThatFitIntoASegment()
    {
        await using LogBrokerTestServer broker = await LogBrokerTestServer.StartAsync();
        await using LogBrokerClient client = broker.CreateClient();
        await client.Topics.EnsureAsync("small", topic => (topic.Partitions, topic.Config["segment.bytes"]) = (1, "65536"));
        await using Producer producer = client.CreateProducer();
        broker.Nodes[0].PauseDisk();
        Task<ProduceReceipt>[] sent =
            [.. Enumerable.Range(0, Records).Select(_ => producer.ProduceAsync("small", new ProducerRecord(null, new byte[400])).AsTask())];
        broker.Nodes[0].ResumeDisk();
        ProduceReceipt[] receipts = await Task.WhenAll(sent);
        Assert.Equal(Enumerable.Range(0, Records).Select(i => (long)i), receipts.Select(r => r.Offset));
    }
}
