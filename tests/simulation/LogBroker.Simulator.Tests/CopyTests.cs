using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>How a leader copies a partition to learners, and what it says of that: throttle, turns and reasons (R38, R42).</summary>
public sealed class CopyTests
{
    [Fact]
    public void TheThrottleSetsThePaceAndTheTimeLeft()
    {
        var story = new MoveScript(nodes: 3, spares: 1);
        story.Add(4);
        long rate = Fill(story, MoveScript.Name, 100) / 12;
        story.Throttle(rate);
        story.Reassign(1, 2, 4);
        story.Script.Run(1_000);
        long before = story.Replica(4)!.Log.SizeBytes;
        story.Script.Run(4_000);
        Assert.InRange(story.Replica(4)!.Log.SizeBytes - before, 4 * rate * 9 / 10, 4 * rate * 11 / 10);
        MoveProgress move = story.Listed();
        Assert.Equal(MoveState.Copying, move.State);
        Assert.InRange(move.BytesPerSecond, rate * 8 / 10, rate * 12 / 10);
        Assert.InRange(move.TimeLeftMs, 5_000, 15_000);
        story.End("{1,2,4}");
    }

    [Fact]
    public void AThrottleBelowTheWriteRateIsSaidWithBothNumbersAndNeverHoldsBackAVoter()
    {
        var story = new MoveScript(nodes: 3, spares: 1);
        story.Add(4);
        story.Throttle(100);
        story.Reassign(1, 2, 4);
        story.Script.Run(3_000);
        MoveProgress move = story.Listed();
        Assert.Matches(@"^the throttle of 100 B/s is below the [\d.]+ (Ki)?B/s of new records", move.Reason);
        Assert.Equal((MoveState.Copying, -1), (move.State, move.TimeLeftMs));
        story.UntilWritten();
        story.Throttle(0);
        story.End("{1,2,4}");
    }

    [Fact]
    public void ALearnerThatWaitsLongForTheThrottleIsNotTakenForFull()
    {
        (MoveScript story, TopicPartition large, _) = MoveLargeBatchesSlowly();
        story.Script.Run(14_000);
        MovesReport report = story.Ask(m => m.List(CancellationToken.None));
        Assert.Equal(MoveState.Copying, report.Moves.Single(m => m.Partition == large).Progress.State);
        story.Throttle(0);
        story.End("{1,2,3}");
    }

    /// <summary>A batch goes whole and is paid for afterwards. That showed many times the throttle, and an end at once.</summary>
    [Fact]
    public void OneLargeBatchDoesNotShowARateAboveTheThrottle()
    {
        (MoveScript story, TopicPartition large, long rate) = MoveLargeBatchesSlowly();
        story.Script.Run(1_500);
        MoveProgress move = story.Ask(m => m.List(CancellationToken.None)).Moves.Single(m => m.Partition == large).Progress;
        Assert.InRange(move.BytesPerSecond, 1, rate);
        Assert.InRange(move.TimeLeftMs, 30_000, 100_000);
        story.Throttle(0);
        story.End("{1,2,3}");
    }

    [Fact]
    public void EightPartitionsAreCopiedAtATimeAndThoseThatWaitNeedNoTicks()
    {
        var story = new MoveScript(nodes: 1, spares: 1);
        story.Add(2);
        story.Script.Create("many", 12);
        TopicPartition[] many = [.. Enumerable.Range(0, 12).Select(p => new TopicPartition("many", p))];
        Reassign(story, many, 1);
        story.UntilMoved();
        story.Throttle(many.Sum(p => Fill(story, p, 4)) / 20);
        Reassign(story, many, 1, 2);
        story.Script.Run(2_000);
        PartitionReplica[] led = [.. many.Select(p => story.Cluster.Checks.Find(new NodeId(1), story.Cluster.Checks.Find(p)!.Id)!.Live!)];
        Assert.All(led[..8], r => Assert.Equal(MoveState.Copying, r.Move!.State));
        Assert.All(led[8..], r => Assert.Equal(("node 1 copies 8 other partitions first", false), (r.Move!.Reason, r.NeedsTick)));
        story.Throttle(0);
        story.UntilMoved();
        story.Until(() => Array.TrueForAll(led, r => r is { IsMoving: false, NeedsTick: false }), "the partitions are at rest");
        story.End("{1}");
    }

