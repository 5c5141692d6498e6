using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>A single node that booted with its clock a month ahead deleted all its records at the first retention check.</summary>
[Guarantee("Only a rule or a command deletes records")]
public sealed class StoredDeletionClockTests
{
    private const string ClockFile = "/data/" + DeletionClockFile.Name;

    private static readonly TimeSpan Month = TimeSpan.FromDays(30);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task TheTimeSinceTheLastRunAppliesAfterAnHourThatIsSummedOverRuns(bool crashes)
    {
        await using TestBroker broker = await OpenWithARecord();
        await RestartAhead(broker, Month);
        for (int run = 0; run < 2; run++)
        {
            Assert.Equal(1, await RecordsAfter(broker, minutes: 25));
            await (crashes ? broker.Crash(LossMode.LoseUnsynced) : broker.Restart());
        }

        Assert.Equal(1, await RecordsAfter(broker, minutes: 8));
        Assert.Equal(0, await RecordsAfter(broker, minutes: 6));
    }

    [Fact]
    public async Task AClockThatIsCorrectedByTheNextStartHasDeletedNothing()
    {
        await using TestBroker broker = await OpenWithARecord();
        await RestartAhead(broker, Month);
        Assert.Equal(1, await RecordsAfter(broker, minutes: 50));
        await RestartAhead(broker, TimeSpan.Zero);
        Assert.Equal(1, await RecordsAfter(broker, minutes: 70));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task WithoutItsFileTheClockDeletesNothingForAnHour(bool isDamaged)
    {
        await using TestBroker broker = await OpenWithARecord();
        await broker.Broker.StopAsync(CancellationToken.None);
        if (isDamaged)
        {
            broker.Disk.Corrupt(ClockFile, bytes => bytes[7] ^= 1);
        }
        else
        {
            broker.Disk.DeleteFile(ClockFile);
        }

        broker.Time.WallLead = Month;
        await broker.Open();
        Assert.Equal(1, await RecordsAfter(broker, minutes: 59));
        Assert.Equal(0, await RecordsAfter(broker, minutes: 2));
    }

    [Theory]
    [InlineData("open")]
    [InlineData("pwrite")]
    [InlineData("fdatasync")]
    public async Task AFailureToStoreTheClockStopsNothing(string failing)
    {
        await using TestBroker broker = await OpenWithARecord();
        int failures = 0;
        broker.Disk.Fault = (operation, path) =>
        {
            bool fails = path == ClockFile && operation == failing;
            failures += fails ? 1 : 0;
            return fails ? new DiskFailedException(operation, path, 5, "input/output error") : null;
        };
        await RestartAhead(broker, Month);
        Assert.Equal(1, await RecordsAfter(broker, minutes: 59));
        Assert.Equal(0, await RecordsAfter(broker, minutes: 2));
        await broker.ProduceOk("a", 0, TestBatches.Of(1));
        Assert.Null(broker.Fatal.Cause);
        Assert.NotEqual(0, failures);
    }

    [Fact]
    public async Task ATombstoneThatIsCompactedDuringTheHoldStaysForItsWholeRetention()
    {
        await using TestBroker broker = await OpenWithARecord();
        await broker.Create("keyed", 1, ("cleanup.policy", "compact"), ("delete.retention.ms", "3h"), ("segment.ms", "1m"));
        await RestartAhead(broker, Month);
        await broker.ProduceOk("keyed", 0, Keyed.At(broker.NowMs, ("a", "1"), ("a", null), ("b", "1")));
        await RecordsAfter(broker, minutes: 30);
        Assert.Equal([1, 2], await OffsetsOf(broker, "keyed"));
        await RecordsAfter(broker, minutes: 140);
        Assert.Equal([1, 2], await OffsetsOf(broker, "keyed"));
        await RecordsAfter(broker, minutes: 60);
        Assert.Equal([2], await OffsetsOf(broker, "keyed"));
    }

    private static async Task<TestBroker> OpenWithARecord()
    {
        TestBroker broker = await TestBroker.Open(with: s => s with { RetentionCheckMs = 60_000 });
        await broker.Create("a");
        await broker.ProduceOk("a", 0, TestBatches.Of(1));
        return broker;
    }

    private static async Task RestartAhead(TestBroker broker, TimeSpan lead)
    {
        await broker.Broker.StopAsync(CancellationToken.None);
        broker.Time.WallLead = lead;
        await broker.Open();
    }

    private static async Task<int> RecordsAfter(TestBroker broker, int minutes)
    {
        for (int minute = 0; minute < minutes; minute++)
        {
            broker.Time.Advance(TimeSpan.FromMinutes(1));
            broker.Pump();
        }

        return (await broker.ReadAll("a")).Count;
    }

    private static async Task<List<long>> OffsetsOf(TestBroker broker, string topic)
    {
        using FetchedSlices response = await broker.FetchOk(topic, 0, Offset.Zero);
        var bytes = new byte[response.Items[0].Slice.Length];
        response.Items[0].Slice.CopyTo(0, bytes);
        Assert.Null(RecordReader.TryOpen(bytes, Limits.BatchBytesMax, out RecordReader reader));
        List<long> offsets = [];
        while (reader.MoveNext())
        {
            offsets.Add(reader.Current.Offset.Value);
        }

        return offsets;
    }
}
