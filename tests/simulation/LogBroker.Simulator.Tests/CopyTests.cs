using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>
/// A leader copies a partition to learners: the throttle, the limit on concurrent copies, and the reported status (R38, R42).
/// </summary>
public sealed class CopyTests
{
    [Fact]
    public void TheThrottleDeterminesTheCopyRateAndTheTimeLeft()
    {
        var scenario = new MoveScript(nodes: 3, spares: 1);
        scenario.Add(4);
        long rate = Fill(scenario, MoveScript.Name, 100) / 12;
        scenario.Throttle(rate);
        scenario.Reassign(1, 2, 4);
        scenario.Script.Run(1_000);
        long before = scenario.Replica(4)!.Log.SizeBytes;
        scenario.Script.Run(4_000);
        Assert.InRange(scenario.Replica(4)!.Log.SizeBytes - before, 4 * rate * 9 / 10, 4 * rate * 11 / 10);
        MoveProgress move = scenario.Listed();
        Assert.Equal(MoveState.Copying, move.State);
        Assert.InRange(move.BytesPerSecond, rate * 8 / 10, rate * 12 / 10);
        Assert.InRange(move.TimeLeftMs, 5_000, 15_000);
        scenario.End("{1,2,4}");
    }

    [Fact]
    public void AThrottleBelowTheWriteRateIsReportedWithBothRatesAndNeverSlowsAVoter()
    {
        var scenario = new MoveScript(nodes: 3, spares: 1);
        scenario.Add(4);
        scenario.Throttle(100);
        scenario.Reassign(1, 2, 4);
        scenario.Script.Run(3_000);
        MoveProgress move = scenario.Listed();
        Assert.Matches(@"^the throttle of 100 B/s is below the [\d.]+ (Ki)?B/s of new records", move.Reason);
        Assert.Equal((MoveState.Copying, -1), (move.State, move.TimeLeftMs));
        scenario.UntilWritten();
        scenario.Throttle(0);
        scenario.End("{1,2,4}");
    }

    [Fact]
    public void ALearnerThatWaitsLongForTheThrottleIsStillReportedAsCopying()
    {
        (MoveScript scenario, TopicPartition large, _) = MoveLargeBatchesSlowly();
        scenario.Script.Run(14_000);
        MovesReport report = scenario.Request(m => m.List(CancellationToken.None));
        Assert.Equal(MoveState.Copying, report.Moves.Single(m => m.Partition == large).Progress.State);
        scenario.Throttle(0);
        scenario.End("{1,2,3}");
    }

    /// <summary>
    /// A batch is sent whole and charged to the throttle afterwards. The status used to show many times the throttle's rate, and no time
    /// left.
    /// </summary>
    [Fact]
    public void OneLargeBatchDoesNotShowARateAboveTheThrottle()
    {
        (MoveScript scenario, TopicPartition large, long rate) = MoveLargeBatchesSlowly();
        scenario.Script.Run(1_500);
        MoveProgress move = scenario.Request(m => m.List(CancellationToken.None)).Moves.Single(m => m.Partition == large).Progress;
        Assert.InRange(move.BytesPerSecond, 1, rate);
        Assert.InRange(move.TimeLeftMs, 30_000, 100_000);
        scenario.Throttle(0);
        scenario.End("{1,2,3}");
    }

    [Fact]
    public void EightPartitionsAreCopiedAtATimeAndThoseThatWaitNeedNoTicks()
    {
        var scenario = new MoveScript(nodes: 1, spares: 1);
        scenario.Add(2);
        scenario.Script.Create("many", 12);
        TopicPartition[] many = [.. Enumerable.Range(0, 12).Select(p => new TopicPartition("many", p))];
        Reassign(scenario, many, 1);
        scenario.UntilMoved();
        scenario.Throttle(many.Sum(p => Fill(scenario, p, 4)) / 20);
        Reassign(scenario, many, 1, 2);
        scenario.Script.Run(2_000);
        PartitionReplica[] led =
            [.. many.Select(p => scenario.Cluster.Checks.Find(new NodeId(1), scenario.Cluster.Checks.Find(p)!.Id)!.Live!)];
        Assert.All(led[..8], r => Assert.Equal(MoveState.Copying, r.Move!.State));
        Assert.All(led[8..], r => Assert.Equal(("node 1 copies 8 other partitions first", false), (r.Move!.Reason, r.NeedsTick)));
        scenario.Throttle(0);
        scenario.UntilMoved();
        scenario.Until(() => Array.TrueForAll(led, r => r is { IsMoving: false, NeedsTick: false }), "the partitions are at rest");
        scenario.End("{1}");
    }

