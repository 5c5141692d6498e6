using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.AccidentScript;

namespace LogBroker.Simulator.Tests;

/// <summary>A log went back to before an abort marker, and the producer's next commit made the aborted record visible (R63, T28).</summary>
[Guarantee("Damage is repaired from any replica")]
public sealed class RecoveredAbortTests
{
    private static readonly TopicPartition Coordinator = new(TransactionsTopic.Name, 0);
    private static readonly TopicPartition Offsets = new(OffsetsTopic.Name, 0);

    private readonly WithdrawnRecords _withdrawn = new();

    [Theory]
    [InlineData("open")]
    [InlineData("committed")]
    [InlineData("not begun")]
    public void ARecoveredPartitionAbortsAnOpenTransactionAndFencesItsProducer(string next)
    {
        using AccidentScript script = Start(3, [3]);
        ForgottenAbort aborted = WriteAndAbort(script);
        script.LoseSegment([3], ^1);
        Assert.Null(next == "not begun" ? null : script.Await(aborted.BeginNext()));
        Assert.Null(next == "committed" ? script.Await(aborted.CommitNext()) : null);

        var open = new OpenTransaction(aborted.Producer.Identity.Id, aborted.Producer.Identity.Epoch, new Offset(12));
        Assert.Equal([open], script.Recover(T, validateOnly: true).AbortedTransactions);
        Assert.Equal([open], script.Recover(T).AbortedTransactions);
        AssertIsHidden(script);
        AssertIsFenced(script, aborted);
        Assert.Contains(3213, script.Node(3).Warnings);
        byte[] fences = StateKey.Of(script.Replica(3, T)!.Id, StateKind.PendingFences);
        script.Script.RunUntil(() => script.Node(3).Store.Peek(fences) is null);
    }

    /// <summary>KAFKA-20716: after an unclean election, readers stop at the transaction whose marker was lost.</summary>
    [Fact]
    public void ReadersContinueWhileTheCoordinatorIsOfflineAndTheProducerIsFencedWhenItReturns()
    {
        using AccidentScript script = Start(5, [4]);
        ForgottenAbort aborted = WriteAndAbort(script);
        Move(script, Coordinator, 5);
        script.Node(5).Kill(LossMode.KeepAll);
        script.LoseSegment([4], ^1);
        script.Recover(T);
        AssertIsHidden(script);

        script.Restart([4, 5], _ => { });
        AssertIsFenced(script, aborted);
    }

    [Theory]
    [InlineData(2, "")]
    [InlineData(4, "")]
    [InlineData(2, "durability=memory")]
    public void AnOpenTransactionCommitsIfTheRecoveryLostNothing(int replicas, string config)
    {
        int[] nodes = [.. Enumerable.Range(6 - replicas, replicas)];
        using AccidentScript script = Start(5, nodes, config);
        var transaction = new ForgottenAbort(script.Script.Clients, T, _withdrawn);
        script.Await(transaction.Write());
        Move(script, Coordinator, 1);
        script.Restart(nodes[^(replicas / 2)..], node => node.Wipe(disk: true, store: true));
        PartitionRecoveryPlan plan = script.Recover(T);
        Assert.NotEqual(NodeId.None, plan.Source);
        Assert.Empty(plan.AbortedTransactions);
        script.UntilInSync(nodes);
        Assert.Null(script.Await(transaction.Producer.End(commits: true)));
        script.AssertServes(0, 13);
    }

    [Fact]
    public void AMoveThatWaitsForTheLostReplicaMakesNoRecoveryAbort()
    {
        using AccidentScript script = Start(3, [2, 3]);
        var transaction = new ForgottenAbort(script.Script.Clients, T, _withdrawn);
        script.Await(transaction.Write());
        script.Node(3).Kill(LossMode.KeepAll);
        Assert.Null(script.Await(transaction.Producer.End(commits: true)));
        script.Script.Request<MovePlan>(
            async b => await b.Moves.Reassign([new WantedNodes(T, [new NodeId(2), new NodeId(1)])], false, default));
        script.Script.RunUntil(() => script.Replica(1, T) is not null);
        PartitionRecoveryPlan plan = script.Recover(T, lost: 3);
        Assert.True(plan.IsComplete);
        Assert.Empty(plan.AbortedTransactions);
        script.AssertServes(0, 13);
    }

