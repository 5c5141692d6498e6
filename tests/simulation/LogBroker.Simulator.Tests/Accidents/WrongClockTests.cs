using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.AccidentScript;

namespace LogBroker.Simulator.Tests;

/// <summary>A node that booted a month ahead deleted fresh records on all nodes, and one that was behind refused good ones (R60).</summary>
[Guarantee("Only a rule or a command deletes records")]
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
    public void RetentionDeletesNothingWhenTheOnlyTwoClocksDisagree(int days, bool bothRestart)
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

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [Guarantee("Only a rule or a command deletes records")]
    public void NodesThatAllStartAMonthAheadDeleteNothing(int nodes)
    {
        int[] all = [.. Enumerable.Range(1, nodes)];
        using var script = Start(nodes, all);
        script.Commit("group", T, 5);
        script.Restart(all, node => node.WallOffsetTicks = 30 * TimeSpan.TicksPerDay);
        script.Script.Run(10_000);
        script.Restart([1], _ => { });
        script.Script.Run(10_000);
        script.AssertServes(0, 12);
        Assert.Equal(5, script.Committed("group", T));
    }

    [Fact]
    [Guarantee("Only a rule or a command deletes records")]
    public void ANodeWithANewDiskHoldsTheJumpThatItsPeersHold()
    {
        using var script = Start(3, [1, 2, 3]);
        SetClocks(script, TimeSpan.FromDays(30));
        script.Script.Run(10_000);
        script.Restart([1], node => node.Wipe(disk: true, store: true));
        Lead(script);
        script.Script.Run(10_000);
        script.AssertServes(0, 12);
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

    [Fact]
    public void RetentionBySizeContinuesWhileClocksDiffer()
    {
        using var script = Start(3, [1], "retention.bytes=65536");
        script.Node(3).Kill(LossMode.KeepAll);
        script.Restart([1, 2], node => node.WallOffsetTicks = node.Id.Value * TimeSpan.TicksPerDay);
        script.Write(12);
        script.Script.RunUntil(() => script.Replica(1, T)!.Log.Bounds.LogStart.Value >= 12);
    }

    /// <summary>Records with a retention of seconds stayed for a month, and with them all later ones.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void RecordsThatWereAppendedWhileClocksDifferedExpireOnceTheyAgree(int wrongNode)
    {
        using var script = Start(3, [1], "retention.ms=20000");
        script.Node(3).Kill(LossMode.KeepAll);
        script.Restart([1, 2], node => node.WallOffsetTicks = node.Id.Value == wrongNode ? 30 * TimeSpan.TicksPerDay : 0);
        script.Script.RunUntil(() => script.Node(1).Broker?.Status.ClockSpreadMs > 0);
        script.Write(12);
        script.Script.Run(5_000);
        script.Restart([wrongNode], node => node.WallOffsetTicks = 0);
        script.Script.Run(19_000);
        Assert.InRange(script.Replica(1, T)!.Log.Bounds.LogStart.Value, 0, 12);
        script.Script.RunUntil(() => script.Replica(1, T)!.Log.Bounds.LogStart.Value == 24);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    [Guarantee("Only a rule or a command deletes records")]
    public void ClocksThatGoBackAYearAndReturnDeleteNothing(int nodes, bool restarts)
    {
        int[] all = [.. Enumerable.Range(1, nodes)];
        using var script = Start(nodes, all, prepare: WithoutHold);
        script.Restart(restarts ? all : [], node => node.WallOffsetTicks = -365 * TimeSpan.TicksPerDay);
        SetClocks(script, TimeSpan.FromDays(-365));
        script.Script.Run(10_000);
        script.Write(6);
        script.Script.Run(5_000);
        SetClocks(script, TimeSpan.Zero);
        script.Script.Run(10_000);
        script.AssertServes(0, 18);
    }

    [Fact]
    public void WithoutAMajorityATimestampMayFitTheNodesClockOrTheLastAgreedTime()
    {
        using var script = Start(3, [1]);
        var limited = new TopicPartition("limited", 0);
        script.Create(limited, [1], "message.timestamp.before.max.ms=3600000");
        script.Script.Run(2_000);
        script.Node(2).Kill(LossMode.KeepAll);
        script.Node(3).Kill(LossMode.KeepAll);
        foreach (int days in (int[])[2, -2])
        {
            script.Node(1).WallOffsetTicks = days * TimeSpan.TicksPerDay;
            script.Script.Run(5_000);
            Assert.Null(TryWrite(script, limited, aheadMs: days * DayMs));
            Assert.Null(TryWrite(script, limited, aheadMs: 0));
            Assert.Equal(ErrorCode.InvalidTimestamp, TryWrite(script, limited, aheadMs: 2 * days * DayMs));
            Assert.Equal(ErrorCode.InvalidTimestamp, TryWrite(script, limited, aheadMs: -days * DayMs));
        }
    }

    [Fact]
    public void AMajorityRefusesATimestampThatFitsOnlyTheLeadersWrongClock()
    {
        using var script = Start(3, [1]);
        script.Node(1).WallOffsetTicks = 2 * TimeSpan.TicksPerDay;
        script.Script.Run(2_000);
        Assert.Equal(ErrorCode.InvalidTimestamp, TryWrite(script, T, aheadMs: 2 * DayMs));
    }

    /// <summary>
    /// After a suspension, the last agreed time and the last heartbeats are out of date by its length. A record that got its time from them
    /// would expire as soon as the clocks agree again.
    /// </summary>
    [Theory]
    [InlineData(0, false)]
    [InlineData(60, false)]
    [InlineData(10_000, true)]
    public void ARecordThatIsWrittenAfterALongSleepIsAcceptedAndKept(int awakeMs, bool isAlone)
    {
        using var script = Start(3, [1], prepare: WithoutHold);
        var empty = new TopicPartition("empty", 0);
        script.Create(empty, [1]);
        script.Script.Run(2_000);
        SimNode[] others = [script.Node(2), script.Node(3)];
        foreach (SimNode other in others)
        {
            other.Suspend();
        }

        SetClocks(script, TimeSpan.FromDays(30));
        script.Script.Run(awakeMs);
        Assert.Null(TryWrite(script, empty, aheadMs: 30 * DayMs));
        script.Script.Run(isAlone ? 5_000 : 0);
        foreach (SimNode other in others)
        {
            other.Resume();
        }

        script.Script.RunUntil(() => script.Replica(1, T)!.Log.Bounds.LogStart.Value == 12);
        script.Script.Run(5_000);
        Assert.Single(script.ReadAll(empty));
    }

    private static void WithoutHold(SimCluster cluster) => cluster.Settings = cluster.Settings with { ClockJumpHoldMs = 0 };

    private static void SetClocks(AccidentScript script, TimeSpan offset)
    {
        foreach (SimNode node in script.Cluster.Nodes)
        {
            node.WallOffsetTicks = offset.Ticks;
        }
    }

    private static long TrueTimeMs(AccidentScript script) =>
        SimTime.Begin.AddTicks(script.Cluster.Scheduler.NowTicks).ToUnixTimeMilliseconds();

    /// <summary>Sends one record to node 1, once, and returns its error.</summary>
    private static ErrorCode? TryWrite(AccidentScript script, TopicPartition partition, long aheadMs)
    {
        var command = new ProduceCommand(partition, 0, RequiredAcks.Quorum, 5_000, Epoch.None);
        ProduceOutcome outcome = script.Script.SendOnce(1, command, Batch([1], timestampMs: TrueTimeMs(script) + aheadMs));
        return outcome.Error?.Code;
    }

    private static void Lead(AccidentScript script)
    {
        script.UntilInSync(1, 2, 3);
        script.Script.Request(b => b.TransferLeader(T, new NodeId(1), default));
    }

    private static void WriteWithTheTrueTime(AccidentScript script) =>
        script.Script.Send(T, Batch([1], timestampMs: TrueTimeMs(script)), new NodeId(1));
}
