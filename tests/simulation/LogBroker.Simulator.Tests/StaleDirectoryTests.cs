using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>
/// A stale node is one that restarts on an earlier copy of its data directory, and so has forgotten votes and acknowledged records. Such a
/// node and a lagging one used to elect a leader that lacked those records. The invariants are checked after every step.
/// </summary>
[Guarantee("Acknowledged means durable")]
public sealed class StaleDirectoryTests
{
    private static readonly TopicPartition Partition = new("t", 0);

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    [InlineData(false, true)]
    public void AStaleNodeDoesNotElectALeaderWithALaggingNode(bool isCopiedWhileItRuns, bool isSnapshot)
    {
        Script script = Started();
        SimDiskCopy copy = Copy(script, 3, isCopiedWhileItRuns);
        script.Node(2).Kill(LossMode.KeepAll);
        Work(script, 3_000); // acknowledged by 1 and 3 only
        Restore(script, 3, copy, isSnapshot);
        script.Node(2).Start();
        script.RunUntil(() => IsWithoutVote(script, 3));

        script.Node(1).Kill(LossMode.KeepAll);
        script.Run(10_000);
        Assert.DoesNotContain(Replicas(script), r => r.Live is not null && r.Serves);

        script.Node(1).Start();
        script.Converge();
        Work(script, 500);
    }

    /// <summary>
    /// Node 2 lagged, so it cannot detect that node 3 is stale. Node 1 could, but is down. Node 3 sees that its files were copied, and
    /// waits for node 1.
    /// </summary>
    [Fact]
    public void AStaleNodeDoesNotVoteWhileThePeerThatCouldDetectItIsDown()
    {
        Script script = Started();
        script.Node(2).Kill(LossMode.KeepAll);
        SimDiskCopy copy = Copy(script, 3, isRunning: true);
        Work(script, 3_000); // acknowledged by 1 and 3 only
        script.Node(1).Kill(LossMode.KeepAll);
        Restore(script, 3, copy);
        script.Node(2).Start();
        script.Run(20_000);
        Assert.DoesNotContain(Replicas(script), r => r.Serves);

        script.Node(1).Start();
        script.RunUntil(() => IsWithoutVote(script, 3));
        script.Converge();
        Work(script, 500);
    }

    /// <summary>The metadata kept the node's old directory id, so a new partition's only voter had no vote, and never got one.</summary>
    [Fact]
    public void ATopicCreatedLaterOnAStaleNodeGetsALeader()
    {
        Script script = Started();
        SimDiskCopy copy = Copy(script, 3, isRunning: true);
        Work(script, 3_000);
        Restore(script, 3, copy);
        script.RunUntil(() => IsWithoutVote(script, 3));
        script.RunUntil(() => script.Cluster.Newest!.Cluster.Nodes.Any(n => n.Directory == script.Node(3).Broker!.Self.ReplicaDirectory));

        var command = new CreateTopicCommand("single", 1, 1, new Dictionary<string, string>(), "single", false) { Replicas = [[new(3)]] };
        script.Request(broker => broker.CreateTopic(command, CancellationToken.None));
        Assert.Equal(Offset.Zero, script.Send(new TopicPartition("single", 0), script.Batch(1)).BaseOffset);
    }

    /// <summary>
    /// A directory that was moved to another machine in its final state is not stale. Its node waits for its peers' confirmation only once.
    /// </summary>
    [Fact]
    public void AMovedDirectoryKeepsItsVote()
    {
        Script script = Started();
        script.Node(3).Kill(LossMode.KeepAll);
        Restore(script, 3, script.Node(3).Copy());
        script.Converge();
        script.Run(100); // a group commit stores that the files are accepted
        script.Node(1).Kill(LossMode.KeepAll);
        script.Node(3).Kill(LossMode.KeepAll);
        script.Node(3).Start();
        Work(script, 500); // acknowledged by 2 and 3
        Assert.DoesNotContain(Replicas(script), r => r.WaitsForVote);
    }

    [Fact]
    public void AStaleNodeCatchesUpAndRegainsItsVote()
    {
        Script script = Started();
        SimDiskCopy copy = Copy(script, 3, isRunning: true);
        Work(script, 3_000);
        Restore(script, 3, copy);
        script.RunUntil(() => IsWithoutVote(script, 3));
        script.Converge();

        script.Node(1).Kill(LossMode.LoseUnsynced);
        Work(script, 500); // acknowledged by 2 and 3
    }

    [Fact]
    public void AStaleDirectoryIsDetectedAfterAllNodesRestart()
    {
        Script script = Started();
        SimDiskCopy copy = Copy(script, 3, isRunning: true);
        Work(script, 3_000);
        foreach (SimNode node in script.Cluster.Nodes)
        {
            node.Kill(LossMode.LoseUnsynced);
        }

        script.Node(3).Restore(copy);
        foreach (SimNode node in script.Cluster.Nodes)
        {
            node.Start();
        }

        script.RunUntil(() => IsWithoutVote(script, 3));
        script.Converge();
    }

