using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.AccidentScript;

namespace LogBroker.Simulator.Tests;

/// <summary>While a record has one intact copy, damage loses nothing and needs no operator (R64 to R68).</summary>
public sealed class RepairTests
{
    private const int GaveUpVote = 3023;
    private const int InDoubt = 3215;
    private const int Waits = 3217;
    private const int Truncated = 3218;

    /// <summary>nats-server#7549: single flipped bits lost acknowledged records.</summary>
    [Theory]
    [InlineData(1, 5, 9)]
    [InlineData(4, 5, 6)]
    [InlineData(9, 9, 10)]
    [Guarantee("Damage is repaired from any replica")]
    public void ThreeDamagedReplicasRepairEachOtherWithoutALeader(int onFirst, int onSecond, int onThird)
    {
        using var script = Start(3, [1, 2, 3]);
        script.Damage(1, onFirst);
        script.Damage(2, onSecond);
        script.Damage(3, onThird);
        script.FindDamage(T, 1, 2, 3);
        AssertIsRepaired(script);
    }

    [Fact]
    public void AReplicaWaitsForTheNodeWithTheOnlyIntactCopyAndDeletesNothing()
    {
        using var script = Start(3, [1, 2, 3]);
        script.Node(3).Kill(LossMode.KeepAll);
        script.Damage(1, record: 5);
        script.Damage(2, record: 5);
        byte[][] before = [.. script.Segments(1).SkipLast(1).Select(script.Node(1).Disk.ReadAll)];
        script.FindDamage(T, 1, 2);
        script.Script.Run(40_000);
        Assert.Contains(Waits, script.Node(1).Warnings);
        Assert.Equal(before, script.Segments(1).SkipLast(1).Select(script.Node(1).Disk.ReadAll));

        script.Node(3).Start();
        AssertIsRepaired(script);
    }

    /// <summary>No consumer reads, and a follower reports no bad batch, so only the leader's own check can find it.</summary>
    [Theory]
    [InlineData(12)]
    [InlineData(23)]
    public void ALeaderFindsItsDamageWhenItSendsAnOldOrTheNewestBatch(int record)
    {
        using var script = Start(3, [1, 2, 3]);
        script.Script.Request(b => b.TransferLeader(T, new NodeId(1), default));
        script.UntilInSync(1, 2, 3);
        script.Node(3).Kill(LossMode.KeepAll);
        script.Write(12);
        script.Damage(1, record);
        string directory = script.Replica(1, T)!.Log.Directory;
        bool IsDamaged() => SimSegment.AllOf(script.Node(1), directory).Any(segment => segment.IsDamaged);
        Assert.True(IsDamaged());

        script.Node(3).Start();
        script.UntilInSync(1, 2, 3);
        Assert.False(IsDamaged());
        script.AssertServes(0, 24);
    }

    [Fact]
    public void ANewDiskGetsEveryRecordFromTwoDamagedReplicas()
    {
        using var script = Start(3, [1, 2, 3]);
        script.Damage(1, record: 2);
        script.Damage(2, record: 6);
        script.Restart([3], node => node.Wipe(disk: true, store: true));
        script.UntilInSync(1, 2, 3);
        script.AssertServes(0, 12);
    }

    /// <summary>nats-server#7556: damaged metadata on two of five nodes deleted a stream. camunda#6907: it needed an operator.</summary>
    [Theory]
    [InlineData(5, new[] { 3, 5 })]
    [InlineData(3, new[] { 1, 2, 3 })]
    public void DamagedMetadataLogsAreRepairedAndDeleteNoTopic(int nodes, int[] damaged)
    {
        using var script = Start(nodes, [1, 2, 3]);
        string directory = script.Node(1).Broker!.Cluster.Metadata.Replica.Log.Directory;
        script.Restart(damaged, node =>
        {
            SimSegment segment = SimSegment.AllOf(node, directory)[0];
            segment.File.Flip(segment.ReadEntries()[^node.Id.Value].At + BatchHeader.Bytes, 1);
        });
        script.Script.RunUntil(() => damaged.All(node => !SimSegment.AllOf(script.Node(node), directory)[0].IsDamaged));
        AssertIsRepaired(script);
    }

