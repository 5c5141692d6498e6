using System.Collections.Concurrent;
using LogBroker.Client;

namespace LogBroker.Features.Tests.Handling;

/// <summary>Handlers on more decompressed batches than fit their prefetch limit. Run alone, because a test measures the heap.</summary>
[Collection(nameof(ServiceProcessTests))]
public sealed class CompressedBacklogTests(HandlerBroker broker) : IClassFixture<HandlerBroker>
{
    private const int Partitions = 12;
    private const int Backlog = 300;

    [Fact]
    public async Task Paused_partitions_keep_no_more_decompressed_bytes_than_the_prefetch_limit()
    {
        const int Many = 100;
        string topic = await TopicAsync(Many, records: 950, batchBytes: 1_000_000);
        long before = GC.GetTotalMemory(forceFullCollection: true);
        var options = new HandlerOptions { Concurrency = Many, PendingRecordsMax = 1, DrainTimeout = TimeSpan.Zero };
        await using var handler = new RunningHandler(broker, topic, (_, cancellation) => RunningHandler.Hang(cancellation), options);
        await Wait.UntilAsync(() => handler.Begun.Count == Many);

        Assert.InRange(GC.GetTotalMemory(forceFullCollection: true) - before, long.MinValue, 2L * new ReadOptions().PrefetchBytes);
    }

    /// <summary>The first call of each partition waits for those of all others, so every batch is freed and decompressed again.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Waiting_partitions_hold_up_no_other_and_each_record_comes_once_and_in_order(bool inBatches)
    {
        string topic = await TopicAsync(Partitions, Backlog, batchBytes: 100_000);
        ConcurrentQueue<string>[] handled = [.. Enumerable.Range(0, Partitions).Select(_ => new ConcurrentQueue<string>())];
        var allHaveBegun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task HandleAsync(IReadOnlyList<Record<string, string>> records, CancellationToken cancellation)
        {
            records.ToList().ForEach(record => handled[record.Partition].Enqueue(record.Value));
            return allHaveBegun.Task.WaitAsync(cancellation);
        }

        var consumer = new ConsumerOptions { GroupId = topic, Topics = [topic], Read = new ReadOptions { PrefetchBytes = 200_000 } };
        var options = new HandlerOptions { Concurrency = Partitions, PendingRecordsMax = 20, BatchSize = 5 };
        using var stop = new CancellationTokenSource();
        Task running = inBatches
            ? broker.Client.HandleBatchesAsync<string, string>(consumer, HandleAsync, options, cancellationToken: stop.Token)
            : broker.Client.HandleAsync<string, string>(consumer, (r, c) => HandleAsync([r], c), options, cancellationToken: stop.Token);
        await Wait.UntilAsync(() => handled.All(values => !values.IsEmpty));
        allHaveBegun.SetResult();
        await Wait.UntilAsync(() => handled.All(values => values.Count >= Backlog));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);

        Assert.All(handled, values => Assert.Equal(Enumerable.Range(0, Backlog).Select(ValueAt), values));
    }

    private static string ValueAt(int offset) => $"{offset}".PadRight(1_000);

    private async Task<string> TopicAsync(int partitions, int records, int batchBytes)
    {
        string topic = await broker.TopicAsync(partitions);
        var options = new ProducerOptions { Compression = Compression.Lz4, BatchBytes = batchBytes, Linger = TimeSpan.FromSeconds(5) };
        await using var producer = broker.Client.CreateProducer<string, string>(topic, options: options);
        for (int i = 0; i < partitions * records; i++)
        {
            await producer.EnqueueAsync("key", ValueAt(i % records), partition: i / records);
        }

        return topic;
    }
}
