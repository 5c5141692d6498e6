using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>
/// S48 to S54 of docs/internals/replication.md: what went wrong in other systems. Each ends with all served, and the move over.
/// </summary>
public sealed class ReportedMoveTests
{
    /// <summary>KAFKA-19975: the move waited for a dead replica that was to stay.</summary>
    [Fact]
    public void S48_ADeadReplicaThatStaysHoldsUpNoMove()
    {
        var story = new MoveScript(nodes: 3, spares: 1);
        story.Add(4);
        story.Node(2).Kill(LossMode.LoseUnsynced);
        story.Reassign(1, 2, 4);
        story.Until(() => story.Listed().State == MoveState.Done && story.Replica(3) is null, "the move is done");
        story.UntilWritten();
        story.Node(2).Start();
        story.End("{1,2,4}");
    }

    /// <summary>KAFKA-14424, redpanda#6798: a move could not be cancelled while one of the old replicas was down.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void S49_AMoveIsCancelledWhileAnOldVoterIsDead(bool hasTwoLists)
    {
        var story = new MoveScript(nodes: 3, spares: 1);
        story.Add(4);
        story.Node(3).Kill(LossMode.LoseUnsynced);
        story.UntilWritten();
        if (!hasTwoLists)
        {
            story.Node(4).Pause();
        }

        story.Reassign(1, 4);
        if (hasTwoLists)
        {
            story.UntilStep(() => story.Replica(1) is { Lists.IsJoint: true } || story.Replica(2) is { Lists.IsJoint: true });
            story.Node(4).Pause();
        }

        story.Cancel();
        story.Until(() => story.Listed().State == MoveState.Cancelled, "the move is cancelled");
        story.UntilWritten();
        story.Node(4).Resume();
        story.Node(3).Start();
        story.End("{1,2,3}");
    }

    /// <summary>redpanda#3055: the new replica could not be elected without the old one.</summary>
    [Fact]
    public void S50_TheOnlyReplicaMovesAndItsNodeIsDestroyedAtOnce()
    {
        var story = new MoveScript(nodes: 3, spares: 0);
        story.Reassign(1);
        story.UntilMoved();
        story.Reassign(2);
        story.UntilStep(() => story.Cluster.InService.Any(n => n.Broker!.Topics.Find("t")!.AssignmentOf(0).Nodes is [{ Value: 2 }]));
        story.Destroy(1);
        story.Node(2).Kill(LossMode.LoseUnsynced);
        story.Node(2).Start();
        story.UntilWritten();
        story.Remove(1);
        story.End("{2}");
    }

    /// <summary>hashicorp/raft#524, KAFKA-19850: a removed node made leaders step down, or added itself again.</summary>
    [Fact]
    public void S51_ANodeThatWasRemovedWhileCutOffDeposesNobodyAndStaysOut()
    {
        var story = new MoveScript(nodes: 3, spares: 1);
        story.Add(4);
        foreach (int other in new[] { 1, 2, 4 })
        {
            story.Cluster.Network.Cut(new NodeId(3), new NodeId(other), resets: false);
            story.Cluster.Network.Cut(new NodeId(other), new NodeId(3), resets: false);
        }

        story.Remove(3);
        story.Script.Run(3_000);
        int leaders = story.Cluster.Checks.Partitions.Sum(p => p.LeadersSeen);
        story.Cluster.Network.Heal();
        story.Until(() => story.Node(3).State == SimNodeState.Down, "node 3 has stopped");
        story.Node(3).Start();
        story.Script.Run(2_000);
        Assert.Contains("was removed", story.Node(3).Refusal?.Message, StringComparison.Ordinal);
        Assert.Equal(leaders, story.Cluster.Checks.Partitions.Sum(p => p.LeadersSeen));
        Assert.DoesNotContain(new NodeId(3), story.Cluster.Members);
        story.Destroy(3);
        story.End("{1,2,4}");
    }

    /// <summary>KAFKA-4214: the move was forgotten, or stood still.</summary>
    [Fact]
    public void S52_TheControllerAndTheNewNodeRestartInTheMiddleOfAMove()
    {
        var story = new MoveScript(nodes: 3, spares: 1);
        story.Add(4);
        BeginSlowMove(story);
        story.UntilStep(() => story.Replica(4)?.Core.End > new Offset(1_000));
        foreach (SimNode node in new[] { story.Cluster.Node(story.Node(4).Broker!.Controller), story.Node(4) })
        {
            node.Kill(LossMode.Torn);
            node.Start();
        }

        Assert.Equal("{1,2,3}", story.Voters);
        story.End("{1,2,4}");
    }

    /// <summary>redpanda#2288: the leader counted the slow new replica, and stepped down again and again.</summary>
    [Fact]
    public void S53_TheLeaderStaysWhileCopyingTakesTenElectionTimeouts()
    {
        var story = new MoveScript(nodes: 3, spares: 1);
        story.Add(4);
        BeginSlowMove(story);
        int leaders = story.Partition.LeadersSeen;
        for (int second = 0; second < 12; second++)
        {
            int acknowledged = story.Partition.Acknowledged;
            story.Script.Run(1_000);
            Assert.InRange(story.Partition.Acknowledged, acknowledged + 1, int.MaxValue);
        }

        Assert.Equal(MoveState.Copying, story.Listed().State);
        Assert.Equal(leaders, story.Partition.LeadersSeen);
        story.Throttle(0);
        story.End("{1,2,4}");
    }

    /// <summary>nats-server#7602, camunda#57386: after a restart the voters were those of before the change.</summary>
    [Theory]
    [InlineData("{1,2,3>3,4,5}")]
    [InlineData("{3,4,5}")]
    public void S54_AllNodesRestartRightAfterAChange(string committed)
    {
        var story = new MoveScript(nodes: 3, spares: 2);
        story.Add(4, 5);
        story.UntilMoved();
        story.Reassign(3, 4, 5);
        story.UntilStep(() => story.Partition.Voters.HasLists && story.Voters == committed);
        foreach (SimNode node in story.Cluster.Nodes)
        {
            node.Kill(LossMode.LoseUnsynced);
        }

        // Two of the old nodes are not needed once the new list alone is in force.
        foreach (SimNode node in story.Cluster.Nodes.Skip(story.Partition.Voters.InForce.IsJoint ? 0 : 2))
        {
            node.Start();
        }

        story.UntilWritten();
        foreach (SimNode node in story.Cluster.Nodes.Where(n => n.State == SimNodeState.Down))
        {
            node.Start();
        }

        story.End("{3,4,5}");
    }

    /// <summary>Node 4 is to take the place of 3, and needs a quarter of a minute to copy what there is.</summary>
    private static void BeginSlowMove(MoveScript story)
    {
        long bytes = 0;
        for (int i = 0; i < 50; i++)
        {
            byte[] batch = story.Script.Batch(500);
            story.Script.Send(MoveScript.Name, batch);
            bytes += batch.Length;
        }

        story.Throttle(bytes / 15);
        story.Reassign(1, 2, 4);
    }
}
