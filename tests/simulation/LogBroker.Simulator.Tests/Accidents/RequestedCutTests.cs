using LogBroker.Storage;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.AccidentScript;

namespace LogBroker.Simulator.Tests;

/// <summary>What a single node does after <c>logbroker storage cut</c> (R71 in docs/internals/replication.md).</summary>
[Guarantee("Damage is repaired from any replica")]
public sealed class RequestedCutTests
{
    private const int NotCut = 3223;

    /// <summary>The plan of the command, on a stopped node.</summary>
    internal static void RequestCut(SimNode node, string topic)
    {
        string directory = SimFiles.DirectoryOf(SimFiles.SegmentsOf(node, topic)[0]);
        new CutRequest(CutRequest.FindEnd(LogVerifier.Verify(node.Disk, directory)).End).Store(node.Disk, directory);
    }

    [Theory]
    [InlineData(LossMode.KeepAll)]
    [InlineData(LossMode.LoseUnsynced)]
    public void R71_NoOffsetIsUsedAgainAfterACrashAtAnyStep(LossMode mode)
    {
        bool hasCrashed = true;
        for (int operation = 1; hasCrashed; operation += 3)
        {
            using var script = Start(1, [1]);
            script.Stop(1);
            SimNode node = script.Node(1);
            node.LoseFile(script.Segments(1)[^1]);
            script.Damage(1, record: 6);
            RequestCut(node, T.Topic);
            node.Ended = () => script.Cluster.Scheduler.After(1, node.Start);
            node.Start();
            node.KillInOperation(operation, mode);
            script.Script.RunUntil(() => script.Replica(1, T)?.View.Serves == true);
            hasCrashed = node.Lives > 2;
            node.Machine.CrashAt = null;

            script.Write(1);
            Assert.Equal([0, 1, 2, 3, 4, 5, 12 + CutRequest.SkippedOffsets], script.ReadAll(T).Select(record => record.Offset.Value));
            Assert.Single(SimFiles.ValuesOn([node], T.Topic, ["record-7 "u8.ToArray()]));
            Assert.DoesNotContain(node.Disk.AllFiles, file => file.EndsWith("cut.signal", StringComparison.Ordinal));
        }
    }

    [Fact]
    public void R71_ALogThatHasLessThanItsPlanIsNotCut()
    {
        using var script = Start(1, [1]);
        script.Stop(1);
        script.Node(1).LoseFile(script.Segments(1)[^1]);
        RequestCut(script.Node(1), T.Topic);
        script.Damage(1, record: 2);
        script.Node(1).Start();
        script.Script.RunUntil(() => script.Hosted(1, T) is not null);
        Assert.Equal(PartitionState.Quarantined, script.Hosted(1, T)!.State);
        Assert.Contains(NotCut, script.Node(1).Warnings);
        Assert.Equal(2, script.Segments(1).Length);
    }
}