    /// <summary>KAFKA-4485: under steady writes a follower was never exactly at the leader's end, and so never came into sync.</summary>
    [Fact]
    public void ALearnerThatIsAlwaysALittleBehindBecomesAVoter()
    {
        var scenario = new MoveScript(nodes: 3, spares: 1);
        scenario.Add(4);
        scenario.Node(4).Pace = new SimPace { DiskTicksMin = SimScheduler.Ms(80), DiskTicksMax = SimScheduler.Ms(100) };
        scenario.Reassign(1, 2, 4);
        scenario.End("{1,2,4}");
    }

    [Fact]
    public void AMoveWaitsWhileNoMajorityOfTheTargetNodesIsReachable()
    {
        var scenario = new MoveScript(nodes: 3, spares: 0);
        scenario.Node(3).Kill(LossMode.LoseUnsynced);
        scenario.Script.Run(3_000);
        scenario.Reassign(1, 3);
        scenario.Script.Run(3_000);
        Assert.Equal("the nodes 1, 3 have no majority without node 3, which is unreachable", scenario.Listed().Reason);
        Assert.Null(scenario.Replica(1)!.Core.Epochs.LastVoters);
        scenario.Node(3).Start();
        scenario.End("{1,3}");
    }

    [Fact]
    public void ReorderingTheReplicasMovesTheLeadership()
    {
        var scenario = new MoveScript(nodes: 3, spares: 0);
        int[] order = [.. scenario.Replica(1)!.Voters.Select(v => v.Value).Reverse()];
        scenario.Reassign(order);
        scenario.Until(() => scenario.Replica(order[0])!.View.Serves, $"node {order[0]} leads");
        Assert.Equal(order, scenario.Replica(order[0])!.Voters.Select(v => v.Value));
        scenario.End("{1,2,3}");
    }

    /// <summary>No producer runs, because the leader would wait for its next batch before leaving the joint configuration.</summary>
    [Fact]
    public void TheStepsOfAVoterChangeDoNotWaitForATick()
    {
        var scenario = new MoveScript(nodes: 3, spares: 3);
        scenario.Add(4, 5, 6);
        scenario.UntilMoved();
        scenario.EndWriting();
        scenario.Script.Run(ProducersFirst.RecentMs);
        scenario.Throttle(1);
        scenario.Reassign(4, 5, 6);
        scenario.Script.Run(1_000);
        scenario.Throttle(0);
        scenario.UntilStep(() => scenario.Partition.Voters.InForce.IsJoint);
        long jointTicks = scenario.Cluster.Scheduler.NowTicks;
        scenario.UntilStep(() => scenario.Voters == "{4,5,6}");
        Assert.InRange(scenario.Cluster.Scheduler.NowTicks - jointTicks, 0, SimScheduler.Ms(50));
        scenario.BeginWriting();
        scenario.End("{4,5,6}");
    }

    [Theory]
    [InlineData(5, 5, 4, 6)]
    [InlineData(3, 5, 3, 6)]
    [InlineData(0, 5, 1, 6)]
    public void ProduceResponsesNameTheNextLeaderDuringAMove(int next, params int[] nodes)
    {
        var scenario = new MoveScript(nodes: 3, spares: 3);
        scenario.Add(4, 5, 6);
        scenario.Reassign(1, 2, 3);
        scenario.UntilMoved();
        scenario.Until(() => scenario.Replica(1)!.View.Serves, "node 1 leads");
        NodeId Named() => scenario.Script.Send(MoveScript.Name, scenario.Script.Batch(1)).NextLeader;
        Assert.Equal(NodeId.None, Named());
        scenario.Throttle(1);
        scenario.Reassign(nodes);
        scenario.Script.Run(500);
        Assert.Equal(next, Named().Value);
        scenario.Cancel();
        scenario.UntilMoved();
        Assert.Equal(NodeId.None, Named());
    }

    [Fact]
    public void ANewLeaderRespondsToItsProducersBeforeLeavingTheJointConfiguration()
    {
        MoveScript scenario = TransferLeadershipUnderLoad(out PartitionReplica leader);
        Offset first = leader.Core.Epochs.LastStart;
        scenario.Script.Run(200);
        Assert.True(leader.Core is { IsLeader: true, VoterConfig.IsJoint: true });
        scenario.Script.Send(MoveScript.Name, scenario.Script.Batch(1), new NodeId(4));
        long respondedTicks = scenario.Cluster.Scheduler.NowTicks;
        scenario.UntilStep(() => scenario.Voters == "{4,5,6}");
        Assert.InRange(scenario.Cluster.Scheduler.NowTicks - respondedTicks, 0, SimScheduler.Ms(50));
        Assert.Equal(first + 1, leader.Core.Epochs.LastStart);
        scenario.BeginWriting();
        scenario.End("{4,5,6}");
    }

