using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>Expired and deleted records of a table are hidden at once, and removed from the store in the background.</summary>
public sealed class TableSweepTests
{
    [Fact]
    public async Task RecordsOlderThanTheTtlAreNotFoundAndLeaveTheTableStore()
    {
        await using TestBroker broker = await TableTests.Open(("table.ttl.ms", "200000"));
        await broker.ProduceOk("t", 0, Keyed.At(broker.NowMs, ("a", "1"), ("b", "2")));
        Later(broker, seconds: 150);
        await broker.ProduceOk("t", 0, Keyed.At(broker.NowMs, ("b", "3")));
        Assert.Equal(["1", "3"], (await TableTests.Get(broker, "a", "b")).Entries.Select(TableTests.Text));
        Assert.Equal(2, TableTests.View(broker).Entries);
        broker.Time.Advance(TimeSpan.FromSeconds(51));
        Assert.Equal([null, "3"], (await TableTests.Get(broker, "a", "b")).Entries.Select(TableTests.Text));
        Later(broker, seconds: 120);
        Assert.Equal(1, TableTests.View(broker).Entries);
        Assert.Equal(["b=3"], await TableTests.Scan(broker));
        broker.Time.Advance(TimeSpan.FromSeconds(31));
        Assert.Empty(await TableTests.Scan(broker));
        Later(broker, seconds: 120);
        Assert.Equal(0, TableTests.View(broker).Entries);
        Assert.Single(StoredKeys(broker));
        await broker.ProduceOk("t", 0, Keyed.At(broker.NowMs, ("a", "4")));
        broker.Pump();
        Assert.Equal(["a=4"], await TableTests.Scan(broker));
    }

    [Fact]
    public async Task RecordsHiddenByAClockJumpReappearWhenTheClockIsCorrected()
    {
        await using TestBroker broker = await TableTests.Open(("table.ttl.ms", "600000"));
        await broker.ProduceOk("t", 0, Keyed.At(broker.NowMs, ("a", "1")));
        Assert.Equal(["a=1"], await TableTests.Scan(broker));
        broker.Time.WallLead = TimeSpan.FromDays(1);
        Assert.Empty(await TableTests.Scan(broker));
        Assert.Equal([null], (await TableTests.Get(broker, "a")).Entries.Select(TableTests.Text));
        Later(broker, seconds: 180);
        broker.Time.WallLead = TimeSpan.Zero;
        Assert.Equal(["a=1"], await TableTests.Scan(broker));
    }

    /// <summary>Keys that are written once and never read again must not stay for ever.</summary>
    [Fact]
    public async Task RecordsBeforeTheLogStartLeaveTheTableStoreWithoutBeingRead()
    {
        await using TestBroker broker = await TableTests.Open(("cleanup.policy", "compact,delete"));
        for (int i = 0; i < 30; i++)
        {
            await broker.ProduceOk("t", 0, Keyed.Of([.. Enumerable.Range(i * 100, 100).Select(k => ($"k{k:0000}", (string?)"v"))]));
        }

        Assert.Equal(3_000, (await TableTests.Scan(broker)).Count);
        Task<Result<Offset>> deleted = broker.DeleteRecords("t", 2_900);
        broker.Pump();
        Assert.True((await deleted).IsOk);
        Assert.Equal(3_000, TableTests.View(broker).Entries);
        Later(broker, seconds: 180);
        Assert.Equal(100, TableTests.View(broker).Entries);
        Assert.Equal(101, StoredKeys(broker).Count);
        Assert.Equal(100, (await TableTests.Scan(broker)).Count);
    }

    [Theory]
    [InlineData("-1", false)]
    [InlineData("86400000", false)]
    [InlineData("-1", true)]
    public async Task ALongerTtlRestoresTheRecordsThatAreStillInTheLog(string ttlMs, bool isWhileItIsDown)
    {
        await using TestBroker broker = await TableTests.Open(("table.ttl.ms", "1000"));
        await broker.ProduceOk("t", 0, Keyed.At(broker.NowMs, ("a", "1"), ("b", "2")));
        Assert.Equal(2, (await TableTests.Scan(broker)).Count);
        Later(broker, seconds: 180);
        Assert.Equal(0, TableTests.View(broker).Entries);
        if (isWhileItIsDown)
        {
            await broker.Restart(); // the table is built at its first read
        }

        var longer = new AlterTopicCommand("t", new Dictionary<string, string> { ["table.ttl.ms"] = ttlMs }, [], false);
        Assert.True((await broker.Broker.AlterTopic(longer, CancellationToken.None)).IsOk);
        broker.Pump();
        Assert.Equal(["1", "2"], (await TableTests.Get(broker, "a", "b")).Entries.Select(TableTests.Text));
        Assert.Equal(["a=1", "b=2"], await TableTests.Scan(broker));
        Assert.Equal(2, TableTests.View(broker).Entries);
    }

    [Fact]
    public async Task ATtlChangeThatRestoresNoRecordDoesNotRebuildTheTable()
    {
        var log = new RecordingLoggers();
        await using TestBroker broker = TestBroker.New();
        broker.Loggers = log;
        await broker.Open();
        await broker.Create("t", 1, ("cleanup.policy", "compact"), ("table.ttl.ms", "600000"));
        await broker.ProduceOk("t", 0, Keyed.At(broker.NowMs, ("a", "1")));
        Assert.Single(await TableTests.Scan(broker));
        foreach (string ttlMs in (string[])["1000", "86400000", "-1", "300000"])
        {
            var alter = new AlterTopicCommand("t", new Dictionary<string, string> { ["table.ttl.ms"] = ttlMs }, [], false);
            Assert.True((await broker.Broker.AlterTopic(alter, CancellationToken.None)).IsOk);
            broker.Pump();
            Assert.Equal(["a=1"], await TableTests.Scan(broker));
        }

        Assert.Single(log.Lines, l => l.Contains("Building the table", StringComparison.Ordinal));
    }

    private static void Later(TestBroker broker, int seconds)
    {
        for (int i = 0; i < seconds / 30; i++)
        {
            broker.Time.Advance(TimeSpan.FromSeconds(30));
            broker.Pump();
        }
    }

    private static IReadOnlyList<KeyValuePair<byte[], byte[]>> StoredKeys(TestBroker broker) =>
        broker.Tables.Scan([], [], int.MaxValue, long.MaxValue);
}