    /// <summary>KAFKA-4485: under steady writes a follower was never exactly at the leader's end, and so never came into sync.</summary>
    [Fact]
    public void ALearnerThatIsAlwaysALittleBehindBecomesAVoter()
    {
        var story = new MoveScript(nodes: 3, spares: 1);
        story.Add(4);
        story.Node(4).Pace = new SimPace { DiskTicksMin = SimScheduler.Ms(80), DiskTicksMax = SimScheduler.Ms(100) };
        story.Reassign(1, 2, 4);
        story.End("{1,2,4}");
    }

    [Fact]
    public void AChangeWaitsWhileTheWantedNodesHaveNoMajority()
    {
        var story = new MoveScript(nodes: 3, spares: 0);
        story.Node(3).Kill(LossMode.LoseUnsynced);
        story.Script.Run(3_000);
        story.Reassign(1, 3);
        story.Script.Run(3_000);
        Assert.Equal("the nodes 1, 3 have no majority without node 3, which is unreachable", story.Listed().Reason);
        Assert.Null(story.Replica(1)!.Core.Table.LastLists);
        story.Node(3).Start();
        story.End("{1,3}");
    }

    [Fact]
    public void AnotherOrderOfTheSameNodesMovesTheLeadership()
    {
        var story = new MoveScript(nodes: 3, spares: 0);
        int[] order = [.. story.Replica(1)!.Voters.Select(v => v.Value).Reverse()];
        story.Reassign(order);
        story.Until(() => story.Replica(order[0])!.View.Serves, $"node {order[0]} leads");
        Assert.Equal(order, story.Replica(order[0])!.Voters.Select(v => v.Value));
        story.End("{1,2,3}");
    }

    /// <summary>Without producers, for whose next batch the last step waits.</summary>
    [Fact]
    public void TheStepsOfAChangeWaitForNoTick()
    {
        var story = new MoveScript(nodes: 3, spares: 3);
        story.Add(4, 5, 6);
        story.UntilMoved();
        story.EndWriting();
        story.Script.Run(ProducersFirst.LatelyMs);
        story.Throttle(1);
        story.Reassign(4, 5, 6);
        story.Script.Run(1_000);
        story.Throttle(0);
        story.UntilStep(() => story.Partition.Voters.InForce.IsJoint);
        long jointTicks = story.Cluster.Scheduler.NowTicks;
        story.UntilStep(() => story.Voters == "{4,5,6}");
        Assert.InRange(story.Cluster.Scheduler.NowTicks - jointTicks, 0, SimScheduler.Ms(50));
        story.BeginWriting();
        story.End("{4,5,6}");
    }

    [Theory]
    [InlineData(5, 5, 4, 6)]
    [InlineData(3, 5, 3, 6)]
    [InlineData(0, 5, 1, 6)]
    public void ReceiptsNameTheNextLeaderWhileAMoveTakesThePartitionAway(int next, params int[] nodes)
    {
        var story = new MoveScript(nodes: 3, spares: 3);
        story.Add(4, 5, 6);
        story.Reassign(1, 2, 3);
        story.UntilMoved();
        story.Until(() => story.Replica(1)!.View.Serves, "node 1 leads");
        NodeId Named() => story.Script.Send(MoveScript.Name, story.Script.Batch(1)).NextLeader;
        Assert.Equal(NodeId.None, Named());
        story.Throttle(1);
        story.Reassign(nodes);
        story.Script.Run(500);
        Assert.Equal(next, Named().Value);
        story.Cancel();
        story.UntilMoved();
        Assert.Equal(NodeId.None, Named());
    }

    [Fact]
    public void ANewLeaderAnswersItsProducersBeforeTheLastStep()
    {
        MoveScript story = HandedOverUnderLoad(out PartitionReplica leader);
        Offset first = leader.Core.Table.LastStart;
        story.Script.Run(200);
        Assert.True(leader.Core is { IsLeader: true, Lists.IsJoint: true });
        story.Script.Send(MoveScript.Name, story.Script.Batch(1), new NodeId(4));
        long answeredTicks = story.Cluster.Scheduler.NowTicks;
        story.UntilStep(() => story.Voters == "{4,5,6}");
        Assert.InRange(story.Cluster.Scheduler.NowTicks - answeredTicks, 0, SimScheduler.Ms(50));
        Assert.Equal(first + 1, leader.Core.Table.LastStart);
        story.BeginWriting();
        story.End("{4,5,6}");
    }