    [Fact]
    public void LeavingTheJointConfigurationDoesNotWaitLongForStoppedProducers()
    {
        MoveScript scenario = TransferLeadershipUnderLoad(out _);
        scenario.Script.Run(ProducersFirst.WaitMsMax + 100);
        Assert.Equal("{4,5,6}", scenario.Voters);
        scenario.BeginWriting();
        scenario.End("{4,5,6}");
    }

    /// <summary>
    /// A recent producer may have no batch in the epoch of the joint configuration. Such producers used to wait for two elections.
    /// </summary>
    [Theory]
    [InlineData(0, true)]
    [InlineData(ProducersFirst.RecentMs, false)]
    public void LeavingTheJointConfigurationWaitsOnlyForProducersThatWroteRecently(int idleMs, bool isWaiting)
    {
        var scenario = new MoveScript(nodes: 3, spares: 3);
        scenario.Add(4, 5, 6);
        scenario.UntilMoved();
        scenario.EndWriting();
        scenario.Script.Send(MoveScript.Name, scenario.Script.Batch(1));
        scenario.Script.Run(idleMs);
        scenario.Reassign(4, 5, 6);
        scenario.UntilStep(() => scenario.Replica(4)?.View.Serves == true);
        scenario.Script.Run(200);
        Assert.Equal(isWaiting ? "{1,2,3>4,5,6}" : "{4,5,6}", scenario.Voters);
        scenario.BeginWriting();
        scenario.End("{4,5,6}");
    }

    /// <summary>
    /// In etcd the joint configuration stayed forever if the leader was lost just before leaving it (etcd-io/etcd#12136).
    /// </summary>
    [Theory]
    [InlineData(4)]
    [InlineData(1, 5)]
    public void TheJointConfigurationEndsEvenIfNodesDieDuringTheWaitForProducers(params int[] nodes)
    {
        MoveScript scenario = TransferLeadershipUnderLoad(out _);
        scenario.Script.Run(100);
        Assert.Equal("{1,2,3>4,5,6}", scenario.Voters);
        Array.ForEach(nodes, scenario.Destroy);
        scenario.UntilStep(() => scenario.Voters == "{4,5,6}");
        scenario.BeginWriting();
        scenario.UntilWritten();
    }

    /// <summary>
    /// Runs a move until the old leader has written in the joint configuration, its successor has just begun to serve, and the producer has
    /// stopped.
    /// </summary>
    private static MoveScript TransferLeadershipUnderLoad(out PartitionReplica leader)
    {
        var scenario = new MoveScript(nodes: 3, spares: 3);
        scenario.Add(4, 5, 6);
        scenario.UntilMoved();
        scenario.EndWriting();
        PartitionReplica old = Enumerable.Range(1, 3).Select(scenario.Replica).Single(r => r!.View.Serves)!;
        scenario.Reassign(4, 5, 6);
        scenario.UntilStep(() => old.Core.IsRenewingEpoch);
        scenario.Script.Send(MoveScript.Name, scenario.Script.Batch(1), old.View.Leader);
        scenario.UntilStep(() => scenario.Replica(4)?.View.Serves == true);
        leader = scenario.Replica(4)!;
        return scenario;
    }

    private static void Reassign(MoveScript scenario, TopicPartition[] partitions, params int[] nodes) => scenario.Request(m => m.Reassign(
        [.. partitions.Select(p => new WantedNodes(p, [.. nodes.Select(n => new NodeId(n))]))], false, CancellationToken.None));

    /// <summary>Sends batches, and returns their total size in bytes.</summary>
    private static long Fill(MoveScript scenario, TopicPartition partition, int batches)
    {
        long bytes = 0;
        for (int i = 0; i < batches; i++)
        {
            byte[] batch = scenario.Script.Batch(500);
            scenario.Script.Send(partition, batch);
            bytes += batch.Length;
        }

        return bytes;
    }

    /// <summary>Three large batches begin to move to node 4, under a throttle that takes a hundred seconds for them.</summary>
    private static (MoveScript Scenario, TopicPartition Large, long Rate) MoveLargeBatchesSlowly()
    {
        var scenario = new MoveScript(nodes: 3, spares: 1);
        scenario.Add(4);
        var large = new TopicPartition("large", 0);
        scenario.Script.Create(large.Topic);
        long rate = Fill(scenario, large, 3) / 100;
        scenario.Throttle(rate);
        Reassign(scenario, [large], 1, 2, 4);
        return (scenario, large, rate);
    }
}
