using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>Lookups that Kafka's clients need: epoch ends, timestamps, and batches that compaction has emptied.</summary>
public sealed class PartitionLookupTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    [Fact]
    public async Task AnEpochEndsWhereTheNextOneBegins()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("orders");
        await broker.ProduceOk("orders", 0, TestBatches.Of(2));
        Epoch first = broker.Partition("orders").LeaderEpoch;
        await broker.Restart();
        await broker.Restart(); // an epoch without records
        await broker.ProduceOk("orders", 0, TestBatches.Of(3));
        Epoch last = broker.Partition("orders").LeaderEpoch;

        EpochEnd End(Epoch epoch) => broker.Broker.FindEpochEnd(Orders, epoch, last).Value;
        Assert.Equal(new EpochEnd(first, new Offset(2)), End(first));
        Assert.Equal(new EpochEnd(first.Next, new Offset(2)), End(first.Next));
        Assert.Equal(new EpochEnd(last, new Offset(5)), End(last));
        Assert.Equal(new EpochEnd(Epoch.None, Offset.None), End(last.Next));
        Assert.Equal(new EpochEnd(new Epoch(-1), Offset.Zero), End(new Epoch(-1)));
        Assert.Equal(ErrorCode.FencedEpoch, broker.Broker.FindEpochEnd(Orders, first, first).Error!.Code);
        Assert.Equal(ErrorCode.UnknownEpoch, broker.Broker.FindEpochEnd(Orders, first, last.Next).Error!.Code);
        Assert.Equal(
            ErrorCode.UnknownTopicOrPartition,
            broker.Broker.FindEpochEnd(new TopicPartition("orders", 1), first, Epoch.None).Error!.Code);

        Assert.Equal((first, last), (await RecordEpochAt(broker, 1), await RecordEpochAt(broker, 2)));
        Assert.Equal(new KnownPartition(new NodeId(1), last, Offset.Zero), broker.Broker.Find(Orders));
        Assert.Equal(new KnownPartition(NodeId.None, Epoch.None, Offset.None), broker.Broker.Find(new TopicPartition("none", 0)));
    }

    [Fact]
    public async Task TheLargestTimestampIsThatOfARecordThatCanBeRead()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("orders");
        Assert.Equal((-1, -1), await Largest(broker));
        await broker.ProduceOk("orders", 0, TestBatches.Of(3, timestampMs: 9_000));
        await broker.ProduceOk("orders", 0, Keyed.At(5_000, ("a", "1"), ("b", "2")));
        await broker.ProduceOk("orders", 0, TestBatches.Of(4, timestampMs: 7_000));
        Assert.Equal((2, 9_002), await Largest(broker));
        broker.Send("orders", 0, TestBatches.Of(1, timestampMs: 9_500));
        Assert.True(((PumpedThreads)broker.Broker.Threads).Step());
        Assert.Equal((2, 9_002), await Largest(broker)); // the newer one is not committed
        broker.Pump();
        Assert.Equal((9, 9_500), await Largest(broker));
        Assert.Equal(new Offset(3), (await broker.DeleteRecords("orders", 3)).Value);
        Assert.Equal((9, 9_500), await Largest(broker));
    }

    [Fact]
    public async Task ARecordOfACompressedBatchIsFoundByItsOwnTime()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("orders");
        (string, string?)[] records = [("a", new string('v', 400)), ("b", new string('v', 400)), ("c", new string('v', 400))];
        await broker.ProduceOk("orders", 0, TestBatches.Keyed(records, timestampMs: 4_000, codec: CompressionCodec.Gzip));
        FoundOffset found = (await broker.Broker.FindOffset(
            Orders, new LogQuery(LogQueryKind.Timestamp, 4_001), CancellationToken.None)).Value;
        Assert.Equal((1, 4_001), (found.Offset.Value, found.TimestampMs));
        Assert.Equal((2, 4_002), await Largest(broker));
    }

    [Fact]
    public async Task AFetchCanSkipBatchesThatCompactionHasEmptied()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create(
            "orders", 1, ("cleanup.policy", "compact"), ("min.cleanable.dirty.ratio", "0"), ("max.compaction.lag.ms", "60000"));
        for (int i = 0; i < 4; i++)
        {
            await broker.ProduceOk("orders", 0, Keyed.Numbered(i, ("a", $"{i}"))); // a producer's last batch stays a separate batch
            await broker.Restart();
        }

        await broker.ProduceOk("orders", 0, Keyed.Of(("a", "last")));
        Compact(broker);
        using (FetchedSlices plain = await broker.FetchOk("orders", 0, Offset.Zero))
        {
            Assert.False(plain.Items[0].Slice.HasRecords);
        }

        using FetchedSlices response = await Fetch(broker, 0, bytesMax: 1);
        Assert.Equal([4L], TestBroker.Records(response.Items[0].Slice).Select(r => r.Offset));
    }

    [Fact]
    public async Task AFetchReachesTheHighWatermarkByTheLastTombstone()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create(
            "orders", 1,
            ("cleanup.policy", "compact"), ("min.cleanable.dirty.ratio", "0"), ("max.compaction.lag.ms", "60000"),
            ("delete.retention.ms", "1000"));
        await broker.ProduceOk("orders", 0, Keyed.Of(("a", "1"), ("a", null)));
        await broker.Restart();
        await broker.ProduceOk("orders", 0, Keyed.Of(("a", null)));
        Compact(broker);
        await broker.ProduceOk("orders", 0, Keyed.Of(("a", null)));
        Compact(broker);
        Compact(broker);
        using FetchedSlices response = await Fetch(broker, 0, bytesMax: 1 << 20);
        LogSlice slice = response.Items[0].Slice;
        Assert.Equal((true, 4, response.Items[0].HighWatermark), (slice.HasRecords, slice.NextOffset.Value, slice.NextOffset));
    }

    [Fact]
    public async Task ASizeLimitedFetchStartsWithTheRequestedPartition()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("orders", 3);
        for (int i = 0; i < 3; i++)
        {
            await broker.ProduceOk("orders", i, TestBatches.Of(1, 1_000));
        }

        for (int first = 0; first < 3; first++)
        {
            var command = new FetchCommand(
                [.. Enumerable.Range(0, 3).Select(p => new FetchItem(new TopicPartition("orders", p), Offset.Zero, 1_100, Epoch.None))],
                1, 1_100, 0)
            { FirstItem = first };
            using FetchedSlices response = (await broker.Broker.Fetch(command, CancellationToken.None)).Value;
            Assert.Equal(Enumerable.Range(0, 3).Select(p => p == first), response.Items.ToArray().Select(i => i.Slice.Length > 0));
        }
    }

    [Fact]
    public void ACallerCanWaitForAnElectionToEnd()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("orders", 1);
        int leader = cluster.WaitForLeader(Orders);
        int follower = (leader + 1) % 3;
        Broker other = cluster.Brokers[follower]!;
        cluster.Until(() => other.Find(Orders).Leader == new NodeId(leader + 1)); // this node learns it shortly after the leader
        cluster.Kill(leader);
        cluster.Until(() => other.Find(Orders).Leader.Value != leader + 1);
        Assert.True(cluster.Call(follower, b => b.WaitForLeader(Orders, 20_000, CancellationToken.None)));
        Assert.NotEqual(leader + 1, other.Find(Orders).Leader.Value);

        // That partition will never have a leader.
        Assert.True(cluster.Call(follower, b => b.WaitForLeader(new TopicPartition("none", 0), 20_000, CancellationToken.None)));
    }

    private static async Task<Epoch> RecordEpochAt(TestBroker broker, long offset) =>
        (await broker.Broker.FindOffset(Orders, new LogQuery(LogQueryKind.Offset, offset), CancellationToken.None)).Value.RecordEpoch;

    private static async Task<(long Offset, long TimestampMs)> Largest(TestBroker broker)
    {
        var query = new LogQuery(LogQueryKind.LargestTimestamp, 0);
        FoundOffset response = (await broker.Broker.FindOffset(Orders, query, CancellationToken.None)).Value;
        return (response.Offset.Value, response.TimestampMs);
    }

    private static async Task<FetchedSlices> Fetch(TestBroker broker, long from, int bytesMax)
    {
        var item = new FetchItem(Orders, new Offset(from), bytesMax, Epoch.None);
        var command = new FetchCommand([item], 1, bytesMax, 0) { SkipsEmptied = true };
        return (await broker.Broker.Fetch(command, CancellationToken.None)).Value;
    }

    private static void Compact(TestBroker broker)
    {
        for (int i = 0; i < 40; i++)
        {
            broker.Time.Advance(TimeSpan.FromSeconds(5));
            broker.Pump();
        }
    }
}