    [Fact]
    [Trait("Category", TestTraits.CrashPoints)]
    public void APowerCutAtAnyStepOfTheRecoveryKeepsTheAbortAndTheTrim()
    {
        bool hasCrashed = true;
        for (int operation = 1; hasCrashed; operation += TestEffort.Stride(7))
        {
            using AccidentScript script = Start(3, [1, 2, 3]);
            var withdrawn = new WithdrawnRecords();
            var aborted = new ForgottenAbort(script.Script.Clients, T, withdrawn);
            script.Await(aborted.Write());
            script.Write(8);
            script.UntilInSync(1, 2, 3);
            script.Node(3).Kill(LossMode.KeepAll);
            script.WithholdCopies(3);
            script.Await(aborted.Abort());
            script.Trim(6);
            withdrawn.OnTrimmed(T, new Offset(6));
            script.Script.Run(2_000);
            script.LoseSegment([1, 2], ^1);
            SimNode node = script.Node(3);
            node.Start();
            Assert.Null(script.Await(aborted.BeginNext()));
            Assert.Equal(3, script.Recover(T, validateOnly: true).Source.Value);

            int lives = node.Lives;
            node.Ended = () => script.Cluster.Scheduler.After(1, node.Start);
            node.KillInOperation(operation, LossMode.LoseUnsynced);
            script.Recover(T);
            script.Script.RunUntil(() => script.Replica(3, T) is { HasLeader: true });
            hasCrashed = node.Lives > lives;
            script.Await(aborted.CommitNext());
            List<RecordId> read = script.ReadAll(T);
            withdrawn.RequireNotServed(T, read);
            Assert.Equal(14, read.Count);
        }
    }