    /// <summary>The only other voter has deleted the batch, and cannot tell whether the damaged copy was the committed one.</summary>
    [Fact]
    public void AReplicaWhoseRecordsAreAllDeletedElsewhereStartsThereWithoutALeader()
    {
        using var script = Start(5, [1, 2, 3]);
        script.Script.Request(b => b.TransferLeader(T, new NodeId(1), default));
        script.UntilInSync(1, 2, 3);
        PartitionId id = script.Replica(3, T)!.Id;
        script.Stop(3);
        script.Node(3).Store.Write(new StateBatch().Delete(StateKey.Of(id, StateKind.HighWatermark)), sync: true);
        script.Script.Request(b => b.TransferLeader(T, new NodeId(2), default));
        script.Write(1);
        script.Script.Send(T, script.Script.Batch(3));
        script.Trim(14); // inside that batch
        script.Node(1).Kill(LossMode.KeepAll);
        script.Node(3).LoseFile(script.Segments(3)[1]);
        script.Node(3).Start();
        script.AssertServes(14, 2);
        script.Script.RunUntil(() => script.Replica(3, T) is { HasFullVote: true, Log.Bounds.End.Value: 16 });
        Assert.DoesNotContain(GaveUpVote, script.Node(3).Warnings);
    }

    /// <summary>Node 2 has compacted the aborted record away, and has forgotten its abort. Its copy comes from node 1 (R65).</summary>
    [Fact]
    public void ACopyOfAnAbortedRecordStaysHiddenInACompactedLog()
    {
        using var script = Start(3, [2, 1], "cleanup.policy=compact");
        byte[][] value = ["aborted by"u8.ToArray()];
        bool HasRecord(int node) => SimFiles.ValuesOn([script.Node(node)], T.Topic, value).Count > 0;
        script.Cluster.Settings = script.Cluster.Settings with { CleanerIntervalMs = 3_600_000 };
        script.Restart([1], _ => { });
        var withdrawn = new WithdrawnRecords();
        var aborted = new ForgottenAbort(script.Script.Clients, T, withdrawn);
        script.Await(aborted.Write());
        script.Await(aborted.Abort());
        script.Write(12);
        script.Script.RunUntil(() => !HasRecord(2));
        script.Script.Run(15_000);

        script.Stop(2);
        Array.ForEach(script.Segments(2)[..^1], script.Node(2).LoseFile);
        script.Node(2).Start();
        script.UntilInSync(1, 2);
        script.Script.Request(b => b.TransferLeader(T, new NodeId(2), default));
        Assert.True(HasRecord(2));
        Assert.DoesNotContain(GaveUpVote, script.Node(2).Warnings);
        withdrawn.RequireNotServed(T, script.ReadAll(T));
    }

    [Fact]
    public void AnUnreadableSegmentIsReplaced()
    {
        using var script = Start(3, [1, 2, 3]);
        script.Node(2).Disk.PeekFile(script.Segments(2)[1])!.IsUnreadable = true;
        script.FindDamage(T, 2);
        AssertIsRepaired(script);
    }

    [Fact]
    [Guarantee("Damage is repaired from any replica")]
    public void ASegmentThatBecomesUnreadableAtAnyReadOfAReplayIsReplaced()
    {
        for (int goodReads = 0; ; goodReads++)
        {
            using var script = Start(3, [1, 2, 3], prepare: cluster => cluster.Settings = cluster.Settings with { MappingsMax = 0 });
            SimDisk disk = script.Node(2).Disk;
            string segment = script.Segments(2)[1];
            int reads = 0;
            disk.Fault = (call, path) =>
            {
                disk.PeekFile(segment)!.IsUnreadable |= call == "pread" && path == segment && ++reads > goodReads;
                return null;
            };
            script.FindDamage(T, 2);
            disk.Fault = null;
            if (reads == goodReads)
            {
                Assert.True(reads > 1, "a copied read verifies its batches first, and then reads them again");
                return;
            }

            AssertIsRepaired(script);
        }
    }

