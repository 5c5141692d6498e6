using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.AccidentScript;

namespace LogBroker.Simulator.Tests;

/// <summary>In a cluster, a batch without an intact copy cost all later records (R70 in docs/internals/replication.md).</summary>
[Guarantee("Damage is repaired from any replica")]
public sealed class EmptiedBatchesTests
{
    [Theory]
    [InlineData(new[] { 2 })]
    [InlineData(new[] { 1, 2, 3 })]
    public void R70_OnlyTheBatchThatNoReplicaHasIsLost(int[] nodes)
    {
        using var script = Start(3, nodes);
        DamageAll(script, nodes);
        byte[][] before = [.. nodes.Select(node => script.Node(node).Disk.ReadAll(script.Segments(node)[1]))];
        PartitionRecoveryPlan plan = script.Recover(T, validateOnly: true);
        Assert.Equal([new OffsetGap(5, 6)], plan.Emptied);
        Assert.Equal((12, true, false), (plan.End.Value, plan.KeepsEnd, plan.IsComplete));
        Assert.Equal(before, nodes.Select(node => script.Node(node).Disk.ReadAll(script.Segments(node)[1])));

        Assert.Equal(plan.Emptied, script.Recover(T).Emptied);
        script.Write(1);
        script.UntilInSync(nodes);
        Assert.Equal([0, 1, 2, 3, 4, 6, 7, 8, 9, 10, 11, 12], Served(script));
    }

    [Theory]
    [InlineData(LossMode.KeepAll)]
    [InlineData(LossMode.LoseUnsynced)]
    public void R70_ACrashOfTheChosenNodeAtAnyStepLosesNoMore(LossMode mode)
    {
        bool hasCrashed = true;
        for (int operation = 1; hasCrashed; operation += 7)
        {
            using var script = Start(3, [1, 2, 3]);
            DamageAll(script, [1, 2, 3]);
            SimNode node = script.Node(script.Recover(T, validateOnly: true).Source.Value);
            node.Ended = () => script.Cluster.Scheduler.After(1, node.Start);
            node.KillInOperation(operation, mode);
            _ = script.Recover(T);
            script.Script.RunUntil(() => node.Lives > 1 || script.Replica(node.Id.Value, T)?.View.Serves == true);
            hasCrashed = node.Lives > 1;
            node.Machine.CrashAt = null;
            script.Script.Run(5_000);
            script.FindDamage(T, 1, 2, 3);
            script.Script.Run(5_000);
            _ = script.Recover(T);
            script.UntilInSync(1, 2, 3);
            Assert.Equal([0, 1, 2, 3, 4, 6, 7, 8, 9, 10, 11], Served(script));
        }
    }

    /// <summary>Readers quarantine one leader after the other, and the last replica cannot lead.</summary>
    [Fact]
    public void R70_ThePlanShowsTheDamageOfAReplicaThatNobodyHasRead()
    {
        using var script = Start(3, [1, 2, 3]);
        Array.ForEach([1, 2, 3], node => script.Damage(node, record: 5));
        script.FindDamage(T, 1, 2);
        script.Script.Run(5_000);
        Assert.Equal([new OffsetGap(5, 6)], script.Recover(T, validateOnly: true).Emptied);
    }

    [Fact]
    [Guarantee("Damage is repaired from any replica")]
    public void R70_ADirectoryThatCannotBeListedEndsNoNode()
    {
        using var script = Start(3, [2]);
        DamageAll(script, [2]);
        string directory = SimFiles.DirectoryOf(script.Segments(2)[0]);
        script.Node(2).Disk.Fault = (call, path) =>
            call == "readdir" && path == directory ? new DiskReadException(call, path, 24, "too many open files") : null;
        Assert.Throws<InvalidOperationException>(() => script.Recover(T));
        script.Node(2).Disk.Fault = null;
        Assert.Equal([new OffsetGap(5, 6)], script.Recover(T).Emptied);
        Assert.Equal(1, script.Node(2).Lives);
    }

    [Fact]
    public void R70_AMissingSegmentTakesAllButTheBatchThatIsDamagedElsewhere()
    {
        using var script = Start(3, [1, 2]);
        script.Damage(2, record: 5);
        script.LoseSegment([1], 1);
        script.FindDamage(T, 2);
        script.Script.Run(5_000);
        Assert.Equal([new OffsetGap(5, 6)], script.Recover(T).Emptied);
        script.UntilInSync(1, 2);
        Assert.Equal([0, 1, 2, 3, 4, 6, 7, 8, 9, 10, 11], Served(script));
    }