    [Fact]
    public void TheSameStaleDirectoryCanBeRestoredTwice()
    {
        Script script = Started();
        SimDiskCopy copy = Copy(script, 3, isRunning: false);
        for (int i = 0; i < 2; i++)
        {
            Work(script, 1_500);
            script.Converge();
            Restore(script, 3, copy);
            script.RunUntil(() => IsWithoutVote(script, 3));
            script.Converge();
        }
    }

    /// <summary>
    /// Each start is recorded on disk. Restarts must not raise a stale directory's generation to the one that its peers know.
    /// </summary>
    [Fact]
    public void AStaleDirectoryIsDetectedHoweverOftenItsNodeRestarts()
    {
        Script script = Started();
        SimDiskCopy copy = Copy(script, 3, isRunning: true);
        Work(script, 3_000);
        Restore(script, 3, copy);
        for (int i = 0; i < 20; i++)
        {
            script.Node(3).Kill(LossMode.KeepAll);
            script.Node(3).Start();
        }

        script.RunUntil(() => IsWithoutVote(script, 3));
        script.Converge();
    }

    /// <summary>A readmitted directory is treated like any other, so an earlier copy of it is stale too.</summary>
    [Fact]
    public void AStaleCopyOfAReadmittedDirectoryIsDetectedToo()
    {
        Script script = Started();
        SimDiskCopy first = Copy(script, 3, isRunning: true);
        Work(script, 3_000);
        Restore(script, 3, first);
        script.RunUntil(() => IsWithoutVote(script, 3));
        script.Converge();

        SimDiskCopy second = Copy(script, 3, isRunning: true);
        Work(script, 3_000);
        Restore(script, 3, second);
        script.RunUntil(() => IsWithoutVote(script, 3));
        script.Converge();
    }

    [Fact]
    public void TheLeaderCanRejoinWithAStaleDirectory()
    {
        Script script = Started();
        int leader = Leader(script);
        SimDiskCopy copy = Copy(script, leader, isRunning: true);
        int lagging = (leader % 3) + 1;
        script.Node(lagging).Kill(LossMode.KeepAll);
        Work(script, 3_000);
        Restore(script, leader, copy);
        script.Node(lagging).Start();
        script.RunUntil(() => IsWithoutVote(script, leader));
        script.Converge();
        Work(script, 500);
    }

    /// <summary>The stale node hosts the newer topics without a vote, and the other nodes keep them.</summary>
    [Fact]
    public void TopicsCreatedAfterTheCopyWasTakenAreKept()
    {
        Script script = Started();
        SimDiskCopy copy = Copy(script, 3, isRunning: true);
        script.Node(2).Kill(LossMode.KeepAll);
        script.Create("later");
        script.Send(new TopicPartition("later", 0), script.Batch(3));
        Work(script, 3_000);
        Restore(script, 3, copy);
        script.Node(2).Start();
        script.RunUntil(() => IsWithoutVote(script, 3));
        script.Converge();
        Assert.All(script.Cluster.Nodes, n => Assert.NotNull(n.Broker!.Topics.Find("later")));
        Assert.Equal(new Offset(3), script.Cluster.Checks.Find(new TopicPartition("later", 0))!.CommittedEnd);
    }

    /// <summary>
    /// An operator replaced a disk, and later put the first one back. It lacks the records that were acknowledged in between.
    /// </summary>
    [Fact]
    public void AReplacedDirectoryIsDetectedAsStaleWhenItIsPutBack()
    {
        Script script = Started();
        script.Node(3).Kill(LossMode.KeepAll);
        SimDiskCopy first = script.Node(3).Copy();
        script.Node(3).Wipe(disk: true, store: true);
        script.Cluster.Checks.Exempt(new NodeId(3));
        script.Node(3).Start();
        script.Converge();
        Work(script, 500);
        Restore(script, 3, first);
        script.RunUntil(() => IsWithoutVote(script, 3));
        script.Converge();
    }

    /// <summary>Copies that were taken at the same time need no <c>restored.signal</c> from an operator.</summary>
    [Fact]
    public void AWholeClusterIsRestoredFromCopiesTakenAtTheSameTime()
    {
        Script script = Started();
        Work(script, 500);
        script.Converge();
        Script restored = Script.StartFrom([.. script.Cluster.Nodes.Select(n => n.Copy())], isSignalled: false);
        restored.Converge();
        Assert.Equal(EndOf(script), EndOf(restored));
        Work(restored, 500);
    }

