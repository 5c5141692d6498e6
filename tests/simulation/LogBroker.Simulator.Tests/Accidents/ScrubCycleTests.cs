using LogBroker.Storage;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.AccidentScript;

namespace LogBroker.Simulator.Tests;

/// <summary>Each node reads its segments once in a period, whether or not a client does (R69).</summary>
public sealed class ScrubCycleTests
{
    private const int PeriodMs = 600_000;

    [Fact]
    public void ACycleIsCompleteOnlyOnceItHasReadWhatFollowsEachRepair()
    {
        using AccidentScript script = StartScrubbing(3, [1, 2, 3]);
        script.Damage(2, record: 1);
        script.Damage(2, record: 5);
        script.Damage(2, record: 9);
        Assert.True(script.Cluster.RunUntil(() => StatusOf(script, 2).CycleAgeMs < 1_000, SimScheduler.Ms(3 * PeriodMs)));
        Assert.Equal(0, DamagedSegments(script, 2));
    }

    [Fact]
    public void ACycleIsSpreadOverItsPeriodAndRestartsContinueIt()
    {
        using AccidentScript script = StartScrubbing(3, [1, 2, 3]);
        script.Write(68);
        script.Damage(2, record: 70);
        int fifths = 0;
        for (; DamagedSegments(script, 2) > 0 && fifths < 10; fifths++)
        {
            script.Script.Run(PeriodMs / 5);
            script.Restart([2], _ => { });
        }

        Assert.InRange(fifths, 4, 6);
    }

    [Fact]
    public void AnEpochMarkerAfterTheLastRecordIsRepaired()
    {
        using AccidentScript script = StartScrubbing(3, [1, 2, 3]);
        script.Restart([1, 2, 3], _ => { });
        script.UntilInSync(1, 2, 3);
        script.Script.Run(3_000);
        SimFile last = script.Node(2).Disk.PeekFile(script.Segments(2)[^1])!;
        last.Flip(last.Written - 5, 1);
        script.Script.Run(PeriodMs + 60_000);
        Assert.Equal(0, DamagedSegments(script, 2));
    }

    [Fact]
    public void DamageInDeletedRecordsIsRemovedWithoutACopy()
    {
        using AccidentScript script = StartScrubbing(3, [2]);
        script.Trim(2);
        script.Damage(2, record: 0);
        script.Script.Run(PeriodMs);
        Assert.Equal(0, DamagedSegments(script, 2));
        script.AssertServes(2, 10);
    }

    [Theory]
    [InlineData("descriptors")]
    [InlineData("space")]
    public void DamageInRecordsThatAreDeletedLaterIsRemovedAfterARetryThatLacked(string what)
    {
        using AccidentScript script = StartScrubbing(3, [2]);
        script.Damage(2, record: 0);
        Assert.True(script.Cluster.RunUntil(() => StatusOf(script, 2).Damage.Count > 0, SimScheduler.Ms(2 * PeriodMs)));
        script.Trim(2);
        script.Stop(2);
        script.Cluster.Settings = script.Cluster.Settings with { ScrubPeriodMs = 0 }; // only the retry can find it again
        script.Node(2).Start();
        script.Script.Run(5_000);
        string damaged = script.Segments(2)[0];
        SimDisk disk = script.Node(2).Disk;
        disk.TotalBytes -= what == "space" ? disk.Space("/").FreeBytes - 20_000 : 0;
        disk.Fault = (operation, path) => what == "descriptors" && operation == "open" && path == damaged
            ? new DiskBusyException(operation, path, 24, "too many open files")
            : null;
        script.Script.Run(150_000);
        Assert.Equal(1, DamagedSegments(script, 2));

        disk.Fault = null;
        script.Node(2).FreeSpace();
        script.Script.Run(90_000);
        Assert.Equal(0, DamagedSegments(script, 2));
    }

    [Fact]
    public void AReplicaKeepsServingUntilAnIntactCopyReturns()
    {
        using AccidentScript script = StartScrubbing(5, [1, 2, 3]);
        script.Node(3).Kill(LossMode.KeepAll);
        script.Damage(1, record: 5);
        script.Damage(2, record: 5);
        script.Script.Run(PeriodMs);
        Assert.False(Assert.Single(StatusOf(script, 1).Damage).IsQuarantined);
        script.Write(1);

        script.Node(3).Start();
        script.Script.Run(90_000);
        Assert.Empty(StatusOf(script, 1).Damage);
        Assert.Equal(0, DamagedSegments(script, 1) + DamagedSegments(script, 2));
    }

    [Fact]
    public void ASingleNodeReportsDamageAlsoAfterARestartAndKeepsServing()
    {
        using AccidentScript script = StartScrubbing(1, [1]);
        script.Damage(1, record: 1);
        script.Script.Run(PeriodMs);
        script.Stop(1);
        script.Node(1).Start();
        script.Write(1);
        DamagedReplica damage = Assert.Single(StatusOf(script, 1).Damage);
        Assert.Equal((T, false), (damage.Partition, damage.IsQuarantined));
    }

    private static AccidentScript StartScrubbing(int nodes, int[] replicas) =>
        Start(nodes, replicas, prepare: cluster => cluster.Settings = cluster.Settings with { ScrubPeriodMs = PeriodMs });

    private static ScrubStatus StatusOf(AccidentScript script, int node) => script.Node(node).Broker!.Scrubber.Status;

    private static int DamagedSegments(AccidentScript script, int node) =>
        script.Segments(node).Count(path => script.Node(node).Disk.PeekFile(path)!.Flips.Any());
}