    [Fact]
    public void AnOnlyReplicaFromABackupAbortsOpenTransactions()
    {
        using AccidentScript script = Start(3, [3]);
        var aborted = new ForgottenAbort(script.Script.Clients, T, _withdrawn);
        script.Await(aborted.Write());
        SimDiskCopy backup = script.Node(3).Copy();
        script.Await(aborted.Abort());
        script.Write(4);
        script.Script.Run(5_000);
        script.Restart([3], node => node.Restore(backup));
        Assert.Null(script.Await(aborted.BeginNext()));
        Assert.Single(script.Recover(T).AbortedTransactions);
        script.Await(aborted.CommitNext());
        AssertIsHidden(script);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void NodesThatAreRestoredFromBackupsAbortOpenTransactions(int count)
    {
        int[] nodes = [.. Enumerable.Range(1, count)];
        using AccidentScript script = Start(count, nodes);
        var aborted = new ForgottenAbort(script.Script.Clients, T, _withdrawn);
        script.Await(aborted.Write());
        script.UntilInSync(nodes);
        Dictionary<SimNode, SimDiskCopy> backups = script.Cluster.Nodes.ToDictionary(node => node, node => node.Copy());
        script.Await(aborted.Abort());
        script.Restart(nodes, node =>
        {
            node.Restore(backups[node]);
            node.Disk.Open("/data/restored.signal", DiskAccess.CreateNew).Dispose();
        });
        Assert.Equal(ErrorCode.ProducerFenced, script.Await(aborted.BeginNext())?.Code);
        AssertIsHidden(script);
    }

    /// <summary>The operator forgets <c>restored.signal</c>.</summary>
    [Fact]
    public void ASingleNodeWhoseFilesWereCopiedAbortsOpenTransactionsOnce()
    {
        using AccidentScript script = Start(1, [1]);
        var aborted = new ForgottenAbort(script.Script.Clients, T, _withdrawn);
        script.Await(aborted.Write());
        SimDiskCopy backup = script.Node(1).Copy();
        script.Await(aborted.Abort());
        script.Restart([1], node => node.Restore(backup));
        Assert.Equal(ErrorCode.ProducerFenced, script.Await(aborted.BeginNext())?.Code);
        AssertIsHidden(script);
        Assert.Contains(3047, script.Node(1).Warnings);

        Epoch restored = script.Replica(1, T)!.View.Epoch;
        script.Restart([1], _ => { });
        script.Write(1);
        Assert.Equal(restored.Next, script.Replica(1, T)!.View.Epoch);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void ASingleNodeThatHasLostALogsEndAbortsOpenTransactions(bool losesStateStore)
    {
        using AccidentScript script = Start(1, [1]);
        ForgottenAbort aborted = WriteAndAbort(script);
        Assert.Null(script.Await(aborted.BeginNext()));
        string last = script.Segments(1)[^1];
        script.Restart([1], node =>
        {
            node.LoseFile(last);
            if (losesStateStore)
            {
                node.Wipe(disk: false, store: true);
            }
            else
            {
                RequestedCutTests.RequestCut(node, T.Topic);
            }
        });
        Assert.Equal(ErrorCode.ProducerFenced, script.Await(aborted.CommitNext())?.Code);
        AssertIsHidden(script);
    }

    [Fact]
    public void ALostStateStoreUndoesNoCommit()
    {
        using AccidentScript script = Start(3, [3]);
        var transaction = new ForgottenAbort(script.Script.Clients, T, _withdrawn);
        script.Await(transaction.Write());
        script.Node(3).Kill(LossMode.KeepAll);
        Assert.Null(script.Await(transaction.Producer.End(commits: true)));
        script.Restart([3], node => node.Wipe(disk: false, store: true));
        script.AssertServes(0, 13);
        Assert.Contains(3214, script.Node(3).Warnings);
    }

    [Fact]
    public void AnOnlyReplicaThatLostItsTailWithItsJournalAbortsOpenTransactions()
    {
        var journal = new JournalSettings { FileBytes = 64 * 1024, BytesMax = 256 * 1024, SyncsBeforeStart = 0 };
        using AccidentScript script = Start(3, [3], journal: journal);
        ForgottenAbort aborted = WriteAndAbort(script);
        script.Node(3).Kill(LossMode.KeepAll);
        Assert.Null(script.Await(aborted.BeginNext()) ?? script.Await(aborted.CommitNext()));
        script.Restart([3], node =>
        {
            node.LoseFile("/data/journal/0000.journal");
            node.Disk.CorruptLength(script.Segments(3)[^1], 10_000);
        });
        AssertIsHidden(script);
        AssertIsFenced(script, aborted);
    }

    [Fact]
    public void ASurvivorOfALostMajorityAbortsOpenTransactions()
    {
        using AccidentScript script = Start(3, [1, 2, 3]);
        var aborted = new ForgottenAbort(script.Script.Clients, T, _withdrawn);
        script.Await(aborted.Write());
        script.UntilInSync(1, 2, 3);
        script.Script.RunUntil(() => script.IsInSync(Coordinator, 1, 2, 3));
        script.Node(3).Kill(LossMode.KeepAll);
        script.Await(aborted.Abort());
        script.RecoverOffline(3);
        Assert.Equal(ErrorCode.ProducerFenced, script.Await(aborted.BeginNext())?.Code);
        AssertIsHidden(script);
        Assert.Contains(3213, script.Node(3).Warnings);
    }

    [Fact]
    public void TheSurvivorOfTwoReplicasAbortsNothing()
    {
        using AccidentScript script = Start(3, [2, 3]);
        var transaction = new ForgottenAbort(script.Script.Clients, T, _withdrawn);
        script.Await(transaction.Write());
        Move(script, Coordinator, 3);
        script.RecoverOffline(3);
        Assert.Null(script.Await(transaction.Producer.End(commits: true)));
        script.AssertServes(0, 13);
    }

    /// <summary>The partition is offline, so that only the coordinator knows of the abort.</summary>
    [Fact]
    public void ACoordinatorThatLostAnAbortCommitsNothingOfThatProducer()
    {
        using AccidentScript script = Start(5, [4]);
        var aborted = new ForgottenAbort(script.Script.Clients, T, _withdrawn);
        script.Await(aborted.Write());
        Move(script, Coordinator, 5);
        SimDiskCopy backup = script.Node(5).Copy();
        script.Node(4).Kill(LossMode.KeepAll);
        script.Await(aborted.Abort());
        script.Script.Run(5_000);
        script.Restart([5], node => node.Restore(backup));
        script.Node(4).Start();
        script.Recover(Coordinator);
        Assert.Equal(ErrorCode.ProducerFenced, (script.Await(aborted.BeginNext()) ?? script.Await(aborted.CommitNext()))?.Code);
        AssertIsHidden(script);
    }

    [Fact]
    public void TheOffsetsOfAnAbortedTransactionAreNotCommittedByTheNext()
    {
        using AccidentScript script = Start(3, [1]);
        script.Commit("group", T, 0);
        Move(script, Offsets, 3);
        var producer = new TransactionalClient(script.Script.Clients, "id", TransactionProtocol.Version1, 60_000);
        Assert.Null(script.Await(producer.Init()) ?? script.Await(producer.AddGroup("group")));
        Assert.Null(script.Await(producer.CommitOffset("group", T, 7)));
        SimDiskCopy backup = script.Node(3).Copy();
        Assert.Null(script.Await(producer.End(commits: false)));
        script.Script.Run(5_000);
        script.Restart([3], node => node.Restore(backup));
        Assert.Null(script.Await(producer.AddGroup("group")) ?? script.Await(producer.End(commits: true)));
        script.Recover(Offsets);
        Assert.Equal("", script.Script.Request(b => b.Groups.FetchCommitted("group", [T], default)).Single().Metadata);
    }

    [Fact]
    public void APowerCutOfAllNodesLosesNoMarkerAndNoTrimOfATopicInMemory()
    {
        using AccidentScript script = Start(3, [1, 2, 3], "durability=memory");
        ForgottenAbort aborted = WriteAndAbort(script);
        Assert.Null(script.Await(aborted.BeginNext()));
        script.Trim(6);
        _withdrawn.OnTrimmed(T, new Offset(6));
        foreach (SimNode node in script.Cluster.Nodes)
        {
            node.Kill(LossMode.LoseUnsynced);
        }

        script.Restart([1, 2, 3], _ => { });
        Assert.Null(script.Await(aborted.CommitNext()));
        AssertIsHidden(script);
    }

    private static AccidentScript Start(int nodes, int[] replicas, string config = "", JournalSettings? journal = null) =>
        AccidentScript.Start(nodes, replicas, config, cluster => cluster.Settings = cluster.Settings with
        {
            Journal = journal ?? cluster.Settings.Journal,
            Transactions = new TransactionSettings { Partitions = 1 },
            Groups = cluster.Settings.Groups with { OffsetsPartitions = 1 },
        });

    private static void Move(AccidentScript script, TopicPartition partition, int node)
    {
        script.Script.Request<MovePlan>(
            async b => await b.Moves.Reassign([new WantedNodes(partition, [new NodeId(node)])], false, default));
        script.Script.RunUntil(() => script.IsInSync(partition, node));
        script.Script.Run(2_000);
    }

    private static void AssertIsFenced(AccidentScript script, ForgottenAbort aborted)
    {
        for (int tries = 0; script.Await(aborted.Producer.Describe()).Value.Producer == aborted.Producer.Identity; tries++)
        {
            Assert.True(tries < 100, "the coordinator has not fenced the producer");
            script.Script.Run(100);
        }

        Assert.Equal(ErrorCode.ProducerFenced, script.Await(aborted.BeginNext())?.Code);
    }

    /// <summary>The record gets offset 12, and its marker is in a later segment.</summary>
    private ForgottenAbort WriteAndAbort(AccidentScript script)
    {
        var aborted = new ForgottenAbort(script.Script.Clients, T, _withdrawn);
        script.Await(aborted.Write());
        script.Write(8);
        script.Await(aborted.Abort());
        script.Script.Run(2_000);
        return aborted;
    }

    private void AssertIsHidden(AccidentScript script)
    {
        RecordId later = script.Write(T, "later"u8.ToArray());
        List<RecordId> read = script.ReadAll(T);
        _withdrawn.RequireNotServed(T, read);
        Assert.Contains(later, read);
    }
}