    /// <summary>
    /// The node with the newest copy knew later generations of the other two directories, so those lost their votes and the cluster had no
    /// leader. With <c>restored.signal</c> it elects one, and has all records from before the first copy.
    /// </summary>
    [Fact]
    public void AWholeClusterIsRestoredFromCopiesTakenAtDifferentTimes()
    {
        Script script = Started();
        Work(script, 500);
        script.Converge();
        Offset before = EndOf(script);
        var copies = new List<SimDiskCopy>();
        foreach (SimNode node in script.Cluster.Nodes)
        {
            copies.Add(node.Copy());
            script.Node((node.Id.Value % 3) + 1).Kill(LossMode.KeepAll); // the epochs advance
            Work(script, 2_500);
            script.Node((node.Id.Value % 3) + 1).Start();
            script.Converge();
        }

        Script stuck = Script.StartFrom(copies, isSignalled: false);
        stuck.Run(10_000);
        Assert.DoesNotContain(Replicas(stuck), r => r.Serves);

        Script restored = Script.StartFrom(copies, isSignalled: true);
        restored.Converge();
        Assert.InRange(EndOf(restored).Value, before.Value, EndOf(script).Value);
        Work(restored, 500);
        restored.Converge();
    }

    /// <summary>
    /// The added node knew later generations of all other directories. They gave up their votes, and the cluster had no leader.
    /// </summary>
    [Fact]
    public void ANodeThatWasAddedAfterTheCopiesDoesNotStopTheRestoredCluster()
    {
        var scenario = new MoveScript(nodes: 3, spares: 1);
        scenario.UntilWritten();
        SimDiskCopy[] copies = [.. scenario.Cluster.InService.Select(n => n.Copy())];
        scenario.Add(4);
        scenario.Script.Run(20_000);

        Script restored = Script.StartFrom(copies, isSignalled: true, spares: 1);
        restored.Node(4).Restore(scenario.Node(4).Copy());
        restored.Node(4).Start();
        restored.Run(5_000);
        Assert.DoesNotContain(Replicas(restored), r => r.WaitsForVote);
        Work(restored, 500);
    }

    /// <summary>An ordinary restart does not mark a directory as stale, and two of three nodes serve without the third.</summary>
    [Fact]
    public void NodesKeepTheirVotesAcrossOrdinaryRestarts()
    {
        Script script = Started();
        for (int turn = 0; turn < 4; turn++)
        {
            foreach (SimNode node in script.Cluster.Nodes)
            {
                node.Kill(turn % 2 == 0 ? LossMode.KeepAll : LossMode.LoseUnsynced);
            }

            int away = (turn % 3) + 1;
            foreach (SimNode node in script.Cluster.Nodes.Where(n => n.Id.Value != away))
            {
                node.Start();
            }

            Work(script, 1_200);
            Assert.DoesNotContain(Replicas(script), r => r.WaitsForVote);
            script.Node(away).Start();
            script.Converge();
            Assert.DoesNotContain(Replicas(script), r => r.WaitsForVote);
        }
    }

    private static Script Started()
    {
        Script script = Script.Start(3);
        script.Create(Partition.Topic);
        script.Send(Partition, script.Batch(2));
        script.Converge();
        return script;
    }

    /// <summary>Writes records for the given time.</summary>
    private static void Work(Script script, double ms)
    {
        long end = script.Cluster.Scheduler.NowTicks + SimScheduler.Ms(ms);
        while (script.Cluster.Scheduler.NowTicks < end)
        {
            script.Send(Partition, script.Batch(1));
            script.Run(50);
        }
    }

    private static SimDiskCopy Copy(Script script, int node, bool isRunning)
    {
        if (isRunning)
        {
            return script.Node(node).Copy();
        }

        script.Node(node).Kill(LossMode.KeepAll);
        SimDiskCopy copy = script.Node(node).Copy();
        script.Node(node).Start();
        script.Converge();
        return copy;
    }

    private static void Restore(Script script, int node, SimDiskCopy copy, bool isSnapshot = false)
    {
        script.Node(node).Kill(LossMode.KeepAll);
        script.Node(node).Restore(copy, isSnapshot);
        script.Node(node).Start();
    }

    private static IEnumerable<SimReplica> Replicas(Script script) =>
        from partition in script.Cluster.Checks.Partitions
        from node in script.Cluster.Founders
        let replica = script.Cluster.Checks.Find(node, partition.Id)
        where replica is not null
        select replica;

    private static bool IsWithoutVote(Script script, int node) =>
        script.Node(node).State == SimNodeState.Up
        && script.Cluster.Checks.Partitions.All(
            p => script.Cluster.Checks.Find(new NodeId(node), p.Id) is not { Live: not null, WaitsForVote: false });

    private static Offset EndOf(Script script) => script.Cluster.Checks.Find(Partition)!.CommittedEnd;

    private static int Leader(Script script)
    {
        PartitionId id = script.Cluster.Checks.Find(Partition)!.Id;
        return script.Cluster.Founders.First(n => script.Cluster.Checks.Find(n, id)!.Serves).Value;
    }
}
