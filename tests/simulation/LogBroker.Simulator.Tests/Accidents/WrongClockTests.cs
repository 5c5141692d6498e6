using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.AccidentScript;

namespace LogBroker.Simulator.Tests;

/// <summary>A node that booted a month ahead deleted fresh records on all nodes, and one that was behind refused good ones (R60).</summary>
public sealed class WrongClockTests
{
    private const long DayMs = 24 * 3600 * 1000;

    [Theory]
    [InlineData(30)]
    [InlineData(-30)]
    public void ALeaderWithAWrongClockKeepsAndAcceptsRecordsAndReportsItself(int days)
    {
        using var script = Start(3, [1, 2, 3]);
        script.Commit("group", T, 5);
        script.Restart([1], node => node.WallOffsetTicks = days * TimeSpan.TicksPerDay);
        Lead(script);
        script.Script.Run(10_000);
        WriteWithTheTrueTime(script);
        script.Script.Run(10_000);
        script.AssertServes(0, 13);
        Assert.Equal(5, script.Committed("group", T));
        Assert.Equal([days, 0, 0], script.Cluster.Nodes.Select(node => Math.Round(node.Broker!.Status.ClockOffsetMs / (double)DayMs)));
    }

    [Theory]
    [InlineData(30, false)]
    [InlineData(30, true)]
    [InlineData(-30, false)]
    [InlineData(-30, true)]
    public void OneClockAgainstOneDeletesNothing(int days, bool bothRestart)
    {
        using var script = Start(3, [1]);
        script.Node(3).Kill(LossMode.KeepAll);
        script.Node(1).WallOffsetTicks = days * TimeSpan.TicksPerDay;
        script.Restart(bothRestart ? [1, 2] : [1], _ => { });
        script.Script.Run(10_000);
        WriteWithTheTrueTime(script);
        Assert.Equal(bothRestart, script.Node(2).Broker!.Status.ClockSpreadMs > 0);
        script.Node(3).Start();
        script.Script.Run(10_000);
        script.AssertServes(0, 13);
    }

    [Fact]
    public void WithoutAMajorityRecordsExpireByTheLastAgreedTime()
    {
        using var script = Start(3, [1], "retention.ms=30000");
        script.Node(2).Kill(LossMode.KeepAll);
        script.Node(3).Kill(LossMode.KeepAll);
        script.Node(1).WallOffsetTicks = -30 * TimeSpan.TicksPerDay;
        script.Script.Run(20_000);
        Assert.Equal(0, script.Replica(1, T)!.Log.Bounds.LogStart.Value);
        script.Script.RunUntil(() => script.Replica(1, T)!.Log.Bounds.LogStart.Value == 12);
    }

    [Theory]
    [InlineData("retention.bytes=65536", true)]
    [InlineData("retention.ms=10000", false)]
    public void RetentionGoesOnWhileClocksDifferAndBesideOlderNodes(string retention, bool clocksDiffer)
    {
        using var script = Start(3, [1], retention);
        script.Node(3).Kill(LossMode.KeepAll);
        script.Cluster.Network.OfOldVersion.UnionWith(clocksDiffer ? [] : [new NodeId(2)]);
        script.Restart([1, 2], node => node.WallOffsetTicks = clocksDiffer ? node.Id.Value * TimeSpan.TicksPerDay : 0);
        script.Write(12);
        script.Script.RunUntil(() => script.Replica(1, T)!.Log.Bounds.LogStart.Value >= 12);
    }

    private static void Lead(AccidentScript script)
    {
        script.UntilInSync(1, 2, 3);
        script.Script.Ask(b => b.TransferLeader(T, new NodeId(1), default));
    }

    private static void WriteWithTheTrueTime(AccidentScript script)
    {
        long nowMs = SimTime.Begin.AddTicks(script.Cluster.Scheduler.NowTicks).ToUnixTimeMilliseconds();
        script.Script.Send(T, Batch([1], timestampMs: nowMs), new NodeId(1));
    }
}
