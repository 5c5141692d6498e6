using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.AccidentScript;

namespace LogBroker.Simulator.Tests;

/// <summary>Partitions that had lost their majority waited for a leader forever, while all nodes ran (R58, R59).</summary>
[Guarantee("Damage is repaired from any replica")]
public sealed class PartitionRecoveryTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void OneOfTwoReplicasHasANewDiskAndNothingIsLost(int wiped)
    {
        using var script = Start(3, [1, 2]);
        script.Restart([wiped], node => node.Wipe(disk: true, store: true));
        PartitionRecoveryPlan plan = script.Recover(T);
        Assert.Equal((3 - wiped, true), (plan.Source.Value, plan.IsComplete));
        script.Write(1);
        script.UntilInSync(1, 2);
        script.AssertServes(0, 13);
        Assert.Equal(NodeId.None, script.Recover(T).Source);
    }

    [Fact]
    public void PlanningARecoveryChangesNothingAndReadersDetectTheLostTail()
    {
        using var script = Start(3, [3]);
        script.Commit("group", T, 12);
        Epoch before = script.Replica(3, T)!.View.Epoch;
        script.Write(4);
        script.Script.Run(2_000);
        script.LoseSegment([3], 1);
        script.LoseSegment([3], ^1);
        string[] files = SimFiles.Of(script.Node(3), T.Topic);
        PartitionRecoveryPlan plan = script.Recover(T, validateOnly: true);
        Assert.Equal((4, false), (plan.End.Value, plan.IsComplete));
        script.Script.Run(5_000);
        Assert.Equal(files, SimFiles.Of(script.Node(3), T.Topic));
        Assert.DoesNotContain(ClusterFeature.Membership, script.Node(1).Broker!.Features.InUse);

        script.Recover(T);
        script.Write(10);
        script.AssertServes(0, 14);
        Assert.Equal(4, script.Committed("group", T));
        Assert.Equal(new Offset(4), script.Replica(3, T)!.Log.Epochs.EndOf(before, new Offset(14)));
        Assert.Single(SimFiles.ValuesOn([script.Node(3)], T.Topic, ["record-11 "u8.ToArray()]));
    }

    [Fact]
    public void ALostMajorityThatReturnsIsFencedAndKeepsItsRecordsAside()
    {
        using var script = Start(5, [3, 4, 5]);
        script.Node(3).Kill(LossMode.KeepAll);
        script.Write(2);
        script.Node(4).Kill(LossMode.KeepAll);
        script.Node(5).Kill(LossMode.KeepAll);
        script.Node(3).Start();
        Assert.Contains("--lost 5", Assert.Throws<InvalidOperationException>(() => script.Recover(T, lost: 4)).Message);

        script.Recover(T, lost: [4, 5]);
        script.Write(1);
        List<RecordId> records = script.ReadAll(T);
        script.Node(4).Start();
        script.Node(5).Start();
        script.UntilInSync(3, 4, 5);
        Assert.Equal(records, script.ReadAll(T));
        Assert.Single(SimFiles.ValuesOn([script.Node(4)], T.Topic, ["record-13 "u8.ToArray()]));
    }

    [Fact]
    public void ATransientReadErrorAfterPlanningTruncatesNoMoreThanPlanned()
    {
        using var script = Start(3, [3]);
        script.LoseSegment([3], ^1);
        Assert.Equal(8, script.Recover(T, validateOnly: true).End.Value);
        script.Node(3).Disk.Fault = Accidents.ReadErrorOf(script.Segments(3)[^1]);
        script.Recover(T);
        script.Script.Run(5_000);
        script.Restart([3], node => node.Disk.Fault = null);
        script.AssertServes(0, 8);
    }

    [Fact]
    public void ARecoveredLogSurvivesAStartWithoutItsStateAndWithAReadError()
    {
        using var script = Start(3, [3]);
        script.LoseSegment([3], ^1);
        script.Recover(T);
        script.Write(2);
        script.Restart([3], node =>
        {
            node.Wipe(disk: false, store: true);
            node.Disk.Fault = Accidents.ReadErrorOf(script.Segments(3)[^1]);
        });
        script.Script.Run(5_000);
        script.Node(3).Disk.Fault = null;
        script.AssertServes(0, 10);
    }

    [Fact]
    public void WithoutAnyReplicaThePartitionRestartsEmpty()
    {
        using var script = Start(3, [3]);
        script.Node(3).Kill(LossMode.KeepAll);
        Assert.Empty(script.Recover(T, lost: 3).Replicas);
        script.Write(1);
        script.Node(3).Start();
        script.Script.RunUntil(() => script.Node(3).Warnings.Contains(3211));
        script.UntilInSync(3);
        script.AssertServes(0, 1);
    }

    /// <summary>The node replays the metadata log, including the recovery that once chose its replica.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void AChosenNodeThatLaterLosesItsStateDoesNotApplyTheRecoveryAgain(bool losesDisk)
    {
        using var script = Start(3, [1, 2, 3]);
        script.LoseSegment([1, 2, 3], ^1);
        int chosen = script.Recover(T).Source.Value;
        script.UntilInSync(1, 2, 3);
        script.Write(2);
        script.Restart([chosen], node => node.Wipe(losesDisk, store: true));
        script.UntilInSync(1, 2, 3);
        script.AssertServes(0, 10);
    }

    [Theory]
    [Trait("Category", TestTraits.CrashPoints)]
    [InlineData(2)]
    [InlineData(3)]
    public void APowerCutAtAnyStepOfTheChosenOrTheFencedReplicaLosesNothingMore(int crashing)
    {
        bool hasCrashed = true;
        for (int operation = 1; hasCrashed; operation += TestEffort.Stride(5))
        {
            using var script = Start(3, [2, 3]);
            script.Damage(3, record: 8);
            script.Damage(3, record: 9);
            script.Damage(2, record: 9);
            script.FindDamage(T, 2, 3);
            Assert.Equal(2, script.Recover(T, validateOnly: true).Source.Value);
            SimNode node = script.Node(crashing);
            int lives = node.Lives;
            node.Ended = () => script.Cluster.Scheduler.After(1, node.Start);
            node.KillInOperation(operation, LossMode.LoseUnsynced);
            script.Recover(T);
            script.UntilInSync(2, 3);
            Assert.Equal([.. QueueScript.Range(0, 9), 10, 11], script.ReadAll(T).Select(record => record.Offset.Value));
            Assert.Contains(SimFiles.Of(script.Node(3), T.Topic), file => file.Contains("~orphaned-", StringComparison.Ordinal));
            hasCrashed = node.Lives > lives;
        }
    }

    [Fact]
    public void ARecoveryWaitsForARepairThatMakesItNeedless()
    {
        using var script = Start(3, [1, 2]);
        script.Damage(1, record: 2);
        script.Damage(2, record: 6);
        script.FindDamage(T, 1, 2);
        Assert.Equal(NodeId.None, script.Recover(T).Source);
        script.AssertServes(0, 12);
    }

    [Fact]
    public void TheChosenReplicaFindsItsDamageBeforeTheOthersSetTheirLogsAside()
    {
        using var script = Start(3, [1, 2, 3]);
        script.WithholdCopies(3);
        script.UntilInSync(1, 2, 3);
        script.Damage(3, record: 2);
        script.LoseSegment([1, 2], ^1);
        Assert.Equal(3, script.Recover(T, validateOnly: true).Source.Value);
        script.Recover(T);
        script.UntilInSync(1, 2, 3);
        script.AssertServes(0, 12);
    }

    [Fact]
    public void RecordsThatOnlyThePageCacheHasCount()
    {
        using var script = Start(
            5, [3, 4, 5], "durability=memory", cluster => cluster.Settings = cluster.Settings with { RetentionCheckMs = 3_600_000 });
        script.Node(4).Kill(LossMode.KeepAll);
        script.Write(T, "not synced"u8.ToArray());
        script.Node(5).Kill(LossMode.KeepAll);
        script.Node(4).Wipe(disk: false, store: true);
        script.Node(4).Start();
        Assert.True(script.Replica(3, T)!.Log.IsDirty);
        PartitionRecoveryPlan plan = script.Recover(T, lost: 5);
        Assert.Equal((3, 13), (plan.Source.Value, plan.End.Value));
        script.AssertServes(0, 13);
    }

    [Fact]
    public void AnOnlyReplicaContinuesByItselfAfterADamagedJournal()
    {
        var journal = new JournalSettings { FileBytes = 64 * 1024, BytesMax = 256 * 1024, SyncsBeforeStart = 0 };
        using var script = Start(3, [3], prepare: cluster => cluster.Settings = cluster.Settings with { Journal = journal });
        script.Restart([3], node =>
        {
            node.LoseFile("/data/journal/0000.journal");
            node.Disk.CorruptLength(script.Segments(3)[^1], 50_000);
        });
        script.AssertServes(0, 11);
    }
}
