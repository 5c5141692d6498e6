using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>What operators do to the nodes of a cluster, on whole brokers and while a producer writes.</summary>
public sealed class MembershipTests
{
    [Fact]
    public void APartitionMovesToThreeOtherNodes()
    {
        var story = new MoveScript(nodes: 3, spares: 3);
        story.Script.Run(1_000);
        Assert.All(story.Cluster.InService, n => Assert.Equal(1, n.FormatVersion));
        story.Add(4, 5, 6);
        story.Reassign(4, 5, 6);
        story.UntilMoved();
        Assert.Equal(MoveState.Done, story.Listed().State);
        Assert.Equal(1, story.Partition.Voters.Finished);
        Assert.Equal(3, story.Cluster.Checks.ReplicasDeleted);
        story.End("{4,5,6}");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void OneNodeBecomesThreeAndOneAgain(bool beginsAlone)
    {
        var story = new MoveScript(nodes: 1, spares: 2, prepare: cluster => cluster.IsAlone = beginsAlone);
        if (beginsAlone)
        {
            story.Node(1).Stop();
            story.UntilStep(() => story.Node(1).State == SimNodeState.Down);
            story.Cluster.IsAlone = false;
            story.Node(1).Start();
        }

        story.Add(2, 3);
        story.Reassign(1, 2, 3);
        story.UntilMoved();
        Assert.Equal("{1,2,3}", MoveScript.VotersOf(story.Metadata));
        story.Node(1).Kill(LossMode.LoseUnsynced);
        story.UntilWritten();
        story.Node(1).Start();

        story.Reassign(3);
        foreach (int node in new[] { 1, 2 })
        {
            story.Remove(node);
            story.Destroy(node);
        }

        story.Node(3).Kill(LossMode.LoseUnsynced);
        story.Node(3).Start();
        story.End("{3}");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void ADeadNodeIsReplaced(int dead)
    {
        var story = new MoveScript(nodes: 3, spares: 1);
        story.Script.Ask(b => b.Groups.FindCoordinator("g", CancellationToken.None));
        story.Destroy(dead);
        story.Add(4);
        story.Ask(m => m.ReplaceNode(new NodeId(dead), new NodeId(4), false, CancellationToken.None));
        story.UntilRemoved(dead);
        string left = dead == 1 ? "{2,3,4}" : "{1,2,4}";
        story.UntilMoved();
        Assert.All(story.Cluster.Checks.Partitions, p => Assert.Equal(left, MoveScript.VotersOf(p)));

        story.Node(2).Kill(LossMode.LoseUnsynced); // the redundancy is back
        story.UntilWritten();
        story.Node(2).Start();
        story.End(left);
    }

    /// <summary>All nodes that it knew are gone when it wakes up, and so are its replicas; or it has lost one and got it back.</summary>
    [Theory]
    [InlineData(4)]
    [InlineData(3)]
    public void ANodeSleepsThroughSeveralChanges(int last)
    {
        var story = new MoveScript(nodes: 3, spares: 3);
        story.Node(3).Kill(LossMode.LoseUnsynced);
        story.Add(4, 5, 6);
        story.Reassign(1, 2, 4);
        story.Until(() => story.Voters == "{1,2,4}", "node 4 has the place of 3");
        story.Reassign(4, 5, 6);
        foreach (int node in new[] { 1, 2 })
        {
            story.Remove(node);
            story.Destroy(node);
        }

        story.Reassign(last, 5, 6);
        story.Node(3).Start();
        story.End($"{{{last},5,6}}");
    }

    /// <summary>R34: the old nodes go on by themselves, and the move can be cancelled.</summary>
    [Fact]
    public void NewNodesThatDieInTheMiddleOfAChangeStopNothing()
    {
        var story = new MoveScript(nodes: 3, spares: 2);
        story.Add(4, 5);
        story.UntilMoved();
        story.Reassign(1, 4, 5);
        story.UntilStep(() => story.Cluster.InService.Any(n => story.Replica(n.Id.Value) is { Lists.IsJoint: true }));
        story.Node(4).Kill(LossMode.LoseUnsynced);
        story.Node(5).Kill(LossMode.LoseUnsynced);
        story.UntilWritten();
        Assert.Equal(1, story.Partition.Voters.TakenBack);
        Assert.Equal(MoveState.Waiting, story.Listed().State);

        story.Cancel();
        story.Until(() => story.Listed().State == MoveState.Cancelled, "the move is cancelled");
        story.Node(4).Start();
        story.Node(5).Start();
        story.End("{1,2,3}");
    }

    [Fact]
    public void ARemovedNodeIsAddedAgainWithAnEmptyDirectory()
    {
        var story = new MoveScript(nodes: 3, spares: 1);
        story.Add(4);
        story.Remove(1);
        story.Destroy(1);
        story.Add(1);
        story.Reassign(1, 2, 3);
        story.End("{1,2,3}");
    }

    /// <summary>R24: the wiped voter waits for every other one, so the dead one is replaced first.</summary>
    [Fact]
    public void AWipedVoterGetsItsVoteBackWhenADeadOneIsReplaced()
    {
        var story = new MoveScript(nodes: 5, spares: 1);
        story.Add(6);
        story.Reassign(1, 2, 3, 4, 5);
        story.UntilMoved();
        story.Destroy(5);
        story.Node(4).Kill(LossMode.KeepAll);
        story.Node(4).Wipe(disk: true, store: true);
        story.Cluster.Checks.Excuse(new NodeId(4));
        story.Node(4).Start();
        story.Script.Run(3_000);
        Assert.False(story.Replica(4)!.Core.IsReadmitted);

        story.Ask(m => m.ReplaceNode(new NodeId(5), new NodeId(6), false, CancellationToken.None));
        story.UntilRemoved(5);
        story.End("{1,2,3,4,6}");
    }

    /// <summary>R40: nobody else could give it a vote.</summary>
    [Fact]
    public void TheOnlyVoterAfterAMoveGoesOnWithoutItsStateStore()
    {
        var story = new MoveScript(nodes: 3, spares: 1);
        story.Add(4);
        story.Reassign(4);
        story.UntilMoved();
        story.Node(4).Kill(LossMode.KeepAll);
        story.Node(4).Wipe(disk: false, store: true);
        story.Cluster.Checks.Excuse(new NodeId(4));
        story.Node(4).Start();
        story.UntilWritten();
        story.Reassign(1, 4);
        story.End("{1,4}");
    }

    [Fact]
    public void TheClusterBalancesItselfOneMoveAtATimeAndNeverDuringTrouble()
    {
        var story = new MoveScript(nodes: 3, spares: 1, prepare: cluster => cluster.BalancesItself = true);
        story.Script.Create("more", partitions: 3);
        story.Add(4);
        story.Node(2).Kill(LossMode.KeepAll);
        story.Script.Run(70_000);
        story.Node(2).Start();
        story.Script.Run(55_000);
        Assert.All(story.Cluster.Checks.Partitions, p => Assert.False(p.Voters.HasLists));

        for (int ms = 0; ms < 50_000; ms += 10)
        {
            story.Script.Run(10);
            Assert.InRange(story.Cluster.Newest!.Topics.Topics.Sum(t => t.Assignments.Count(w => w.Value.Pending.Count > 0)), 0, 1);
        }

        Assert.Empty(story.Ask(m => m.Plan(new PlanRequest([], 0), CancellationToken.None)).Moves);
        Assert.Contains(story.Cluster.Checks.Partitions, p => p.Voters.InForce.Contains(new NodeId(4)));
        story.End(story.Voters);
    }

    /// <summary>R44: a node of the version before would take a row with lists for damage.</summary>
    [Fact]
    public void NothingChangesWhileANodeRunsAnOlderVersion()
    {
        var story = new MoveScript(nodes: 3, spares: 0);
        Restart(story.Node(3), [.. ClusterFeatureName.All.Except([ClusterFeature.Membership])]);
        story.Until(() => story.Cluster.InService.All(n => n.Broker?.Supports(ClusterFeature.Membership) == false), "all know its version");
        WantedNodes[] wanted = [new(MoveScript.Name, [new NodeId(1), new NodeId(2)])];
        story.Script.Converge();
        Result<MovePlan>? response = story.Script.AskOnce(
            story.Node(1).Broker!.Controller.Value, b => new ValueTask<Result<MovePlan>>(b.Moves.Reassign(wanted, false, default)));
        Assert.Equal(ErrorCode.UnsupportedVersion, response?.Error?.Code);
        Assert.All(story.Cluster.InService, n => Assert.Equal(1, n.FormatVersion));

        Restart(story.Node(3), ClusterFeatureName.All);
        story.Reassign(1, 2);
        story.End("{1,2}");
    }

    /// <summary>The node that takes a step of the change loses power right behind it, or in one of its next disk operations.</summary>
    [Fact]
    public void APowerCutAtAnyStepOfAMoveStopsNothing()
    {
        bool wasCut = true;
        for (int step = 0; wasCut; step += TestEffort.Stride(wide: 4))
        {
            var story = new MoveScript(nodes: 2, spares: 1, seed: (ulong)step);
            story.Add(3);
            story.UntilMoved();
            (int left, int operations) = (step, step % 3);
            story.Cluster.Checks.StepOfChange = node =>
            {
                if (left-- == 0)
                {
                    story.Cluster.Scheduler.After(0, () => CutPower(story, node, operations));
                }
            };
            story.Reassign(3);
            story.End("{3}");
            wasCut = left < 0;
            Assert.True(wasCut || step > 8, $"a move has only {step} steps");
        }
    }

    private static void CutPower(MoveScript story, SimNode node, int operations)
    {
        node.Ended = () => story.Cluster.Scheduler.After(SimScheduler.Ms(100), node.Start);
        if (operations == 0)
        {
            node.Kill(LossMode.LoseUnsynced);
        }
        else
        {
            node.KillInOperation(operations, LossMode.Torn);
        }
    }

    private static void Restart(SimNode node, IReadOnlyList<ClusterFeature> reads)
    {
        node.Kill(LossMode.KeepAll);
        node.Reads = reads;
        node.Start();
    }
}
