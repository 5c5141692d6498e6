using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>
/// S48 to S54 of docs/internals/replication.md: reassignment bugs of other systems. Each scenario ends with the move complete and all
/// records served.
/// </summary>
[Guarantee("Planned changes lose nothing")]
public sealed class ReportedMoveTests
{
    /// <summary>KAFKA-19975: the move waited for a dead replica that was to stay.</summary>
    [Fact]
    public void S48_ADeadReplicaThatStaysAssignedDoesNotBlockAMove()
    {
        var scenario = new MoveScript(nodes: 3, spares: 1);
        scenario.Add(4);
        scenario.Node(2).Kill(LossMode.LoseUnsynced);
        scenario.Reassign(1, 2, 4);
        scenario.Until(() => scenario.Listed().State == MoveState.Done && scenario.Replica(3) is null, "the move is done");
        scenario.UntilWritten();
        scenario.Node(2).Start();
        scenario.End("{1,2,4}");
    }

    /// <summary>KAFKA-14424, redpanda#6798: a move could not be cancelled while one of the old replicas was down.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void S49_AMoveIsCancelledWhileAnOldVoterIsDead(bool isJoint)
    {
        var scenario = new MoveScript(nodes: 3, spares: 1);
        scenario.Add(4);
        scenario.Node(3).Kill(LossMode.LoseUnsynced);
        scenario.UntilWritten();
        if (!isJoint)
        {
            scenario.Node(4).Pause();
        }

        scenario.Reassign(1, 4);
        if (isJoint)
        {
            scenario.UntilStep(
                () => scenario.Replica(1) is { VoterConfig.IsJoint: true } || scenario.Replica(2) is { VoterConfig.IsJoint: true });
            scenario.Node(4).Pause();
        }

        scenario.Cancel();
        scenario.Until(() => scenario.Listed().State == MoveState.Cancelled, "the move is cancelled");
        scenario.UntilWritten();
        scenario.Node(4).Resume();
        scenario.Node(3).Start();
        scenario.End("{1,2,3}");
    }

    /// <summary>redpanda#3055: the new replica could not be elected without the old one.</summary>
    [Fact]
    public void S50_TheOnlyReplicaMovesAndItsNodeIsDestroyedAtOnce()
    {
        var scenario = new MoveScript(nodes: 3, spares: 0);
        scenario.Reassign(1);
        scenario.UntilMoved();
        scenario.Reassign(2);
        scenario.UntilStep(() => scenario.Cluster.InService.Any(n => n.Broker!.Topics.Find("t")!.AssignmentOf(0).Nodes is [{ Value: 2 }]));
        scenario.Destroy(1);
        scenario.Node(2).Kill(LossMode.LoseUnsynced);
        scenario.Node(2).Start();
        scenario.UntilWritten();
        scenario.Remove(1);
        scenario.End("{2}");
    }

    /// <summary>hashicorp/raft#524, KAFKA-19850: a removed node made leaders step down, or added itself again.</summary>
    [Fact]
    public void S51_ANodeThatWasRemovedWhileIsolatedDeposesNoLeaderAndDoesNotRejoin()
    {
        var scenario = new MoveScript(nodes: 3, spares: 1);
        scenario.Add(4);
        foreach (int other in new[] { 1, 2, 4 })
        {
            scenario.Cluster.Network.Cut(new NodeId(3), new NodeId(other), resets: false);
            scenario.Cluster.Network.Cut(new NodeId(other), new NodeId(3), resets: false);
        }

        scenario.Remove(3);
        scenario.Script.Run(3_000);
        int leaders = scenario.Cluster.Checks.Partitions.Sum(p => p.LeadersSeen);
        scenario.Cluster.Network.Heal();
        scenario.Until(() => scenario.Node(3).State == SimNodeState.Down, "node 3 has stopped");
        scenario.Node(3).Start();
        scenario.Script.Run(2_000);
        Assert.Contains("was removed", scenario.Node(3).Refusal?.Message, StringComparison.Ordinal);
        Assert.Equal(leaders, scenario.Cluster.Checks.Partitions.Sum(p => p.LeadersSeen));
        Assert.DoesNotContain(new NodeId(3), scenario.Cluster.Members);
        scenario.Destroy(3);
        scenario.End("{1,2,4}");
    }

    /// <summary>KAFKA-4214: the move was forgotten, or stood still.</summary>
    [Fact]
    public void S52_TheControllerAndTheNewNodeRestartInTheMiddleOfAMove()
    {
        var scenario = new MoveScript(nodes: 3, spares: 1);
        scenario.Add(4);
        BeginSlowMove(scenario);
        scenario.UntilStep(() => scenario.Replica(4)?.Core.End > new Offset(1_000));
        foreach (SimNode node in new[] { scenario.Cluster.Node(scenario.Node(4).Broker!.Controller), scenario.Node(4) })
        {
            node.Kill(LossMode.Torn);
            node.Start();
        }

        Assert.Equal("{1,2,3}", scenario.Voters);
        scenario.End("{1,2,4}");
    }

    /// <summary>redpanda#2288: the leader counted the slow new replica, and stepped down again and again.</summary>
    [Fact]
    public void S53_TheLeaderStaysWhileCopyingTakesTenElectionTimeouts()
    {
        var scenario = new MoveScript(nodes: 3, spares: 1);
        scenario.Add(4);
        BeginSlowMove(scenario);
        int leaders = scenario.Partition.LeadersSeen;
        for (int second = 0; second < 12; second++)
        {
            int acknowledged = scenario.Partition.Acknowledged;
            scenario.Script.Run(1_000);
            Assert.InRange(scenario.Partition.Acknowledged, acknowledged + 1, int.MaxValue);
        }

        Assert.Equal(MoveState.Copying, scenario.Listed().State);
        Assert.Equal(leaders, scenario.Partition.LeadersSeen);
        scenario.Throttle(0);
        scenario.End("{1,2,4}");
    }

    /// <summary>nats-server#7602, camunda#57386: after a restart the voters were those of before the change.</summary>
    [Theory]
    [InlineData("{1,2,3>3,4,5}")]
    [InlineData("{3,4,5}")]
    public void S54_AllNodesRestartRightAfterAChange(string committed)
    {
        var scenario = new MoveScript(nodes: 3, spares: 2);
        scenario.Add(4, 5);
        scenario.UntilMoved();
        scenario.Reassign(3, 4, 5);
        scenario.UntilStep(() => scenario.Partition.Voters.HasVoterSets && scenario.Voters == committed);
        foreach (SimNode node in scenario.Cluster.Nodes)
        {
            node.Kill(LossMode.LoseUnsynced);
        }

        // Two of the old nodes are not needed once only the new voter set is in force.
        foreach (SimNode node in scenario.Cluster.Nodes.Skip(scenario.Partition.Voters.InForce.IsJoint ? 0 : 2))
        {
            node.Start();
        }

        scenario.UntilWritten();
        foreach (SimNode node in scenario.Cluster.Nodes.Where(n => n.State == SimNodeState.Down))
        {
            node.Start();
        }

        scenario.End("{3,4,5}");
    }

    /// <summary>Starts a move in which node 4 replaces node 3, and needs 15 seconds to copy the log.</summary>
    private static void BeginSlowMove(MoveScript scenario)
    {
        long bytes = 0;
        for (int i = 0; i < 50; i++)
        {
            byte[] batch = scenario.Script.Batch(500);
            scenario.Script.Send(MoveScript.Name, batch);
            bytes += batch.Length;
        }

        scenario.Throttle(bytes / 15);
        scenario.Reassign(1, 2, 4);
    }
}
