using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>Startup reports the progress of recovery, also inside one large partition.</summary>
public sealed class RecoveryProgressTests
{
    [Fact]
    public async Task RecoveryReportsProgressWithinOneLargePartition()
    {
        TestBroker before = await TestBroker.Open();
        await before.Create("a", 1, ("segment.bytes", "4MiB"), ("max.message.bytes", "1MiB"));
        for (int i = 0; i < 12; i++)
        {
            await before.ProduceOk("a", 0, TestBatches.Of(1, 900_000));
        }

        before.State.Wipe();
        before.Machine.Restart(LossMode.LoseUnsynced, new Random(1));
        var seen = new Reports();
        var around = new BrokerDependencies(
            before.Settings, before.Disk, before.State, before.Time, before.Loggers, new RecordedFailure())
        {
            Tables = before.Tables,
        };
        Result<Broker> opened = await BrokerStart.Open(around, isPumped: true, seen, CancellationToken.None);
        await using Broker broker = opened.Value;
        int[] percents = [.. seen.All.Select(r => r.Percent)];
        Assert.Equal(percents.Order(), percents);
        Assert.True(percents.Count(p => p is > 0 and < 100) >= 3, string.Join(' ', percents));
        Assert.Equal(new RecoveryProgress(1, 1, seen.All[^1].BytesScanned), seen.All[^1]);
    }

    private sealed class Reports : IProgress<RecoveryProgress>
    {
        public List<RecoveryProgress> All { get; } = [];

        public void Report(RecoveryProgress value) => All.Add(value);
    }
}
