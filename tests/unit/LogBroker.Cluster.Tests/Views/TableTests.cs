using System.Text;
using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>
/// Compacted topics read by key. The materialized table equals a replay of the log, whatever happens to the broker or the log.
/// </summary>
[Guarantee("A table equals its log")]
public sealed class TableTests
{
    private static readonly TopicPartition Table = new("t", 0);

    [Fact]
    public async Task TheNewestRecordOfEachKeyIsFound()
    {
        await using TestBroker broker = await Open();
        await broker.ProduceOk("t", 0, Keyed.Of(("a", "1"), ("b", "2"), ("a", "3"), ("c", "4"), ("b", null)));
        TableGetResult response = await Get(broker, "a", "b", "c", "d", "a");
        Assert.Equal(["3", null, "4", null, "3"], response.Entries.Select(Text));
        Assert.Equal([2, -1, 3, -1, 2], response.Entries.Select(e => e.Offset));
        Assert.Equal(new TableFreshness(new Offset(5), new Offset(5), 0), response.Freshness);
        await broker.ProduceOk("t", 0, Keyed.Of(("d", "5"), ("a", "")));
        broker.Pump();
        Assert.Equal(["", "5"], (await Get(broker, "a", "d")).Entries.Select(Text));
        Assert.Equal(["a=", "c=4", "d=5"], await Scan(broker));
    }

    /// <summary>Regression: the leader responded from a view that lacked an acknowledged write.</summary>
    [Fact]
    public async Task AViewThatLacksACommittedRecordServesNoRead()
    {
        RefusingTables? tables = null;
        await using TestBroker broker = TestBroker.New();
        broker.TablesAs = t => tables = new RefusingTables(t);
        await broker.Open();
        await broker.Create("t", 1, ("cleanup.policy", "compact"));
        await broker.ProduceOk("t", 0, Keyed.Of(("a", "old")));
        Assert.Equal(["a=old"], await Scan(broker));
        var request = new TableGet(Table, ["a"u8.ToArray()]);
        Assert.True(broker.Broker.GetTable(request, CancellationToken.None).AsTask().IsCompleted, "a quiet table needs no wait");

        tables!.Refuses = true;
        await broker.ProduceOk("t", 0, Keyed.Of(("a", "new")));
        ValueTask<Result<TableGetResult>> requested = broker.Broker.GetTable(request, CancellationToken.None);
        broker.Pump();
        Assert.Equal(ErrorCode.Busy, (await requested).Error?.Code);

        tables.Refuses = false;
        Assert.Equal("new", Text((await Get(broker, "a")).Entries[0]));
    }

    [Fact]
    public async Task AScanReturnsKeysInOrderByPrefixAfterAKeyAndInPages()
    {
        await using TestBroker broker = await Open();
        (string, string?)[] records = [.. Enumerable.Range(0, 2_500).Select(i => ($"k{i:0000}", (string?)"v"))];
        await broker.ProduceOk("t", 0, Keyed.Of([.. records, ("other", "x"), ("j", "x")]));
        Assert.Equal(2_502, (await Scan(broker)).Count);
        Assert.Equal(records.Select(r => r.Item1 + "=v"), await Scan(broker, "k"));
        Assert.Equal(["k2498=v", "k2499=v"], await Scan(broker, "k", "k2497"));
        Assert.Equal(["j=x", "k0000=v", "k0001=v"], await Scan(broker, entriesMax: 3));
    }

    [Fact]
    public async Task ATopicThatIsNotCompactedCannotBeReadAsATable()
    {
        await using TestBroker broker = await TestBroker.Open();
        await broker.Create("t");
        Result<TableGetResult> response = await broker.Broker.GetTable(new TableGet(Table, [new byte[1]]), CancellationToken.None);
        Assert.Equal(ErrorCode.NotATable, response.Error!.Code);
        Result<TablePage> page = await broker.Broker.ScanTable(new TableScan(Table, default, default), CancellationToken.None);
        Assert.Equal(ErrorCode.NotATable, page.Error!.Code);
    }

