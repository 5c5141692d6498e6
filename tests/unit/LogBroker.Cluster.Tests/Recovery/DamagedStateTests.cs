using System.Buffers;
using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.Cluster.Tests;

/// <summary>
/// A single node on a real disk whose state store has lost synced writes. One flipped bit in the store's log, found after a <c>kill -9</c>,
/// once lost half of the acknowledged records and brought deleted ones back.
/// </summary>
public sealed class DamagedStateTests : IDisposable
{
    private const int Records = 200;
    private const int Deleted = 7;
    private const int BusyRetriesMax = 15;

    private static readonly TopicPartition Orders = new("orders", 0);
    private static readonly TopicPartition Prices = new("prices", 0);

    private readonly string _root = Directory.CreateTempSubdirectory("logbroker-state-").FullName;

    [Theory]
    [InlineData(0.0)]
    [InlineData(0.2)]
    [InlineData(0.6)]
    [Guarantee("Damage is repaired from any replica")]
    public async Task ADamagedLogOfTheStateStoreLosesNoRecordAndNoDeletion(double where)
    {
        string killed = await Killed(_ => { });
        string log = Directory.GetFiles(killed + "/state", "*.log").MaxBy(f => new FileInfo(f).Length)!;
        byte[] bytes = File.ReadAllBytes(log);
        bytes[(int)(bytes.Length * where)] ^= 1;
        File.WriteAllBytes(log, bytes);
        await AssertWhole(killed);
        Assert.Single(Directory.GetDirectories(killed, "state.damaged-*"));
    }

    [Fact]
    public async Task AStateStoreThatIsOlderThanTheLogLosesNoRecordAndNoDeletion()
    {
        string older = _root + "/older";
        string killed = await Killed(live => Copy(live + "/state", older));
        Directory.Delete(killed + "/state", recursive: true);
        Copy(older, killed + "/state");
        await AssertWhole(killed);
    }

