using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>The fetch path: long polls, limits, positions.</summary>
public sealed class FetchTests
{
    [Fact]
    [Guarantee("Consumers see committed records in order")]
    public async Task ALongPollIsWokenByTheHighWatermarkAndByNothingEarlier()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("a");
        Task<FetchedSlices> poll = broker.FetchOk("a", 0, Offset.Zero, waitMs: 60_000);
        var threads = (PumpedThreads)broker.Broker.Threads;
        broker.Send("a", 0, TestBatches.Of(3));
        Assert.True(threads.Step());
        Assert.False(poll.IsCompleted); // appended, not durable
        broker.Pump();
        using FetchedSlices response = await poll.WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(3, TestBroker.Records(response.Items[0].Slice).Count());
        Assert.Equal(new Offset(3), response.Items[0].HighWatermark);
    }

    [Fact]
    public async Task ALongPollWaitsForItsMinimumOverAllPartitions()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("a", 3);
        int batchBytes = TestBatches.Of(1, 100).Length;
        var command = new FetchCommand(
            [.. Enumerable.Range(0, 3).Select(p => new FetchItem(new TopicPartition("a", p), Offset.Zero, 1 << 20, Epoch.None))],
            3 * batchBytes, 1 << 20, 60_000);
        Task<Result<FetchedSlices>> poll = broker.Broker.Fetch(command, CancellationToken.None).AsTask();
        await broker.ProduceOk("a", 0, TestBatches.Of(1, 100));
        await broker.ProduceOk("a", 2, TestBatches.Of(1, 100));
        Assert.False(poll.IsCompleted);
        await broker.ProduceOk("a", 0, TestBatches.Of(1, 100));
        using FetchedSlices response = (await poll.WaitAsync(TimeSpan.FromSeconds(30))).Value;
        int[] lengths = [response.Items[0].Slice.Length, response.Items[1].Slice.Length, response.Items[2].Slice.Length];
        Assert.Equal([2 * batchBytes, 0, batchBytes], lengths);
    }

    [Fact]
    public async Task AFetchReturnsBelowItsMinimumAtOnceWhenASegmentEnds()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("a");
        for (int i = 0; i < 6; i++)
        {
            await broker.ProduceOk("a", 0, TestBatches.Of(1, 30_000));
        }

        Task<FetchedSlices> poll = broker.FetchOk("a", 0, Offset.Zero, waitMs: 60_000, bytesMin: 1 << 20);
        Assert.True(poll.IsCompleted);
        using FetchedSlices response = await poll;
        FetchedItem item = response.Items[0];
        Assert.InRange(item.Slice.NextOffset.Value, 1, 5);
        Assert.Equal(new Offset(6), item.HighWatermark);
    }

    [Fact]
    public async Task AFetchReturnsBelowItsMinimumAtOnceWhenAnEpochEnds()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("a");
        await broker.ProduceOk("a", 0, TestBatches.Of(1));
        await broker.Restart();
        await broker.ProduceOk("a", 0, TestBatches.Of(1));
        Task<FetchedSlices> poll = broker.FetchOk("a", 0, Offset.Zero, waitMs: 60_000, bytesMin: 1 << 20);
        Assert.True(poll.IsCompleted);
        using FetchedSlices response = await poll;
        Assert.Equal(new Offset(1), response.Items[0].Slice.NextOffset);
    }

    [Fact]
    public async Task AFetchReturnsBelowItsMinimumAtOnceWhenTheNextBatchDoesNotFit()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("a", 2);
        await broker.ProduceOk("a", 0, TestBatches.Of(1, 1_000));
        await broker.ProduceOk("a", 1, TestBatches.Of(1, 1_000));
        var both = new FetchCommand(
            [.. Enumerable.Range(0, 2).Select(p => new FetchItem(new TopicPartition("a", p), Offset.Zero, 1_500, Epoch.None))],
            1_500, 1_500, 60_000);
        Task<Result<FetchedSlices>> other = broker.Broker.Fetch(both, CancellationToken.None).AsTask();
        Assert.True(other.IsCompleted); // the batch of the other partition
        using (FetchedSlices response = (await other).Value)
        {
            Assert.True(response.Items[0].Slice.Length > 1_000);
            Assert.Equal(0, response.Items[1].Slice.Length);
        }

        await broker.ProduceOk("a", 0, TestBatches.Of(1, 1_000));
        Task<FetchedSlices> same = broker.FetchOk("a", 0, Offset.Zero, bytesMax: 1_500, waitMs: 60_000, bytesMin: 1_500);
        Assert.True(same.IsCompleted); // the next batch of the same partition
        using FetchedSlices next = await same;
        Assert.Equal(new Offset(1), next.Items[0].Slice.NextOffset);
    }

    [Fact]
    public async Task ALongPollEndsAtItsDeadlineWithoutData()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("a");
        Task<FetchedSlices> poll = broker.FetchOk("a", 0, Offset.Zero, waitMs: 500);
        broker.Time.Advance(TimeSpan.FromMilliseconds(499));
        Assert.False(poll.IsCompleted);
        broker.Time.Advance(TimeSpan.FromMilliseconds(1));
        using FetchedSlices response = await poll.WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(0, response.Items[0].Slice.Length);
        Assert.Null(response.Items[0].Error);
    }

    [Fact]
    public async Task ALongPollCanBeCancelledAndEndsWhenItsTopicIsDeletedOrTheBrokerStops()
    {
        TestBroker broker = await TestBroker.Open();
        await broker.Create("a");
        await broker.Create("b");
        using var cancellation = new CancellationTokenSource();
        var command = new FetchCommand([new FetchItem(new TopicPartition("a", 0), Offset.Zero, 1, Epoch.None)], 1, 1, 60_000);
        Task<Result<FetchedSlices>> cancelled = broker.Broker.Fetch(command, cancellation.Token).AsTask();
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);

        Task<FetchedSlices> deleted = broker.FetchOk("a", 0, Offset.Zero, waitMs: 60_000);
        Task<FetchedSlices> stopped = broker.FetchOk("b", 0, Offset.Zero, waitMs: 60_000);
        Assert.True((await broker.DeleteTopic("a")).IsOk);
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, (await deleted.WaitAsync(TimeSpan.FromSeconds(30))).Items[0].Error!.Code);
        Assert.False(stopped.IsCompleted);
        await broker.Broker.StopAsync(CancellationToken.None);
        await stopped.WaitAsync(TimeSpan.FromSeconds(30));
    }

    [Fact]
    public async Task TheFirstBatchComesWholeEvenWhenItIsLargerThanTheLimit()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("a", 2);
        for (int i = 0; i < 4; i++)
        {
            await broker.ProduceOk("a", i % 2, TestBatches.Of(1, 1_000));
        }

        using (FetchedSlices one = await broker.FetchOk("a", 0, Offset.Zero, bytesMax: 1))
        {
            Assert.Equal(new Offset(1), one.Items[0].Slice.NextOffset);
        }

        var both = new FetchCommand(
            [.. Enumerable.Range(0, 2).Select(p => new FetchItem(new TopicPartition("a", p), Offset.Zero, 10, Epoch.None))], 1, 15, 0);
        using FetchedSlices response = (await broker.Broker.Fetch(both, CancellationToken.None)).Value;
        Assert.True(response.Items[0].Slice.Length > 1_000);
        Assert.Equal(0, response.Items[1].Slice.Length);
    }

    [Fact]
    public async Task AFetchBeginsWithTheBatchThatHoldsTheOffset()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("a");
        await broker.ProduceOk("a", 0, TestBatches.Of(10));
        await broker.ProduceOk("a", 0, TestBatches.Of(10));
        using FetchedSlices response = await broker.FetchOk("a", 0, new Offset(13));
        Assert.Equal(new Offset(10), response.Items[0].Slice.BaseOffset);
        Assert.Equal(new Offset(20), response.Items[0].Slice.NextOffset);
    }

    [Fact]
    public async Task Input33_34_OffsetsOutsideTheLogAreRefusedWithBothEnds()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("a");
        await broker.ProduceOk("a", 0, TestBatches.Of(10));
        Assert.Equal(new Offset(4), (await broker.DeleteRecords("a", 4)).Value);
        foreach (long offset in new long[] { -5, 3, 11, long.MaxValue })
        {
            using FetchedSlices response = await broker.FetchOk("a", 0, new Offset(offset), waitMs: 60_000);
            BrokerError error = response.Items[0].Error!;
            Assert.Equal(ErrorCode.OffsetOutOfRange, error.Code);
            Assert.Equal("4", error.Metadata["logStart"]);
            Assert.Equal("10", error.Metadata["highWatermark"]);
            Assert.Equal(offset == 3, error.Message.Contains("deleted; the earliest is 4", StringComparison.Ordinal));
        }

        Assert.Equal(6, (await broker.ReadAll("a")).Count);
        Assert.Empty(await broker.ReadAll("a", from: 10));
    }

    [Fact]
    public async Task Input35_36_TheLimitsOfAFetchAreEnforced()
    {
        await using TestBroker broker = await TestBroker.Open(with: s => s with { FetchWaitersMax = 1 });
        await broker.Create("a");
        FetchItem item = new(new TopicPartition("a", 0), Offset.Zero, 1_000, Epoch.None);
        (FetchCommand, ErrorCode)[] rows =
        [
            (new FetchCommand([item], 0, 1_000, 0), ErrorCode.InvalidArgument),
            (new FetchCommand([item], 1, 0, 0), ErrorCode.InvalidArgument),
            (new FetchCommand([item], 1, 1_000, -1), ErrorCode.InvalidArgument),
            (new FetchCommand([item], 1, 1_000, 86_400_000), ErrorCode.InvalidArgument),
            (new FetchCommand([item with { BytesMax = -1 }], 1, 1_000, 0), ErrorCode.InvalidArgument),
            (new FetchCommand([], 1, 1_000, 0), ErrorCode.InvalidArgument),
            (new FetchCommand([.. Enumerable.Repeat(item, 100_000)], 1, 1_000, 0), ErrorCode.LimitExceeded),
        ];
        foreach ((FetchCommand command, ErrorCode code) in rows)
        {
            Assert.Equal(code, (await broker.Broker.Fetch(command, CancellationToken.None)).Error!.Code);
        }

        Assert.True((await broker.Broker.Fetch(new FetchCommand([item], int.MaxValue, int.MaxValue, 0), CancellationToken.None)).IsOk);
        Task<FetchedSlices> parked = broker.FetchOk("a", 0, Offset.Zero, waitMs: 60_000);
        Result<FetchedSlices> second = await broker.Broker.Fetch(new FetchCommand([item], 1, 1_000, 60_000), CancellationToken.None);
        Assert.Equal(ErrorCode.Busy, second.Error!.Code);
        await broker.ProduceOk("a", 0, TestBatches.Of(1));
        (await parked.WaitAsync(TimeSpan.FromSeconds(30))).Dispose();
    }

    [Fact]
    public async Task PositionsBecomeOffsets()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("a");
        await broker.ProduceOk("a", 0, TestBatches.Of(10, timestampMs: 1_000));
        await broker.ProduceOk("a", 0, TestBatches.Of(10, timestampMs: 2_000));
        await broker.DeleteRecords("a", 2);
        (LogQuery, long, long)[] rows =
        [
            (new(LogQueryKind.AfterStart, 0), 2, -1),
            (new(LogQueryKind.AfterStart, 5), 7, -1),
            (new(LogQueryKind.AfterStart, long.MaxValue), 20, -1),
            (new(LogQueryKind.BeforeEnd, 0), 20, -1),
            (new(LogQueryKind.BeforeEnd, 3), 17, -1),
            (new(LogQueryKind.BeforeEnd, long.MaxValue), 2, -1),
            (new(LogQueryKind.Offset, 20), 20, -1),
            (new(LogQueryKind.Timestamp, 0), 2, 1_002),
            (new(LogQueryKind.Timestamp, 1_005), 5, 1_005),
            (new(LogQueryKind.Timestamp, 1_010), 10, 2_000),
            (new(LogQueryKind.Timestamp, 2_010), 20, -1),
        ];
        foreach ((LogQuery query, long offset, long timestampMs) in rows)
        {
            Result<FoundOffset> response = await broker.Broker.FindOffset(new TopicPartition("a", 0), query, CancellationToken.None);
            Assert.True(response.IsOk, $"{query}: {response.Error}");
            Assert.Equal((offset, timestampMs), (response.Value.Offset.Value, response.Value.TimestampMs));
        }

        LogQuery[] wrong = [new(LogQueryKind.Offset, 1), new(LogQueryKind.Offset, 21), new(LogQueryKind.AfterStart, -1)];
        foreach (LogQuery query in wrong)
        {
            Assert.False((await broker.Broker.FindOffset(new TopicPartition("a", 0), query, CancellationToken.None)).IsOk);
        }
    }
}
