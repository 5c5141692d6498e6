using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.AccidentScript;

namespace LogBroker.Simulator.Tests;

/// <summary>
/// Regression tests: all nodes mistook a missing first segment for a trim, and a damaged log was deleted before another replica was known
/// to have its records.
/// </summary>
[Guarantee("Only a rule or a command deletes records")]
public sealed class LostSegmentTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void AFirstSegmentThatOneNodeLosesIsFetchedAgain(int node)
    {
        using var script = Start(3, [1, 2, 3]);
        script.LoseSegment([node], 0);
        script.UntilInSync(1, 2, 3);
        script.AssertServes(0, 12);
        Assert.DoesNotContain(script.Node(node).Disk.AllFiles, file => Path.GetExtension(file) == ".cut");
    }

    [Fact]
    public void ADamagedLogStaysUntilAReplicaSuppliesACopy()
    {
        using var script = Start(3, [1, 2, 3]);
        script.WithholdCopies(1);
        script.Node(2).Kill(LossMode.KeepAll);
        string[] rest = script.Segments(3)[1..];
        script.LoseSegment([3], 0);
        script.Script.Run(15_000);
        Assert.Equal(rest, script.Segments(3));
        Assert.Null(script.Replica(3, T));

        script.Node(2).Start();
        script.UntilInSync(1, 2, 3);
        script.AssertServes(0, 12);
    }

    [Fact]
    public void AFirstSegmentMissingOnAllReplicasIsReportedAndKeptWhenItIsPutBack()
    {
        using var script = Start(3, [1, 2, 3]);
        string first = script.Segments(1)[0];
        script.Restart([1, 2, 3], node => node.Disk.Rename(first, first + ".away"));
        script.AssertServes(4, 8);
        Assert.Contains(script.Cluster.Nodes, node => node.Warnings.Contains(3212));

        script.UntilInSync(1, 2, 3);
        script.Restart([1], node => node.Disk.Rename(first + ".away", first));
        script.UntilInSync(1, 2, 3);
        Assert.Single(SimFiles.ValuesOn([script.Node(1)], T.Topic, ["record-0 "u8.ToArray()]));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void AnOnlyReplicaServesAFirstSegmentThatIsPutBack(int nodes)
    {
        using var script = Start(nodes, [1]);
        string first = script.Segments(1)[0];
        script.Restart([1], node => node.Disk.Rename(first, first + ".away"));
        script.AssertServes(4, 8);
        Assert.Contains(2009, script.Node(1).Warnings);
        script.Script.Run(3_000);
        script.Restart([1], node => node.Disk.Rename(first + ".away", first));
        script.AssertServes(0, 12);
    }

    /// <summary>Earlier versions wrote no <c>log-start</c> at a segment boundary.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void AMissingLogStartFileIsWrittenWithoutRefetchingTheLog(bool losesState)
    {
        using var script = Start(3, [1, 2, 3]);
        script.Script.Request(b => b.DeleteRecords(T, new Offset(4), false, default));
        script.UntilInSync(1, 2, 3);
        string file = Assert.Single(SimFiles.Of(script.Node(3), T.Topic), file => Path.GetFileName(file) == "log-start");
        script.Restart([3], node =>
        {
            node.LoseFile(file);
            node.Wipe(disk: false, losesState);
        });
        script.UntilInSync(1, 2, 3);
        script.Script.RunUntil(() => script.Node(3).Disk.FileExists(file));
        Assert.DoesNotContain(3023, script.Node(3).Warnings);
    }

    [Fact]
    public void ATransientReadErrorLosesNeitherAFileNorTheVote()
    {
        using var script = Start(3, [1, 2]);
        script.Restart([2], node => node.Disk.Fault = Accidents.ReadErrorOf(script.Segments(2)[^1]));
        script.Script.Run(20_000);
        script.Node(2).Disk.Fault = null;
        script.UntilInSync(1, 2);
        script.AssertServes(0, 12);
    }

    [Fact]
    public void TheMetadataLogAdoptsNoStartWithoutASnapshot()
    {
        using var script = Start(3, [1, 2, 3]);
        PartitionReplica log = script.Node(2).Broker!.Cluster.Metadata.Replica;
        script.Node(2).Enter(() => log.Post(() => log.LogStart.OnLeaderLogStart(new Offset(3))));
        script.Script.Run(2_000);
        Assert.All(script.Cluster.Nodes, node => Assert.Equal(Offset.Zero, node.Broker!.Cluster.Metadata.Replica.Log.Bounds.LogStart));
    }

    [Fact]
    public void ARepairAndATopicsDeletionLeaveAnOperatorsFiles()
    {
        using var script = Start(3, [1, 2, 3]);
        string first = script.Segments(3)[0];
        script.Restart([3], node =>
        {
            node.Disk.Rename(first, first + ".bak");
            node.Disk.Open(SimFiles.DirectoryOf(first) + "/notes.tmp", DiskAccess.CreateNew).Dispose();
        });
        script.UntilInSync(1, 2, 3);
        script.Script.Request(b => b.DeleteTopic(T.Topic, null, false, default));
        script.Script.RunUntil(() => script.Segments(3).Length == 0);
        Assert.Equal([".bak", ".tmp"], SimFiles.Of(script.Node(3), T.Topic).Select(Path.GetExtension));
    }
}