    /// <summary>Damages the files of RocksDB, which the simulator does not cover.</summary>
    [Theory]
    [Trait("Category", TestTraits.Damages)]
    [InlineData("state")]
    [InlineData("tables")]
    public async Task NoDamageToAFileOfAStoreLosesARecordOrADeletion(string store)
    {
        string older = _root + "/older";
        string killed = await Killed(live => Copy($"{live}/{store}", older));
        (string Name, Action<string> Apply)[] harms =
        [
            ("missing", File.Delete),
            ("empty", file => File.WriteAllBytes(file, [])),
            ("cut short", file => Rewrite(file, bytes => bytes[..(bytes.Length / 2)])),
            ("flipped", file => Rewrite(file, bytes => [.. bytes.Select((b, at) => at == bytes.Length / 2 ? (byte)(b ^ 4) : b)])),
            ("older", file => Rewrite(file, _ => [.. Directory.GetFiles(older, Path.GetFileName(file)).SelectMany(File.ReadAllBytes)])),
        ];
        var damages = Directory.GetFiles($"{killed}/{store}").Order()
            .SelectMany(file => harms.Select(harm => (Path.GetFileName(file), harm)));
        foreach ((string? file, (string harm, Action<string> apply)) in damages.Where((_, index) => index % TestEffort.Stride(6) == 0))
        {
            string damaged = $"{_root}/{file} {harm}";
            Copy(killed, damaged);
            apply($"{damaged}/{store}/{file}");
            Exception? failure = await Record.ExceptionAsync(() => AssertWhole(damaged));
            Assert.True(failure is null, $"{file} is {harm}: {failure}");
        }

        static void Rewrite(string file, Func<byte[], byte[]> change) => File.WriteAllBytes(file, change(File.ReadAllBytes(file)));
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    /// <summary>
    /// Returns a data directory as a killed process leaves it. The first run writes half of the records. The second writes the rest and
    /// deletes records up to an offset inside a segment.
    /// </summary>
    private async Task<string> Killed(Action<string> betweenRuns)
    {
        string live = _root + "/live";
        Broker first = await Open(live);
        var topic = new CreateTopicCommand("orders", 1, 0, new Dictionary<string, string>(), "", false);
        Assert.True((await first.CreateTopic(topic, CancellationToken.None)).IsOk);
        await Produce(first, 0, Records / 2);
        await CreateTable(first);
        await first.StopAsync(CancellationToken.None);
        betweenRuns(live);
        Broker second = await Open(live);
        try
        {
            await Produce(second, Records / 2, Records);
            await AssertTableHasItsKey(second);
            Assert.True((await second.DeleteRecords(Orders, new Offset(Deleted), false, CancellationToken.None)).IsOk);
            Copy(live, _root + "/killed");
        }
        finally
        {
            await second.StopAsync(CancellationToken.None);
        }

        return _root + "/killed";
    }

    private static async Task AssertWhole(string directory)
    {
        Broker broker = await Open(directory);
        try
        {
            var found = new List<long>();
            for (Offset at = broker.DescribeTopic("orders").Value.Partitions[0].LogStart; at < new Offset(Records);)
            {
                var command = new FetchCommand([new FetchItem(Orders, at, 1 << 20, Epoch.None)], 1, 1 << 20, 0);
                using FetchedSlices response = (await broker.Fetch(command, CancellationToken.None)).Value;
                Assert.Null(response.Items[0].Error);
                Assert.NotEqual(0, response.Items[0].Slice.Length);
                found.AddRange(TestBroker.Records(response.Items[0].Slice).Select(r => r.Offset).Where(o => o >= at.Value));
                at = response.Items[0].Slice.NextOffset;
            }

            Assert.Equal(Enumerable.Range(Deleted, Records - Deleted).Select(i => (long)i), found);
            await Produce(broker, Records, Records + 1);
            await AssertTableHasItsKey(broker);
        }
        finally
        {
            await broker.StopAsync(CancellationToken.None);
        }
    }

    private static async Task CreateTable(Broker broker)
    {
        var config = new Dictionary<string, string> { ["cleanup.policy"] = "compact" };
        var topic = new CreateTopicCommand(Prices.Topic, 1, 0, config, "", false);
        Assert.True((await broker.CreateTopic(topic, CancellationToken.None)).IsOk);
        var written = new AwaitableProduce();
        var command = new ProduceCommand(Prices, 0, RequiredAcks.Quorum, 30_000, Epoch.None);
        await broker.Produce(command, BatchBuffer.CopyOf(new ReadOnlySequence<byte>(TestBatches.Keyed([("tea", "3")]))), written);
        Assert.Null((await written.Done).Error);
        await AssertTableHasItsKey(broker);
    }

    /// <summary>A read waits two seconds for a table that is being rebuilt. After that, a client gets BUSY and tries again.</summary>
    private static async Task AssertTableHasItsKey(Broker broker)
    {
        var get = new TableGet(Prices, ["tea"u8.ToArray()]);
        Result<TableGetResult> found = await broker.GetTable(get, CancellationToken.None);
        for (int retries = 0; found.Error?.Code == ErrorCode.Busy && retries < BusyRetriesMax; retries++)
        {
            found = await broker.GetTable(get, CancellationToken.None);
        }

        Assert.Null(found.Error);
        Assert.Equal("3"u8, found.Value.Entries[0].Value.Span);
    }

    private static async Task<Broker> Open(string directory)
    {
        var settings = new BrokerSettings
        {
            DataDirectory = directory,
            DiskHeadroomBytes = 0,
            MetadataSegmentBytes = Limits.SegmentBytesMin,
            Defaults = new DefaultValues { Topic = new TopicConfig { SegmentBytesMax = Limits.SegmentBytesMin } },
        };
        Result<Broker> opened = await Broker.OpenAsync(settings, TimeProvider.System, NullLoggerFactory.Instance, new RecordedFailure());
        Assert.True(opened.IsOk, opened.Error?.ToString());
        return opened.Value;
    }

    private static async Task Produce(Broker broker, int from, int to)
    {
        var outcomes = new Outcomes();
        var sent = new List<Outcome>();
        for (int i = from; i < to; i++)
        {
            Outcome outcome = outcomes.Next();
            var command = new ProduceCommand(Orders, outcome.Id, RequiredAcks.Quorum, 30_000, Epoch.None);
            _ = broker.Produce(command, BatchBuffer.CopyOf(new ReadOnlySequence<byte>(TestBatches.Of(1, fill: i))), outcomes);
            sent.Add(outcome);
        }

        foreach (Outcome outcome in sent)
        {
            Assert.Null((await outcome.Value.WaitAsync(TimeSpan.FromSeconds(30))).Error);
        }
    }

    private static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (string directory in Directory.GetDirectories(from))
        {
            Copy(directory, to + "/" + Path.GetFileName(directory));
        }

        foreach (string file in Directory.GetFiles(from).Where(f => Path.GetFileName(f) != "LOCK"))
        {
            File.Copy(file, to + "/" + Path.GetFileName(file));
        }
    }
}
