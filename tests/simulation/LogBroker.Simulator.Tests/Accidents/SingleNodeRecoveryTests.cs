using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.AccidentScript;

namespace LogBroker.Simulator.Tests;

/// <summary>One flipped bit made every later record of a single node unreadable (R70 in docs/internals/replication.md).</summary>
[Guarantee("Damage is repaired from any replica")]
public sealed class SingleNodeRecoveryTests
{
    [Theory]
    [InlineData(new[] { 0 }, true)]
    [InlineData(new[] { 5 }, false)]
    [InlineData(new[] { 3, 4, 6 }, true)]
    [InlineData(new[] { 11 }, true)]
    public void R70_OnlyTheDamagedBatchesAreLostAndNoOffsetIsUsedAgain(int[] damaged, bool isQuarantined)
    {
        using var script = Start(1, [1]);
        Array.ForEach(damaged, record => script.Damage(1, record));
        script.FindDamage(T, isQuarantined ? [1] : []);
        byte[][] before = [.. script.Segments(1).Select(script.Node(1).Disk.ReadAll)];
        PartitionRecoveryPlan plan = script.Recover(T, validateOnly: true);
        Assert.Equal(damaged, plan.Emptied.SelectMany(lost => Enumerable.Range((int)lost.From, (int)(lost.Until - lost.From))));
        Assert.Equal(before[..^1], script.Segments(1)[..^1].Select(script.Node(1).Disk.ReadAll));
        Assert.Equal(isQuarantined, script.Hosted(1, T)!.State == PartitionState.Quarantined);

        Assert.Equal(plan.Emptied, script.Recover(T).Emptied);
        script.Write(1);
        AssertServesAllBut(script, 13, damaged);
        Assert.Contains(script.Node(1).Disk.AllFiles, file => file.EndsWith(".cut", StringComparison.Ordinal));

        script.Restart([1], node => node.Wipe(disk: false, store: true));
        AssertServesAllBut(script, 13, damaged);
        Assert.Equal(NodeId.None, script.Recover(T).Source);
    }

    /// <summary>Small batches lie between two entries of the index, or after its last.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void R70_NoFlippedByteOfAHeaderCostsAnotherBatch(int largeAfterThem)
    {
        byte[] value = "record-small "u8.ToArray();
        for (int at = 0; at < BatchHeader.Bytes; at += at < 28 ? 1 : 16)
        {
            using var script = Start(1, [1]);
            Array.ForEach([[1], value, [2], [3]], (byte[] each) => script.Write(T, each));
            script.Write(largeAfterThem);
            SimFile file = script.Node(1).Disk.PeekFile(script.Segments(1).Single(path => HasValue(script, path, value)))!;
            file.Flip(file.ToArray().AsSpan().IndexOf(value) - Batch(value).AsSpan().IndexOf(value) + at, 4);
            script.FindDamage(T, 1);
            Assert.Equal([new OffsetGap(13, 14)], script.Recover(T).Emptied);
            AssertServesAllBut(script, 16 + largeAfterThem, [13]);
        }
    }

    [Fact]
    public void R70_AMissingSegmentCostsOnlyItsRecordsButALostEndIsRefused()
    {
        using var script = Start(1, [1]);
        script.Stop(1);
        script.Node(1).LoseFile(script.Segments(1)[1]);
        script.Node(1).Start();
        Assert.Equal([new OffsetGap(4, 8)], script.Recover(T).Emptied);
        AssertServesAllBut(script, 12, [4, 5, 6, 7]);

        script.Stop(1);
        script.Node(1).LoseFile(script.Segments(1)[^1]);
        script.Node(1).Start();
        script.Script.RunUntil(() => script.Hosted(1, T) is not null);
        Result<PartitionRecoveryPlan>? refused = script.Script.RequestOnce<PartitionRecoveryPlan>(
            1, async broker => await broker.RecoverPartition(new(T, [], ValidateOnly: false), default));
        Assert.Contains("has lost its end", refused?.Error?.Message, StringComparison.Ordinal);
    }

