using System.Collections.Concurrent;
using LogBroker.Client;

namespace LogBroker.Features.Tests.Handling;

/// <summary>A partition whose first record takes long holds up no other (confluentinc/parallel-consumer#540).</summary>
[Collection(nameof(HandlerBroker))]
public sealed class WaitingPartitionTests(HandlerBroker broker)
{
    private const int Backlog = 1_000;

    [Theory]
    [InlineData(false, 50, 1_000_000, 16_000_000)]
    [InlineData(true, 50, 1_000_000, 16_000_000)]
    [InlineData(false, 1_000, 50_000, 16_000_000)]
    [InlineData(false, 50, 1_000_000, 100_000)]
    [InlineData(true, 50, 1_000_000, 100_000)]
    public async Task Other_partitions_are_handled_and_the_backlog_follows_in_order(
        bool inBatches, int recordsMax, long bytesMax, int prefetchBytes)
    {
        string topic = await broker.TopicAsync(2);
        await using var producer = broker.Client.CreateProducer<string, byte[]>(topic, options: new() { BatchBytes = 10_000 });
        for (int i = 0; i < Backlog; i++)
        {
            await producer.EnqueueAsync("key", new byte[1_000], partition: 0);
        }

        await producer.FlushAsync();
        var mayContinue = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        ConcurrentQueue<long>[] handled = [[], []];
        async Task HandleAsync(IReadOnlyList<Record<string, byte[]>> records, CancellationToken cancellation)
        {
            await (records[0].Partition == 0 ? mayContinue.Task.WaitAsync(cancellation) : Task.CompletedTask);
            records.ToList().ForEach(record => handled[record.Partition].Enqueue(record.Offset));
        }

        Consumer? member = null;
        var consumer = new ConsumerOptions
        {
            GroupId = topic,
            Topics = [topic],
            Read = new ReadOptions { PrefetchBytes = prefetchBytes, FetchMaxBytes = 40_000 },
            OnAssigned = (assigned, _, _) => new ValueTask(Task.FromResult(member = assigned)),
        };
        var options = new HandlerOptions { PendingRecordsMax = recordsMax, PendingBytesMax = bytesMax, BatchSize = 20 };
        using var stop = new CancellationTokenSource();
        Task running = inBatches
            ? broker.Client.HandleBatchesAsync<string, byte[]>(consumer, HandleAsync, options, cancellationToken: stop.Token)
            : broker.Client.HandleAsync<string, byte[]>(consumer, (r, c) => HandleAsync([r], c), options, cancellationToken: stop.Token);
        await Wait.UntilAsync(() => member?.Assignment is [{ Position: 50 }, _]);

        // One after the other, so that the backlog has time to fill the prefetch buffer.
        for (int i = 1; i <= 30; i++)
        {
            await producer.ProduceAsync("key", [1], partition: 1);
            await Wait.UntilAsync(() => handled[1].Count == i);
        }

        Assert.Equal(50, member!.Assignment[0].Position);
        mayContinue.SetResult();
        await Wait.UntilAsync(() => handled[0].Count >= Backlog);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        Assert.Equal(Enumerable.Range(0, Backlog).Select(offset => (long)offset), handled[0]);
    }
}