    /// <summary>Its log is no prefix of the emptied one, although offsets and epochs agree.</summary>
    [Fact]
    public void R70_AReplicaThatWasNamedAsLostCopiesTheEmptiedLog()
    {
        using var script = Start(5, [1, 2, 3]);
        script.Stop(3);
        script.Damage(1, record: 5);
        script.Damage(2, record: 5);
        script.FindDamage(T, 1, 2);
        script.Script.Run(5_000);
        Assert.Equal([new OffsetGap(5, 6)], script.Recover(T, validateOnly: false, lost: 3).Emptied);
        script.Node(3).Start();
        script.UntilInSync(1, 2, 3);
        Assert.DoesNotContain(script.Segments(3), path => script.Node(3).Disk.ReadAll(path).AsSpan().IndexOf("record-5 "u8) >= 0);
        Assert.Single(SimFiles.ValuesOn([script.Node(3)], T.Topic, ["record-5 "u8.ToArray()]));
    }

    [Fact]
    public void R70_NothingIsEmptiedAtOrAfterTheStoredHighWatermark()
    {
        using var script = Start(3, [1, 2, 3]);
        foreach (int node in (int[])[1, 2, 3])
        {
            script.Damage(node, record: 1);
            script.Damage(node, record: 6);
        }

        script.FindDamage(T, 1, 2, 3);
        script.Script.Run(5_000);
        foreach (int node in (int[])[1, 2, 3])
        {
            var batch = new StateBatch();
            HardStateStore.PutHighWatermark(batch, new PartitionId(script.Cluster.Newest!.Topics.Find(T.Topic)!.Id, 0), new Offset(6));
            script.Node(node).Store.Write(batch, sync: true);
        }

        PartitionRecoveryPlan plan = script.Recover(T);
        Assert.Equal([new OffsetGap(1, 2)], plan.Emptied);
        Assert.Equal((6, false), (plan.End.Value, plan.KeepsEnd));
        Assert.Equal([0, 2, 3, 4, 5], Served(script));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(3, false)]
    [InlineData(1, true)]
    public void R70_NothingThatTheArchiveHasIsLost(int nodes, bool isLastBatch)
    {
        using var script = new ArchiveScript(nodes, isChecked: false);
        script.Script.Create("t", 1, ArchiveScript.Pairs("remote.storage.enable=true retention.ms=-1"));
        script.Write(T, 30);
        script.UntilUploaded();
        script.Script.Run(3_000);
        using var accident = new AccidentScript(script.Script);
        int[] all = [.. Enumerable.Range(1, nodes)];
        byte[] value = System.Text.Encoding.UTF8.GetBytes($"{(isLastBatch ? 29 : 17),1_000}");
        foreach (SimFile file in all.SelectMany(node => accident.Segments(node).Select(path => accident.Node(node).Disk.PeekFile(path)!)))
        {
            if (file.ToArray().AsSpan().IndexOf(value) is >= 0 and var at)
            {
                file.Flip(at + 500, 1);
            }
        }

        accident.FindDamage(T, all);
        script.Script.Run(5_000);
        Assert.All(all, node => Assert.Equal(PartitionState.Quarantined, accident.Hosted(node, T)!.State));
        Assert.True(accident.Recover(T, validateOnly: true) is { IsComplete: true, Emptied: [] });
        _ = accident.Recover(T);
        Assert.Equal(ArchiveScript.Range(0, 30), script.Offsets(T));
    }

    /// <summary>Each replica has the common damage. With several, each has more, in the same segment and in a later one.</summary>
    private static void DamageAll(AccidentScript script, int[] nodes)
    {
        foreach (int node in nodes)
        {
            script.Damage(node, record: 5);
            foreach (int record in nodes.Length > 1 ? [node == 1 ? 4 : 4 + node, 7 + node] : (int[])[])
            {
                script.Damage(node, record);
            }
        }

        script.FindDamage(T, nodes);
        script.Script.Run(5_000);
    }

    private static IEnumerable<long> Served(AccidentScript script) => script.ReadAll(T).Select(record => record.Offset.Value);
}