    [Fact]
    public async Task InvalidRequestsAreRefused()
    {
        await using TestBroker broker = await Open();
        async Task<ErrorCode> CodeOf(TableGet request) => (await broker.Broker.GetTable(request, CancellationToken.None)).Error!.Code;
        var keys = new ReadOnlyMemory<byte>[Limits.TableKeysMax + 1];
        Assert.Equal(ErrorCode.LimitExceeded, await CodeOf(new TableGet(Table, keys)));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, await CodeOf(new TableGet(new TopicPartition("t", 9), [])));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, await CodeOf(new TableGet(new TopicPartition("u", 0), [])));
        Assert.Equal(ErrorCode.InternalTopic, await CodeOf(new TableGet(new TopicPartition(MetadataPartition.TopicName, 0), [])));
        var scan = new TableScan(Table, default, default) { EntriesMax = 0 };
        Assert.Equal(ErrorCode.InvalidArgument, (await broker.Broker.ScanTable(scan, CancellationToken.None)).Error!.Code);
    }

    [Fact]
    public async Task AResponseIsBoundedInBytes()
    {
        await using TestBroker broker = await Open(("segment.bytes", "16777216"), ("max.message.bytes", "8388608"));
        string large = new('x', 7_000_000);
        foreach (string key in (string[])["a", "b", "c"])
        {
            await broker.ProduceOk("t", 0, Keyed.Of((key, large)));
        }

        Assert.Equal(2, (await Get(broker, "a", "b")).Entries.Count);
        ReadOnlyMemory<byte>[] keys = ["a"u8.ToArray(), "b"u8.ToArray(), "c"u8.ToArray()];
        Result<TableGetResult> response = await broker.Broker.GetTable(new TableGet(Table, keys), CancellationToken.None);
        Assert.Equal(ErrorCode.LimitExceeded, response.Error!.Code);
    }

    [Fact]
    public async Task RecordsBeforeTheLogStartAreNotFound()
    {
        await using TestBroker broker = await Open(("cleanup.policy", "compact,delete"));
        await broker.ProduceOk("t", 0, Keyed.Of(("a", "1"), ("b", "2"), ("c", "3")));
        Assert.Equal(3, (await Scan(broker)).Count);
        Task<Result<Offset>> deleted = broker.DeleteRecords("t", 2);
        broker.Pump();
        Assert.True((await deleted).IsOk);
        Assert.Equal(["c=3"], await Scan(broker));
        Assert.Equal([null, "3"], (await Get(broker, "a", "c")).Entries.Select(Text));
    }

    [Fact]
    public async Task ADeletedTopicLeavesNoTableAndARecreatedOneStartsEmpty()
    {
        await using TestBroker broker = await Open();
        await broker.ProduceOk("t", 0, Keyed.Of(("a", "1")));
        Assert.Single(await Scan(broker));
        Assert.True((await broker.DeleteTopic("t")).IsOk);
        Assert.Empty(broker.Tables.Scan([], [], 10, long.MaxValue));
        await broker.Create("t", 1, ("cleanup.policy", "compact"));
        await broker.ProduceOk("t", 0, Keyed.Of(("b", "1")));
        Assert.Equal(["b=1"], await Scan(broker));
    }

    [Fact]
    public async Task ARestartResumesFromTheStoredOffset()
    {
        var log = new RecordingLoggers();
        await using TestBroker broker = TestBroker.New();
        broker.Loggers = log;
        await broker.Open();
        await broker.Create("t", 1, ("cleanup.policy", "compact"));
        await broker.ProduceOk("t", 0, Keyed.Of(("a", "1"), ("b", "2")));
        Assert.Equal(2, (await Scan(broker)).Count);
        await broker.Restart();
        await broker.ProduceOk("t", 0, Keyed.Of(("b", null), ("c", "3")));
        Assert.Equal(["a=1", "c=3"], await Scan(broker));
        Assert.Single(log.Lines, l => l.Contains("Building the table", StringComparison.Ordinal));
        broker.Tables.Clear([(byte)'m']);
        await broker.Restart();
        Assert.Equal(["a=1", "c=3"], await Scan(broker));
        Assert.Equal(2, log.Lines.Count(l => l.Contains("Building the table", StringComparison.Ordinal)));
    }

    /// <summary>Regression: a memory topic lost records that the table kept, and other records then got the same offsets.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public async Task TheTableIsRebuiltWhenItsLogLostItsTail(int recordsAfter)
    {
        await using TestBroker broker = await Open(("durability", "memory"));
        await broker.ProduceOk("t", 0, Keyed.Of(("a", "1")));
        await broker.Restart();
        await broker.ProduceOk("t", 0, Keyed.Of(("a", "lost"), ("b", "lost")));
        Assert.Equal(["a=lost", "b=lost"], await Scan(broker));
        await broker.Crash(LossMode.LoseUnsynced);
        Assert.Equal(new Offset(1), broker.Partition("t").HighWatermark);
        for (int i = 0; i < recordsAfter; i++)
        {
            await broker.ProduceOk("t", 0, Keyed.Of(("c", $"{i}")));
        }

        Assert.Equal(["a=1", $"c={recordsAfter - 1}"], await Scan(broker));
    }

    /// <summary>The table was not updated until the tombstone was removed, and would have kept the key permanently.</summary>
    [Fact]
    public async Task AKeyDeletedWhileTheTableWasOfflineStaysDeletedAfterItsTombstoneIsRemoved()
    {
        await using TestBroker broker = await Open(Compacting);
        await broker.ProduceOk("t", 0, Keyed.Of(("gone", "1"), ("kept", "1")));
        Assert.Equal(["gone=1", "kept=1"], await Scan(broker));
        await broker.Restart();
        await DropTombstoneOfGone(broker);
        Assert.Equal([null, "1"], (await Get(broker, "gone", "kept")).Entries.Select(Text));
    }

    /// <summary>Deletes a key with a tombstone at offset 2, and compacts until the tombstone is removed.</summary>
    private static async Task DropTombstoneOfGone(TestBroker broker)
    {
        await broker.ProduceOk("t", 0, Keyed.Of(("gone", null)));
        await CompactWhile(broker, rounds: 40, () => HasRecordAt(broker, 2));
        Assert.False(await HasRecordAt(broker, 2));
    }

    private static async Task CompactWhile(TestBroker broker, int rounds, Func<Task<bool>> holds)
    {
        for (int i = 0; i < rounds && await holds(); i++)
        {
            for (int batch = 0; batch < 80; batch++)
            {
                await broker.ProduceOk("t", 0, Keyed.Of(("other", new string('x', 1_000))));
            }

            broker.Time.Advance(TimeSpan.FromSeconds(30));
            broker.Pump();
        }
    }

    /// <summary>
    /// Regression: a lagging table had a recent checkpoint, so it seemed current although it had missed a removed tombstone.
    /// </summary>
    [Fact]
    public async Task ALaggingTableIsRebuiltWhenItMissedARemovedTombstone()
    {
        await using TestBroker broker = await Open(Compacting);
        await broker.ProduceOk("t", 0, Keyed.Of(("gone", "1"), ("kept", "1")));
        Assert.Equal(["gone=1", "kept=1"], await Scan(broker));
        PartitionId id = IdOf(broker);
        LogPosition lagging = TableKeys.CheckpointOf(broker.Tables.Get(TableKeys.Checkpoint(id)))!.Value.Applied;
        await broker.Restart();
        await DropTombstoneOfGone(broker);
        var mark = new TableCheckpoint(lagging, 2, broker.NowMs, long.MinValue);
        broker.Tables.Write(new StateBatch().Put(TableKeys.Checkpoint(id), TableKeys.CheckpointValue(mark)));
        Assert.Equal([null, "1"], (await Get(broker, "gone", "kept")).Entries.Select(Text));
    }

    [Fact]
    public async Task CompactionKeepsTombstonesThatTheTableHasNotApplied()
    {
        RefusingTables? tables = null;
        await using TestBroker broker = TestBroker.New();
        broker.TablesAs = t => tables = new RefusingTables(t);
        await broker.Open();
        await broker.Create("t", 1, [("cleanup.policy", "compact"), .. Compacting]);
        await broker.ProduceOk("t", 0, Keyed.Of(("gone", "1"), ("kept", "1")));
        Assert.Equal(["gone=1", "kept=1"], await Scan(broker));
        tables!.Refuses = true;
        await broker.ProduceOk("t", 0, Keyed.Of(("gone", null)));
        await CompactWhile(broker, rounds: 15, () => Task.FromResult(true));
        Assert.True(await HasRecordAt(broker, 2));
        Assert.True(ReplicaOf(broker).Log.Compactions > 3);
        tables.Refuses = false;
        await CompactWhile(broker, rounds: 40, () => HasRecordAt(broker, 2));
        Assert.False(await HasRecordAt(broker, 2));
        Assert.Equal([null, "1"], (await Get(broker, "gone", "kept")).Entries.Select(Text));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task TheTableEqualsAReplayOfTheLog(int seed)
    {
        var random = new Random(seed);
        await using TestBroker broker = await Open(Compacting);
        var fold = new SortedDictionary<string, string>(StringComparer.Ordinal);
        for (int step = 0; step < 150; step++)
        {
            switch (random.Next(12))
            {
                case 3:
                    broker.Time.Advance(TimeSpan.FromSeconds(random.Next(40)));
                    broker.Pump();
                    break;
                case 0:
                    await broker.Restart();
                    break;
                case 1:
                    await broker.Crash(LossMode.LoseUnsynced, seed + step);
                    break;
                case 2:
                    Assert.Equal(fold.Select(e => $"{e.Key}={e.Value}"), await Scan(broker));
                    Assert.Equal(fold.Count, View(broker).Entries);
                    break;
                default:
                    (string, string?)[] records = [.. Enumerable.Range(0, random.Next(1, 30)).Select(
                        i => ($"k{random.Next(40)}", random.Next(4) == 0 ? null : $"{step}.{i} {new string('v', random.Next(500))}"))];
                    await broker.ProduceOk("t", 0, random.Next(2) == 0 ? Keyed.Of(records) : Keyed.Gzip(records));
                    foreach ((string key, string? value) in records)
                    {
                        _ = value is null ? fold.Remove(key) : (fold[key] = value) is not null;
                    }

                    break;
            }
        }

        Assert.Equal(fold.Select(e => $"{e.Key}={e.Value}"), await Scan(broker));
    }

    /// <summary>
    /// Regression: each call waited until its timeout, leaked its waiter, and reported only that the table was being built.
    /// </summary>
    [Fact]
    public async Task AReadOfATableThatCannotCatchUpFailsWithTheReason()
    {
        RefusingTables? tables = null;
        await using TestBroker broker = TestBroker.New();
        broker.TablesAs = t => tables = new RefusingTables(t);
        await broker.Open();
        await broker.Create("t", 1, ("cleanup.policy", "compact"));
        await broker.ProduceOk("t", 0, Keyed.Of(("a", "1")));
        Assert.Equal(["a=1"], await Scan(broker));
        tables!.Refuses = true;
        for (int i = 0; i < 5; i++)
        {
            await broker.ProduceOk("t", 0, Keyed.Of(("a", $"new {i}")));
            var request = new TableGet(Table, ["a"u8.ToArray()]) { Linearizable = true };
            Task<Result<TableGetResult>> requested = broker.Broker.GetTable(request, CancellationToken.None).AsTask();
            bool HasResponse()
            {
                broker.Pump();
                return requested.IsCompleted;
            }

            Assert.True(SpinWait.SpinUntil(HasResponse, TimeSpan.FromSeconds(10)), $"question {i}"); // its clock stands still
            BrokerError error = (await requested).Error!;
            Assert.Equal(ErrorCode.Busy, error.Code);
            Assert.Contains("the table's disk is away", error.Message, StringComparison.Ordinal);
        }

        Assert.Contains("the table's disk is away", View(broker).LastError, StringComparison.Ordinal);
        tables.Refuses = false;
        await broker.ProduceOk("t", 0, Keyed.Of(("b", "1")));
        broker.Pump();
        Assert.Equal(["a=new 4", "b=1"], await Scan(broker));
        Assert.Null(View(broker).LastError);
    }

    /// <summary>Regression: an empty or lagging follower reported no lag, because it knew only its own high watermark.</summary>
    [Fact]
    public void AFollowerServesReadsOnlyAfterCatchingUpAndReportsHowLongItsLeaderWasUnreachable()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("t", 1, ("cleanup.policy", "compact"));
        Assert.Null(cluster.Produce(Table, Keyed.Of(("a", "1"))).Error);
        int leader = cluster.WaitForLeader(Table);
        int follower = (leader + 1) % 3;
        var relaxed = new TableGet(Table, ["a"u8.ToArray()]) { AllowsFollower = true };
        Result<TableGetResult> seen = default;
        bool ReadMatches(Func<bool> holds)
        {
            ValueTask<Result<TableGetResult>> requested = cluster.Run(follower, b => b.GetTable(relaxed, CancellationToken.None));
            seen = requested.IsCompleted ? requested.Result : default;
            return requested.IsCompleted && holds();
        }

        cluster.Until(() => ReadMatches(() => seen.IsOk && seen.Value is { Freshness.BehindMs: 0 } a && Text(a.Entries[0]) == "1"));
        cluster.Kill(leader);
        cluster.Kill((leader + 2) % 3);
        cluster.Until(() => ReadMatches(() => seen.IsOk && seen.Value is { Freshness.BehindMs: > 0 } a && Text(a.Entries[0]) == "1"));
        cluster.Kill(follower);
        cluster.Open(follower);
        for (int i = 0; i < 20; i++)
        {
            Assert.True(ReadMatches(() => true));
            Assert.Equal(ErrorCode.NotLeader, seen.Error?.Code);
        }

        cluster.Open(leader);
        cluster.Open((leader + 2) % 3);
        Assert.Null(cluster.Produce(Table, Keyed.Of(("a", "2"))).Error);
        follower = (cluster.WaitForLeader(Table) + 1) % 3;
        cluster.Until(() => ReadMatches(() => seen.IsOk && seen.Value is { Freshness.BehindMs: 0 } a && Text(a.Entries[0]) == "2"));
    }

    [Fact]
    [Guarantee("Acknowledged means durable")]
    public void OnThreeNodesALinearizableReadSeesAcknowledgedWritesAndFollowersServeOtherReads()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("t", 1, ("cleanup.policy", "compact"));
        ReadOnlyMemory<byte>[] keys = ["a"u8.ToArray()];
        for (int i = 0; i < 50; i++)
        {
            Assert.Null(cluster.Produce(Table, Keyed.Of(("a", $"{i}"))).Error);
            Assert.Equal($"{i}", ReadAtLeader(cluster, keys));
        }

        int led = cluster.WaitForLeader(Table);
        int follower = (led + 1) % 3;
        Assert.Equal(ErrorCode.NotLeader, Get(cluster, follower, new TableGet(Table, keys)).Error!.Code);
        var linearizable = new TableGet(Table, keys) { Linearizable = true, AllowsFollower = true };
        Assert.Equal(ErrorCode.NotLeader, Get(cluster, follower, linearizable).Error!.Code);
        var relaxed = new TableGet(Table, keys) { AllowsFollower = true };
        Result<TableGetResult> seen = default;
        cluster.Until(() =>
        {
            ValueTask<Result<TableGetResult>> requested = cluster.Run(follower, b => b.GetTable(relaxed, CancellationToken.None));
            seen = requested.IsCompleted ? requested.Result : default;
            return seen.IsOk && seen.Value is not null && Text(seen.Value.Entries[0]) == "49";
        });

        cluster.Kill(led);
        Assert.Null(cluster.Produce(Table, Keyed.Of(("a", "after"))).Error);
        Assert.Equal("after", ReadAtLeader(cluster, keys));
    }

    private static Result<TableGetResult> Get(SimThreeNodes cluster, int at, TableGet request) =>
        cluster.Call(at, b => b.GetTable(request, CancellationToken.None));

    /// <summary>A linearizable read, retried while the leader changes or the table lags.</summary>
    private static string? ReadAtLeader(SimThreeNodes cluster, ReadOnlyMemory<byte>[] keys)
    {
        var request = new TableGet(Table, keys) { Linearizable = true };
        Result<TableGetResult> response = default;
        cluster.Until(() =>
        {
            response = Get(cluster, cluster.WaitForLeader(Table), request);
            return response.Error?.Code is not (ErrorCode.NotLeader or ErrorCode.OffsetNotAvailable or ErrorCode.Busy);
        });
        Assert.Null(response.Error);
        return Text(response.Value.Entries[0]);
    }

    private static (string, string)[] Compacting =>
        [("min.cleanable.dirty.ratio", "0"), ("segment.bytes", "65536"), ("delete.retention.ms", "60000")];

    private static async Task<bool> HasRecordAt(TestBroker broker, long offset)
    {
        using FetchedSlices response = await broker.FetchOk("t", 0, new Offset(offset));
        var bytes = new byte[response.Items[0].Slice.Length];
        response.Items[0].Slice.CopyTo(0, bytes);
        Assert.Null(RecordReader.TryOpen(bytes, Limits.BatchBytesMax, out RecordReader reader));
        bool isFound = false;
        while (reader.MoveNext())
        {
            isFound |= reader.Current.Offset.Value == offset;
        }

        return isFound;
    }

    internal static string? Text(TableRecord record) => record.IsFound ? Encoding.UTF8.GetString(record.Value.Span) : null;

    internal static async Task<TestBroker> Open(params (string Key, string Value)[] config)
    {
        TestBroker broker = await TestBroker.Open();
        bool hasPolicy = config.Any(c => c.Key == "cleanup.policy");
        await broker.Create("t", 1, hasPolicy ? config : [("cleanup.policy", "compact"), .. config]);
        return broker;
    }

    internal static async Task<TableGetResult> Get(TestBroker broker, params string[] keys)
    {
        ReadOnlyMemory<byte>[] requested = [.. keys.Select(k => (ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(k))];
        ValueTask<Result<TableGetResult>> response = broker.Broker.GetTable(new TableGet(Table, requested), CancellationToken.None);
        broker.Pump();
        Result<TableGetResult> got = await response;
        Assert.Null(got.Error);
        return got.Value;
    }

    internal static TableView View(TestBroker broker) => ReplicaTable.Of(ReplicaOf(broker)).View;

    internal static PartitionReplica ReplicaOf(TestBroker broker)
    {
        Assert.Null(broker.Broker.Hosted.Find(Table, out HostedPartition partition));
        return partition.Replica!;
    }

    private static PartitionId IdOf(TestBroker broker) => ReplicaOf(broker).Id;

    internal static async Task<List<string>> Scan(TestBroker broker, string prefix = "", string after = "", int entriesMax = int.MaxValue)
    {
        var found = new List<string>();
        ReadOnlyMemory<byte>? behind = after.Length == 0 ? default(ReadOnlyMemory<byte>?) : Encoding.UTF8.GetBytes(after);
        var request = new TableScan(Table, Encoding.UTF8.GetBytes(prefix), behind) { EntriesMax = entriesMax };
        while (true)
        {
            ValueTask<Result<TablePage>> requested = broker.Broker.ScanTable(request, CancellationToken.None);
            broker.Pump();
            TablePage page = (await requested).Value;
            found.AddRange(page.Entries.Select(e => $"{Encoding.UTF8.GetString(e.Key.Span)}={Text(e)}"));
            if (page.Next is not { } next || found.Count >= entriesMax)
            {
                return found;
            }

            request = request with { After = next };
        }
    }
}
