using System.Collections;
using LogBroker.Protocol;

namespace LogBroker.Client.Tests;

/// <summary>Bad records, small windows and recreated topics: one record's failure must not affect the others.</summary>
public sealed class ProducerEdgeTests
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(30);

    /// <summary>Regression: the empty batch opened for such a record blocked its partition until the delivery timeout.</summary>
    [Theory]
    [InlineData("many")]
    [InlineData("null key")]
    [InlineData("changes")]
    public async Task ARecordWithBadHeadersIsRefusedAndBlocksNoOtherRecord(string kind)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer();
        await producer.ProduceAsync("t", Record("first")).AsTask().WaitAsync(WaitLimit);
        IReadOnlyList<RecordHeader> headers = kind switch
        {
            "many" => [.. Enumerable.Repeat(new RecordHeader("k", new byte[1]), Limits.HeadersPerRecordMax + 1)],
            "null key" => [new RecordHeader("k", new byte[1]), default],
            _ => new ChangingHeaders(),
        };
        ProducerRecord bad = Record("bad") with { Headers = headers };
        Exception e = await Assert.ThrowsAnyAsync<ArgumentException>(() => producer.ProduceAsync("t", bad).AsTask());
        Assert.True(kind == "changes" || e.Message.Contains("Headers", StringComparison.Ordinal), e.Message);
        await Assert.ThrowsAnyAsync<ArgumentException>(() => producer.EnqueueAsync("t", bad).AsTask());
        await producer.FlushAsync().WaitAsync(WaitLimit);
        await producer.ProduceAsync("t", Record("second")).AsTask().WaitAsync(WaitLimit);
        Assert.Equal(["first", "second"], broker.Partition("t").Values());
        Assert.Equal(2, broker.BatchesSeen);
        await Wait.UntilAsync(() => producer.BufferedBytes == 0);
    }

    /// <summary>Regression: an unsent batch filled the in-flight window that the next batch waited for.</summary>
    [Fact]
    public async Task AWindowOfOneBatchIsEnoughForManyPartitions()
    {
        await using FakeBroker broker = await SmallWindowAsync();
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer();
        for (int i = 0; i < 40; i++)
        {
            await producer.EnqueueAsync("t", Record($"{i}") with { Partition = i % 4 });
        }

        await producer.FlushAsync().WaitAsync(WaitLimit);
        Assert.Equal(40, broker.Partitions("t").Sum(static p => p.Values().Count));
    }

    [Fact]
    public async Task ATopicRecreatedWithFewerPartitionsIsWrittenWithTheNewCount()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 4));
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer();
        for (int i = 0; i < 4; i++)
        {
            await producer.ProduceAsync("t", Record("old") with { Partition = i }).AsTask().WaitAsync(WaitLimit);
        }

        broker.AddTopic("t", 2);

        // The broker refuses these records, until the producer has refreshed its metadata and refuses them itself.
        using var patience = new CancellationTokenSource(WaitLimit);
        LogBrokerException refusal;
        do
        {
            refusal = await Assert.ThrowsAnyAsync<LogBrokerException>(
                () => producer.ProduceAsync("t", Record("none") with { Partition = 3 }).AsTask().WaitAsync(patience.Token));
        }
        while (refusal is OutcomeUnknownException or { Endpoint: not null }); // one may be in flight at that moment

        Assert.Equal(ErrorCode.UnknownTopicOrPartition, refusal.Reason);

        for (int i = 0; i < 20; i++)
        {
            byte[] key = [(byte)i];
            ProduceReceipt receipt = await producer.ProduceAsync("t", Record("new") with { Key = key }).AsTask().WaitAsync(WaitLimit);
            Assert.Equal(KeyPartitioner.Instance.Choose(key, 2), receipt.Partition);
        }

        await producer.FlushAsync().WaitAsync(WaitLimit);
        Assert.Equal(0, producer.BufferedBytes);
    }

    /// <summary>Regression: the partition was deleted while the record waited for memory, and that memory leaked.</summary>
    [Fact]
    public async Task ARecordWhosePartitionIsDeletedWhileItWaitsForMemoryReleasesTheMemory()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 4));
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer(new ProducerOptions { BufferBytes = 64 * 1024 });
        await producer.ProduceAsync("t", Record("known")).AsTask().WaitAsync(WaitLimit);
        broker.OnBatch = static (_, _) => BatchAction.Refuse;
        broker.Refusal = ErrorCode.NotLeader;
        broker.MissingPartitionError = ErrorCode.NotLeader; // the first record keeps its memory until the producer knows
        var large = new ProducerRecord(new byte[70_000]) { Partition = 3 };
        Task first = producer.ProduceAsync("t", large).AsTask();
        Task second = producer.ProduceAsync("t", large).AsTask();
        Assert.False(second.IsCompleted);
        broker.AddTopic("t", 2);
        await Assert.ThrowsAnyAsync<LogBrokerException>(() => first.WaitAsync(WaitLimit));
        LogBrokerException gone = await Assert.ThrowsAsync<LogBrokerException>(() => second.WaitAsync(WaitLimit));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, gone.Reason);
        await Wait.UntilAsync(() => producer.BufferedBytes == 0);
    }

    private static async Task<FakeBroker> SmallWindowAsync()
    {
        var broker = new FakeBroker { BatchesInFlightMax = 1 };
        broker.AddTopic("t", 4);
        await broker.StartAsync();
        return broker;
    }

    private static ProducerRecord Record(string value) => new(System.Text.Encoding.UTF8.GetBytes(value));

    /// <summary>Headers that are valid when read one by one and invalid when copied, like a list that is modified concurrently.</summary>
    private sealed class ChangingHeaders : IReadOnlyList<RecordHeader>
    {
        public int Count => 1;

        public RecordHeader this[int index] => new("k", new byte[1]);

        public IEnumerator<RecordHeader> GetEnumerator() => ((IEnumerable<RecordHeader>)[default(RecordHeader)]).GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
