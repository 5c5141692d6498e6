using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>Operators add, remove and replace nodes while a producer writes.</summary>
public sealed class MembershipTests
{
    [Fact]
    public void APartitionMovesToThreeOtherNodes()
    {
        var scenario = new MoveScript(nodes: 3, spares: 3);
        scenario.Script.Run(1_000);
        scenario.Add(4, 5, 6);
        scenario.Reassign(4, 5, 6);
        scenario.UntilMoved();
        Assert.Equal(MoveState.Done, scenario.Listed().State);
        Assert.Equal(1, scenario.Partition.Voters.Finished);
        Assert.Equal(3, scenario.Cluster.Checks.ReplicasDeleted);
        scenario.End("{4,5,6}");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void AClusterGrowsFromOneNodeToThreeAndShrinksBack(bool beginsAlone)
    {
        var scenario = new MoveScript(nodes: 1, spares: 2, prepare: cluster => cluster.IsStandalone = beginsAlone);
        if (beginsAlone)
        {
            scenario.Node(1).Stop();
            scenario.UntilStep(() => scenario.Node(1).State == SimNodeState.Down);
            scenario.Cluster.IsStandalone = false;
            scenario.Node(1).Start();
        }

        scenario.Add(2, 3);
        scenario.Until(() => scenario.Voters == "{1,2,3}", "the partition has grown with its cluster");
        scenario.UntilMoved();
        Assert.Equal("{1,2,3}", MoveScript.VotersOf(scenario.Metadata));
        scenario.Node(1).Kill(LossMode.LoseUnsynced);
        scenario.UntilWritten();
        scenario.Node(1).Start();

        scenario.Reassign(3);
        foreach (int node in new[] { 1, 2 })
        {
            scenario.Remove(node);
            scenario.Destroy(node);
        }

        scenario.Node(3).Kill(LossMode.LoseUnsynced);
        scenario.Node(3).Start();
        scenario.End("{3}");
    }

    [Fact]
    public void APartitionThatIsAddedWhileItsTopicGrowsGetsThreeReplicas()
    {
        var scenario = new MoveScript(nodes: 1, spares: 2);
        scenario.Add(2);
        scenario.Throttle(1);
        scenario.Add(3);
        TopicInfo Topic() => scenario.Node(1).Broker!.Topics.Find("t")!;
        scenario.Until(() => Topic().TargetOf(0) is not null, "the partition grows");
        scenario.Script.Request(b => b.AddPartitions(new AddPartitionsCommand("t", 2, false), CancellationToken.None));
        scenario.Until(() => Topic().PartitionCount == 2, "the partition is added");
        Assert.Equal((1, 3), (Topic().NodesOf(0).Count, Topic().NodesOf(1).Count));
        scenario.Throttle(0);
        scenario.End("{1,2,3}");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void ADeadNodeIsReplaced(int dead)
    {
        var scenario = new MoveScript(nodes: 3, spares: 1);
        scenario.Script.Request(b => b.Groups.FindCoordinator("g", CancellationToken.None));
        scenario.Destroy(dead);
        scenario.Add(4);
        scenario.Request(m => m.ReplaceNode(new NodeId(dead), new NodeId(4), false, CancellationToken.None));
        scenario.UntilRemoved(dead);
        string left = dead == 1 ? "{2,3,4}" : "{1,2,4}";
        scenario.UntilMoved();
        Assert.All(scenario.Cluster.Checks.Partitions, p => Assert.Equal(left, MoveScript.VotersOf(p)));

        scenario.Node(2).Kill(LossMode.LoseUnsynced); // the redundancy is back
        scenario.UntilWritten();
        scenario.Node(2).Start();
        scenario.End(left);
    }

    /// <summary>
    /// When the node returns, all nodes that it knew are gone and its replicas have moved; or a replica has moved away and back.
    /// </summary>
    [Theory]
    [InlineData(4)]
    [InlineData(3)]
    public void ANodeThatWasDownDuringSeveralChangesCatchesUp(int last)
    {
        var scenario = new MoveScript(nodes: 3, spares: 3);
        scenario.Node(3).Kill(LossMode.LoseUnsynced);
        scenario.Add(4, 5, 6);
        scenario.Reassign(1, 2, 4);
        scenario.Until(() => scenario.Voters == "{1,2,4}", "node 4 has the place of 3");
        scenario.Reassign(4, 5, 6);
        foreach (int node in new[] { 1, 2 })
        {
            scenario.Remove(node);
            scenario.Destroy(node);
        }

        scenario.Reassign(last, 5, 6);
        scenario.Node(3).Start();
        scenario.End($"{{{last},5,6}}");
    }

    /// <summary>R34: the old voters continue without the new ones, and the move can be cancelled.</summary>
    [Fact]
    [Guarantee("Planned changes lose nothing")]
    public void NewNodesThatDieDuringAMoveDoNotStopThePartition()
    {
        var scenario = new MoveScript(nodes: 3, spares: 2);
        scenario.Add(4, 5);
        scenario.UntilMoved();
        scenario.Reassign(1, 4, 5);
        scenario.UntilStep(() => scenario.Cluster.InService.Any(n => scenario.Replica(n.Id.Value) is { VoterConfig.IsJoint: true }));
        scenario.Node(4).Kill(LossMode.LoseUnsynced);
        scenario.Node(5).Kill(LossMode.LoseUnsynced);
        scenario.UntilWritten();
        Assert.Equal(1, scenario.Partition.Voters.RolledBack);
        Assert.Equal(MoveState.Waiting, scenario.Listed().State);

        scenario.Cancel();
        scenario.Until(() => scenario.Listed().State == MoveState.Cancelled, "the move is cancelled");
        scenario.Node(4).Start();
        scenario.Node(5).Start();
        scenario.End("{1,2,3}");
    }

    [Fact]
    public void ARemovedNodeIsAddedAgainWithAnEmptyDirectory()
    {
        var scenario = new MoveScript(nodes: 3, spares: 1);
        scenario.Add(4);
        scenario.Remove(1);
        scenario.Destroy(1);
        scenario.Add(1);
        scenario.Reassign(1, 2, 3);
        scenario.End("{1,2,3}");
    }

    /// <summary>R24: the wiped voter waits for every other one, so the dead one is replaced first.</summary>
    [Fact]
    public void AWipedVoterGetsItsVoteBackWhenADeadOneIsReplaced()
    {
        var scenario = new MoveScript(nodes: 5, spares: 1);
        scenario.Add(6);
        scenario.Reassign(1, 2, 3, 4, 5);
        scenario.UntilMoved();
        scenario.Destroy(5);
        scenario.Node(4).Kill(LossMode.KeepAll);
        scenario.Node(4).Wipe(disk: true, store: true);
        scenario.Cluster.Checks.Exempt(new NodeId(4));
        scenario.Node(4).Start();
        scenario.Script.Run(3_000);
        Assert.False(scenario.Replica(4)!.Core.HasVotingRights);

        scenario.Request(m => m.ReplaceNode(new NodeId(5), new NodeId(6), false, CancellationToken.None));
        scenario.UntilRemoved(5);
        scenario.End("{1,2,3,4,6}");
    }

    /// <summary>R40: there is no other voter that could readmit it.</summary>
    [Fact]
    public void TheOnlyVoterAfterAMoveContinuesWithoutItsStateStore()
    {
        var scenario = new MoveScript(nodes: 3, spares: 1);
        scenario.Add(4);
        scenario.Reassign(4);
        scenario.UntilMoved();
        scenario.Node(4).Kill(LossMode.KeepAll);
        scenario.Node(4).Wipe(disk: false, store: true);
        scenario.Cluster.Checks.Exempt(new NodeId(4));
        scenario.Node(4).Start();
        scenario.UntilWritten();
        scenario.Reassign(1, 4);
        scenario.End("{1,4}");
    }

    [Fact]
    public void TheClusterBalancesItselfOneMoveAtATimeAndNeverDuringTrouble()
    {
        var scenario = new MoveScript(nodes: 3, spares: 1, prepare: cluster => cluster.BalancesItself = true);
        scenario.Script.Create("more", partitions: 3);
        scenario.Add(4);
        scenario.Node(2).Kill(LossMode.KeepAll);
        scenario.Script.Run(70_000);
        scenario.Node(2).Start();
        scenario.Script.Run(55_000);
        Assert.All(scenario.Cluster.Checks.Partitions, p => Assert.False(p.Voters.HasVoterSets));

        for (int ms = 0; ms < 50_000; ms += 10)
        {
            scenario.Script.Run(10);
            Assert.InRange(scenario.Cluster.Newest!.Topics.Topics.Sum(t => t.Assignments.Count(w => w.Value.Pending.Count > 0)), 0, 1);
        }

        Assert.Empty(scenario.Request(m => m.Plan(new PlanRequest([], 0), CancellationToken.None)).Moves);
        Assert.Contains(scenario.Cluster.Checks.Partitions, p => p.Voters.InForce.Contains(new NodeId(4)));
        scenario.End(scenario.Voters);
    }

    /// <summary>The node that takes a step of the change loses power right after it, or in one of its next disk operations.</summary>
    [Fact]
    [Trait(TestTraits.Category, TestTraits.CrashPoints)]
    [Guarantee("Planned changes lose nothing")]
    public void AMoveCompletesDespiteAPowerCutAtAnyStep()
    {
        bool wasCut = true;
        for (int step = 0; wasCut; step += TestEffort.Stride(4))
        {
            var scenario = new MoveScript(nodes: 2, spares: 1, seed: (ulong)step);
            scenario.Add(3);
            scenario.UntilMoved();
            (int left, int operations) = (step, step % 3);
            scenario.Cluster.Checks.StepOfChange = node =>
            {
                if (left-- == 0)
                {
                    scenario.Cluster.Scheduler.After(0, () => CutPower(scenario, node, operations));
                }
            };
            scenario.Reassign(3);
            scenario.End("{3}");
            wasCut = left < 0;
            Assert.True(wasCut || step > 8, $"a move has only {step} steps");
        }
    }

    private static void CutPower(MoveScript scenario, SimNode node, int operations)
    {
        node.Ended = () => scenario.Cluster.Scheduler.After(SimScheduler.Ms(100), node.Start);
        if (operations == 0)
        {
            node.Kill(LossMode.LoseUnsynced);
        }
        else
        {
            node.KillInOperation(operations, LossMode.Torn);
        }
    }
}