    [Fact]
    public void TheLastStepDoesNotWaitLongForProducersThatHaveGone()
    {
        MoveScript story = HandedOverUnderLoad(out _);
        story.Script.Run(ProducersFirst.WaitMsMax + 100);
        Assert.Equal("{4,5,6}", story.Voters);
        story.BeginWriting();
        story.End("{4,5,6}");
    }

    /// <summary>Producers whose batches all stand before the two lists have none in that epoch. They waited for two elections.</summary>
    [Theory]
    [InlineData(0, true)]
    [InlineData(ProducersFirst.LatelyMs, false)]
    public void TheLastStepWaitsOnlyForProducersThatWroteLately(int idleMs, bool isWaiting)
    {
        var story = new MoveScript(nodes: 3, spares: 3);
        story.Add(4, 5, 6);
        story.UntilMoved();
        story.EndWriting();
        story.Script.Send(MoveScript.Name, story.Script.Batch(1));
        story.Script.Run(idleMs);
        story.Reassign(4, 5, 6);
        story.UntilStep(() => story.Replica(4)?.View.Serves == true);
        story.Script.Run(200);
        Assert.Equal(isWaiting ? "{1,2,3>4,5,6}" : "{4,5,6}", story.Voters);
        story.BeginWriting();
        story.End("{4,5,6}");
    }

    /// <summary>In etcd the two lists stayed for ever when the leader went just before the last step (etcd-io/etcd#12136).</summary>
    [Theory]
    [InlineData(4)]
    [InlineData(1, 5)]
    public void TheLastStepIsTakenWhenNodesDieWhileItWaits(params int[] nodes)
    {
        MoveScript story = HandedOverUnderLoad(out _);
        story.Script.Run(100);
        Assert.Equal("{1,2,3>4,5,6}", story.Voters);
        Array.ForEach(nodes, story.Destroy);
        story.UntilStep(() => story.Voters == "{4,5,6}");
        story.BeginWriting();
        story.UntilWritten();
    }

    /// <summary>The old leader wrote under two lists, its successor has just begun to serve, and nobody writes any more.</summary>
    private static MoveScript HandedOverUnderLoad(out PartitionReplica leader)
    {
        var story = new MoveScript(nodes: 3, spares: 3);
        story.Add(4, 5, 6);
        story.UntilMoved();
        story.EndWriting();
        PartitionReplica old = Enumerable.Range(1, 3).Select(story.Replica).Single(r => r!.View.Serves)!;
        story.Reassign(4, 5, 6);
        story.UntilStep(() => old.Core.IsRenewing);
        story.Script.Send(MoveScript.Name, story.Script.Batch(1), old.View.Leader);
        story.UntilStep(() => story.Replica(4)?.View.Serves == true);
        leader = story.Replica(4)!;
        return story;
    }

    private static void Reassign(MoveScript story, TopicPartition[] partitions, params int[] nodes) => story.Ask(m => m.Reassign(
        [.. partitions.Select(p => new WantedNodes(p, [.. nodes.Select(n => new NodeId(n))]))], false, CancellationToken.None));

    /// <summary>Sends batches; the answer is how many bytes they have.</summary>
    private static long Fill(MoveScript story, TopicPartition partition, int batches)
    {
        long bytes = 0;
        for (int i = 0; i < batches; i++)
        {
            byte[] batch = story.Script.Batch(500);
            story.Script.Send(partition, batch);
            bytes += batch.Length;
        }

        return bytes;
    }

    /// <summary>Three large batches begin to move to node 4, under a throttle that takes a hundred seconds for them.</summary>
    private static (MoveScript Story, TopicPartition Large, long Rate) MoveLargeBatchesSlowly()
    {
        var story = new MoveScript(nodes: 3, spares: 1);
        story.Add(4);
        var large = new TopicPartition("large", 0);
        story.Script.Create(large.Topic);
        long rate = Fill(story, large, 3) / 100;
        story.Throttle(rate);
        Reassign(story, [large], 1, 2, 4);
        return (story, large, rate);
    }
}
