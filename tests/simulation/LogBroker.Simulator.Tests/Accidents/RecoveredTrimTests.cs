using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.AccidentScript;

namespace LogBroker.Simulator.Tests;

/// <summary>A recovery continued from a replica that had missed a trim, and served the deleted records again (R63).</summary>
[Guarantee("Damage is repaired from any replica")]
public sealed class RecoveredTrimTests
{
    [Fact]
    public void ARecoveredPartitionKeepsTheTrimThatItsReplicaMissed()
    {
        using AccidentScript script = StartWithTrimThatNode3Missed();
        script.LoseSegment([1, 2], ^1);
        script.Node(3).Start();
        PartitionRecoveryPlan plan = script.Recover(T);
        Assert.Equal((3, 6, 12), (plan.Source.Value, plan.Start.Value, plan.End.Value));
        Assert.Equal([6, 6, 0], plan.Replicas.Select(replica => replica.DeletedBefore.Value));
        script.AssertServes(6, 6);
        script.UntilInSync(1, 2, 3);
        script.AssertServes(6, 6);
    }

    /// <summary>The others have set their logs aside, with their starts, when the chosen replica turns out to be damaged.</summary>
    [Fact]
    public void ASecondRecoveryKeepsTheTrimOfAPlanThatNoLogHasApplied()
    {
        using AccidentScript script = StartWithTrimThatNode3Missed();
        script.LoseSegment([1, 2], ^1);
        script.Node(3).Start();
        script.Script.RunUntil(() => script.Replica(3, T) is not null);
        byte[] plan = StateKey.Of(script.Replica(3, T)!.Id, StateKind.ChosenLog);
        script.Node(3).Disk.WasRead = (path, _) =>
        {
            if (path == script.Segments(3)[^1] && script.Node(3).Store.Peek(plan) is not null)
            {
                script.Node(3).Disk.WasRead = null;
                script.Cluster.Scheduler.After(0, () => script.Damage(3, record: 10));
            }
        };
        Assert.Equal(12, script.Recover(T).End.Value);
        script.Script.Run(5_000);
        PartitionRecoveryPlan second = script.Recover(T);
        Assert.Equal((3, 6, 10), (second.Source.Value, second.Start.Value, second.End.Value));
        script.AssertServes(6, 4);
    }

    [Fact]
    public void SurvivorsOfALostMajorityKeepTheTrimThatTheLongerLogMissed()
    {
        using AccidentScript script = StartWithTrimThatNode3Missed();
        script.Node(2).Kill(LossMode.KeepAll);
        script.Node(2).LoseFile(script.Segments(2)[^1]);
        script.RecoverOffline(2, 3);
        script.AssertServes(6, 6);
    }

    [Fact]
    public void ATrimPastEveryIntactRecordLeavesThePartitionEmptyAtTheTrimOffset()
    {
        using AccidentScript script = Start(3, [1, 2, 3]);
        script.Node(3).Kill(LossMode.KeepAll);
        script.Write(12);
        script.Trim(21);
        script.Script.Run(2_000);
        script.LoseSegment([1, 2], ^1);
        script.Node(3).Start();
        AssertContinuesEmptyAt(script, 21);
    }

    /// <summary>A log with an uncommitted epoch marker counts as more advanced than any log start in the previous epoch.</summary>
    [Fact]
    public void ATrimPastTheEndOfTheChosenLogLeavesThePartitionEmptyAtTheTrimOffset()
    {
        using AccidentScript script = Start(3, [1, 2, 3]);
        PartitionId id = script.Replica(1, T)!.Id;
        byte firstEpoch = (byte)script.Replica(1, T)!.Log.Epochs.At(Offset.Zero).Value;
        script.Restart([1, 2, 3], _ => { });
        script.UntilInSync(1, 2, 3);
        script.Script.Run(2_000);
        byte[] start = [0, 0, 0, firstEpoch, 0, 0, 0, 0, 0, 0, 0, 20];
        script.Restart([1, 2], node =>
        {
            Array.ForEach(script.Segments(node.Id.Value), node.LoseFile);
            node.Store.Write(new StateBatch().Put(StateKey.Of(id, StateKind.LogStart), start), sync: true);
        });
        Assert.Equal(3, script.Recover(T, validateOnly: true).Source.Value);
        AssertContinuesEmptyAt(script, 20);
    }

    [Fact]
    public void MissingSegmentsOfOtherReplicasDeleteNothing()
    {
        using AccidentScript script = Start(3, [1, 2, 3]);
        script.WithholdCopies(3);
        script.LoseSegment([1, 2], 0);
        PartitionRecoveryPlan plan = script.Recover(T);
        Assert.Equal([4, 4, 0], plan.Replicas.Select(replica => replica.Start.Value));
        Assert.Equal(0, plan.Start.Value);
        script.UntilInSync(1, 2, 3);
        script.AssertServes(0, 12);
    }

    [Fact]
    public void ARecoveryPlanDistinguishesATrimFromALogStartCausedByMissingSegments()
    {
        using AccidentScript script = Start(3, [1, 2]);
        script.Trim(2);
        script.UntilInSync(1, 2);
        script.LoseSegment([1, 2], 0);
        script.AssertServes(4, 8);
        script.UntilInSync(1, 2);
        script.Script.Run(2_000);
        script.LoseSegment([1, 2], ^1);
        PartitionRecoveryPlan plan = script.Recover(T, validateOnly: true);
        Assert.All(plan.Replicas, replica => Assert.Equal((4, 2), (replica.Start.Value, replica.DeletedBefore.Value)));
    }

    [Fact]
    public void ATrimOfAReplicaThatAnEarlierRecoveryGaveUpDeletesNoNewRecord()
    {
        using AccidentScript script = Start(5, [3, 4, 5]);
        script.Node(3).Kill(LossMode.KeepAll);
        script.Write(8);
        script.Trim(18);
        script.Node(4).Kill(LossMode.KeepAll);
        script.Node(5).Kill(LossMode.KeepAll);
        script.Node(3).Start();
        script.Recover(T, lost: [4, 5]);
        script.Write(2);
        script.RecoverOffline(3, 4);
        script.AssertServes(0, 14);
    }

    private static AccidentScript StartWithTrimThatNode3Missed()
    {
        AccidentScript script = Start(3, [1, 2, 3]);
        script.Node(3).Kill(LossMode.KeepAll);
        script.WithholdCopies(3);
        script.Trim(6);
        script.Script.Run(2_000);
        return script;
    }

    private static void AssertContinuesEmptyAt(AccidentScript script, int start)
    {
        PartitionRecoveryPlan plan = script.Recover(T);
        Assert.Equal((start, start), (plan.Start.Value, plan.End.Value));
        script.Write(1);
        script.UntilInSync(1, 2, 3);
        script.AssertServes(start, 1);
    }
}