    /// <summary>The producer's next commit would cover the record, in an earlier segment, whose abort marker is lost.</summary>
    [Theory]
    [InlineData(LossMode.KeepAll, false)]
    [InlineData(LossMode.LoseUnsynced, false)]
    [InlineData(LossMode.LoseUnsynced, true)]
    public void R70_NoAbortedRecordAppearsAfterACrashAtAnyStep(LossMode mode, bool isOutcomeStored)
    {
        bool hasCrashed = true;
        for (int operation = 1; hasCrashed; operation += 2)
        {
            using var script = Start(1, [1]);
            var withdrawn = new WithdrawnRecords();
            var aborted = new ForgottenAbort(script.Script.Clients, T, withdrawn);
            Offset first = script.Await(aborted.Write());
            script.Write(5);
            script.Await(aborted.Abort());
            script.Script.RunUntil(() => script.Replica(1, T)!.Log.Bounds.HighWatermark == first + 7);
            script.Write(1);
            script.Await(aborted.BeginNext());
            script.Await(aborted.CommitNext());
            script.Stop(1); // this syncs the checkpoint; a start truncates at damage after it (R67)
            script.Node(1).Start();
            _ = script.ReadAll(T);
            (SimFile file, int valueAt) = script.Find(1, record: 17);
            file.Flip(valueAt - Batch(new byte[15_000]).Length + 15_000, 1); // the last byte of the marker before it
            byte[] index = StateKey.Of(script.Replica(1, T)!.Id, StateKind.OpenTransactions);
            script.FindDamage(T, 1);
            _ = script.Recover(T, validateOnly: true); // this closes the replica
            script.Node(1).Store.Write(isOutcomeStored ? new StateBatch() : new StateBatch().Delete(index), sync: true);
            PartitionRecoveryPlan plan = script.Recover(T, validateOnly: true);
            Assert.Equal([new OffsetGap(first.Value + 6, first.Value + 7)], plan.Emptied);
            Assert.Equal(isOutcomeStored ? [] : [first], plan.EmptiedTransactions.Select(lost => lost.First));

            SimNode node = script.Node(1);
            node.Ended = () => script.Cluster.Scheduler.After(1, node.Start);
            node.KillInOperation(operation, mode);
            _ = script.Recover(T);
            hasCrashed = node.Lives > 2;
            node.Machine.CrashAt = null;
            List<RecordId> served = script.ReadAll(T);
            withdrawn.RequireNotServed(T, served);
            Assert.Equal(18, served.Count);
        }
    }

    [Fact]
    public void R70_ACommittedTransactionKeepsItsRecordsWhenItsMarkerIsLost()
    {
        using var script = Start(1, [1]);
        script.Write(1);
        var committed = new ForgottenAbort(script.Script.Clients, T, new WithdrawnRecords());
        Offset first = script.Await(committed.Write());
        Assert.Null(script.Await(committed.CommitNext()));
        script.Script.RunUntil(() => script.Replica(1, T)!.Log.Bounds.HighWatermark == first + 2);
        script.Write(1);
        script.Stop(1);
        script.Node(1).Start();
        (SimFile file, int valueAt) = script.Find(1, record: 13);
        file.Flip(valueAt - Batch(new byte[15_000]).Length + 15_000, 1);
        Assert.Equal([new OffsetGap(14, 15)], script.Recover(T).Emptied);
        AssertServesAllBut(script, 16, [14]);
    }

    [Fact]
    public void R70_ATransactionThatLosesItsFirstBatchCannotCommitTheRest()
    {
        using var script = Start(1, [1]);
        var open = new ForgottenAbort(script.Script.Clients, T, new WithdrawnRecords());
        Offset first = script.Await(open.Write());
        script.Write(1);
        using var builder = new BatchBuilder(Limits.BatchBytesMax);
        Assert.True(builder.TryAppend(1_000, "key"u8, "the rest"u8));
        ProducerIdentity producer = open.Producer.Identity;
        Assert.Null(script.Await(open.Producer.WriteAt(T, builder.Finish(producer.Id, producer.Epoch, 1).ToArray())).Error);
        script.Damage(1, record: 12);
        script.FindDamage(T, 1);
        byte[] index = StateKey.Of(script.Replica(1, T)!.Id, StateKind.OpenTransactions);
        _ = script.Recover(T, validateOnly: true); // this closes the replica
        script.Node(1).Store.Write(new StateBatch().Delete(index), sync: true);

        PartitionRecoveryPlan plan = script.Recover(T);
        Assert.Equal((first, first + 2), (Assert.Single(plan.EmptiedTransactions).First, Assert.Single(plan.AbortedTransactions).First));
        _ = script.Await(open.CommitNext());
        script.AssertServes(0, 12);
    }

    [Fact]
    public void R70_ARecoveryThatRanOutOfDescriptorsAtAnyStepCanBeRepeated()
    {
        bool hasFailed = true;
        for (int failing = 1; hasFailed; failing++)
        {
            using var script = Start(1, [1]);
            script.Damage(1, record: 5);
            script.FindDamage(T, 1);
            _ = script.Recover(T, validateOnly: true);
            string directory = SimFiles.DirectoryOf(script.Segments(1)[0]);
            int syncs = 0;
            script.Node(1).Disk.Fault = (call, path) => call == "fsync" && path == directory && ++syncs == failing
                ? new DiskBusyException("open", path, 24, "too many open files")
                : null;
            _ = script.Recover(T);
            hasFailed = syncs >= failing;
            script.Node(1).Disk.Fault = null;
            AssertServesAllBut(script, 12, [5]);
        }
    }

    private static bool HasValue(AccidentScript script, string path, byte[] value) =>
        script.Node(1).Disk.ReadAll(path).AsSpan().IndexOf(value) >= 0;

    private static void AssertServesAllBut(AccidentScript script, int end, int[] lost) =>
        Assert.Equal(Enumerable.Range(0, end).Except(lost), script.ReadAll(T).Select(record => (int)record.Offset.Value));
}