    [Fact]
    public void ADamagedBatchThatWasNeverCommittedIsTruncatedAndTheVoteIsKept()
    {
        using var script = Start(3, [1, 2, 3]);
        script.Script.Request(b => b.TransferLeader(T, new NodeId(1), default));
        script.UntilInSync(1, 2, 3);
        script.Node(2).Kill(LossMode.KeepAll);
        script.Node(3).Kill(LossMode.KeepAll);
        script.Script.SendOnce(1, new ProduceCommand(T, 1, RequiredAcks.Leader, 1_000, Epoch.None), Batch("record-99 "u8.ToArray()));
        script.Stop(1);
        script.Damage(1, record: 99);
        script.Restart([1, 2], _ => { });
        script.Script.Run(10_000);
        script.Node(3).Start();
        AssertIsRepaired(script);
        Assert.Contains(Truncated, script.Node(1).Warnings);
    }

    /// <summary>Only nodes 1 and 2 have the record. Node 2 finds it damaged after its checkpoint, while node 1 is away.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Guarantee("Damage is repaired from any replica")]
    public void AReplicaInDoubtElectsNobodyUntilTheIntactCopyReturns(bool restartsInDoubt)
    {
        using var script = Start(3, [1, 2, 3]);
        script.Node(3).Kill(LossMode.KeepAll);
        script.Script.Run(5_000);
        script.Write(T, "record-99 "u8.ToArray());
        script.Node(1).Kill(LossMode.LoseUnsynced);
        script.Node(2).Kill(LossMode.LoseUnsynced);
        script.Damage(2, record: 99);
        script.Restart([2, 3], _ => { });
        script.Script.Run(10_000);
        Assert.Contains(InDoubt, script.Node(2).Warnings);
        if (restartsInDoubt)
        {
            script.Stop(2);
            script.Node(2).Start();
            script.Script.Run(10_000);
        }

        Assert.False(script.Replica(3, T)!.HasLeader);
        script.Node(1).Start();
        script.AssertServes(0, 13);
        script.Script.RunUntil(() => script.Replica(2, T) is { HasFullVote: true });
    }

    [Theory]
    [Trait("Category", TestTraits.CrashPoints)]
    [InlineData(5, LossMode.LoseUnsynced)]
    [InlineData(10, LossMode.LoseUnsynced)]
    [InlineData(10, LossMode.Reordered)]
    [InlineData(10, LossMode.KeepAll)]
    public void ACrashAtAnyStepOfARepairKeepsTheOnlyIntactCopyOfAnotherRecord(int record, LossMode mode)
    {
        bool hasCrashed = true;
        for (int operation = 1; hasCrashed; operation += TestEffort.Stride(3))
        {
            using var script = Start(3, [1, 2]);
            script.Script.Run(15_000); // for a synced checkpoint
            script.Damage(1, record);
            script.Damage(2, record + 1);
            SimNode node = script.Node(1);
            node.Ended = () => script.Cluster.Scheduler.After(1, node.Start);
            node.KillInOperation(operation, mode);
            script.FindDamage(T, 1);
            script.Script.RunUntil(() => node.Lives > 1 || script.IsInSync(T, 1, 2));
            hasCrashed = node.Lives > 1;
            node.Machine.CrashAt = null;
            script.UntilInSync(1, 2);
            AssertIsRepaired(script, [1, 2]);
        }
    }

    private static void AssertIsRepaired(AccidentScript script, int[]? nodes = null)
    {
        nodes ??= [1, 2, 3];
        script.UntilInSync(nodes);
        script.FindDamage(T, nodes);
        script.UntilInSync(nodes);
        script.AssertServes(0, 12);
        Assert.All(nodes.Select(script.Node), node =>
        {
            Assert.DoesNotContain(GaveUpVote, node.Warnings);
            Assert.DoesNotContain(SimSegment.AllOf(node, script.Replica(node.Id.Value, T)!.Log.Directory), segment => segment.IsDamaged);
        });
    }
}
