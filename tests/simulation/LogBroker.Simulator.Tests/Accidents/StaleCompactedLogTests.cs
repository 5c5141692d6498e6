using System.Text;
using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.ArchiveScript;

namespace LogBroker.Simulator.Tests;

/// <summary>
/// Node 3 returns with a key whose tombstone has expired since: from a copy, or after its replica was moved away. It must not serve the
/// key (C7 and R39 in docs/internals/replication.md).
/// </summary>
[Guarantee("Only a rule or a command deletes records")]
public sealed class StaleCompactedLogTests
{
    private const int Discarded = 3048;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void C7_ADeletedKeyStaysDeleted(bool isSnapshot)
    {
        using ArchiveScript s = WithDeletedKey(out SimDiskCopy monday);
        var nodes = new AccidentScript(s.Script);
        nodes.Restart([3], node => node.Restore(monday, isSnapshot));
        AssertStaysDeleted(s);
    }

    [Fact]
    public void C7_ADeletedKeyStaysDeletedIfTheCopyLacksItsStateStore()
    {
        using ArchiveScript s = WithDeletedKey(out SimDiskCopy monday);
        new AccidentScript(s.Script).Restart([3], node =>
        {
            node.Restore(monday);
            node.Wipe(disk: false, store: true);
        });
        AssertStaysDeleted(s);
    }

    [Fact]
    public void C7_TheFilesStayWithoutALeaderAndACrashDoesNotForgetThatTheyAreStale()
    {
        using ArchiveScript s = WithDeletedKey(out SimDiskCopy monday);
        var nodes = new AccidentScript(s.Script);
        nodes.Node(1).Kill(LossMode.KeepAll);
        nodes.Node(3).Kill(LossMode.KeepAll);
        s.Script.Run(5_000);
        nodes.Node(3).Restore(monday);
        nodes.Node(3).Start();
        s.Until(() => nodes.Replica(3, T) is { HasVotingRights: false });
        s.Script.Run(10_000);
        Assert.True(HasKey(nodes, 3));

        nodes.Node(3).Kill(LossMode.LoseUnsynced);
        nodes.Node(3).Start();
        nodes.Node(1).Start();
        AssertStaysDeleted(s);
    }

    [Fact]
    public void C7_ALogThatHasMissedNoCompactionKeepsItsFiles()
    {
        using var s = new ArchiveScript(isChecked: false);
        var nodes = new AccidentScript(s.Script);
        s.Script.Create(T.Topic, 1, Pairs("cleanup.policy=compact"));
        s.Write(T, 2, i => $"monday {i}");
        nodes.UntilInSync(1, 2, 3);
        SimDiskCopy monday = nodes.Node(3).Copy();
        s.Write(T, 2, i => $"tuesday {i}");
        s.Script.Run(5_000);
        nodes.Restart([3], node => node.Restore(monday));
        s.Until(() => nodes.Node(3).Warnings.Contains(3033));
        nodes.UntilInSync(1, 2, 3);
        Assert.DoesNotContain(Discarded, nodes.Node(3).Warnings);
        Assert.False(StaleLogs.Contains(nodes.Node(3).Store, nodes.Replica(3, T)!.Id));
    }

    [Fact]
    [Trait(TestTraits.Category, TestTraits.CrashPoints)]
    public void R39_ADeletedKeyStaysDeletedWhenAMoveReturnsToANodeThatWasAway()
    {
        for (int operation = 1; MoveBackMeetsCrash(operation); operation += TestEffort.Stride(8))
        {
            Assert.InRange(operation, 1, 1_000);
        }
    }

    [Fact]
    public void R39_ARemovedReplicaThatCatchesUpServesNoTable()
    {
        using ArchiveScript s = WithKeyDeletedAfterAMove();
        var nodes = new AccidentScript(s.Script);
        s.Cluster.Network.Withholds = message =>
            message is PartitionMessage { Message: LogBroker.Raft.FetchResult } fetch && fetch.Partition.Topic == MetadataPartition.TopicId;
        nodes.Node(3).Start();
        s.Until(() => nodes.Replica(3, T)?.Log.Bounds.HighWatermark == s.Leader(T).End);
        Assert.True(HasKey(nodes, 3));
        Assert.Null(Get(s, "alice"));
    }

    /// <summary>Returns false if the move ended before node 3 reached that I/O operation.</summary>
    private static bool MoveBackMeetsCrash(int operation)
    {
        using ArchiveScript s = WithKeyDeletedAfterAMove();
        var nodes = new AccidentScript(s.Script);
        SimNode away = nodes.Node(3);
        Move(s, 1, 2, 3);
        away.Start();
        away.KillInOperation(operation, LossMode.KeepAll);
        s.Until(() => away.State == SimNodeState.Down || IsMoved(s));
        bool hasCrashed = away.State == SimNodeState.Down;
        away.Machine.CrashAt = null;
        if (hasCrashed)
        {
            away.Start();
        }

        s.Until(() => IsMoved(s));
        s.Until(() => Get(s, "bob") is { IsFound: true });
        Assert.False(HasKey(nodes, 3), $"crash at operation {operation}");
        Assert.False(Get(s, "alice")!.Value.IsFound);
        return hasCrashed;
    }

    private static ArchiveScript WithDeletedKey(out SimDiskCopy monday)
    {
        ArchiveScript s = WithKey();
        monday = s.Script.Node(3).Copy();
        DeleteKey(s, 1, 2, 3);
        return s;
    }

    /// <summary>Node 3 is down, and knows of neither the move nor the deletion.</summary>
    private static ArchiveScript WithKeyDeletedAfterAMove()
    {
        ArchiveScript s = WithKey();
        s.Script.Node(3).Kill(LossMode.KeepAll);
        Move(s, 1, 2);
        s.Until(() => IsMoved(s));
        DeleteKey(s, 1, 2);
        return s;
    }

    private static void Move(ArchiveScript s, params int[] nodes) => s.Script.Request<MovePlan>(
        async broker => await broker.Moves.Reassign([new WantedNodes(T, [.. nodes.Select(node => new NodeId(node))])], false, default));

    private static bool IsMoved(ArchiveScript s) => s.Cluster.Newest!.Topics.Find(T.Topic)!.TargetOf(0) is null;

    private static ArchiveScript WithKey()
    {
        var s = new ArchiveScript(isChecked: false);
        var nodes = new AccidentScript(s.Script);
        s.Script.Create(T.Topic, 1, Pairs(Compacted));
        s.Write(T, 1, _ => "alice");
        nodes.UntilInSync(1, 2, 3);
        s.Until(() => Get(s, "alice") is { IsFound: true });
        s.Script.Run(2_000);
        return s;
    }

    private static void DeleteKey(ArchiveScript s, params int[] replicas)
    {
        var nodes = new AccidentScript(s.Script);
        Assert.Null(s.TryWrite(T, "alice", null).Error);
        s.Until(() =>
        {
            s.Write(T, 1, _ => "bob");
            s.Script.Run(1_000);
            return !replicas.Any(node => HasKey(nodes, node));
        });
    }

    private static void AssertStaysDeleted(ArchiveScript s)
    {
        var nodes = new AccidentScript(s.Script);
        s.Until(() => nodes.IsInSync(T, 1, 2, 3));
        Assert.False(HasKey(nodes, 3));
        Assert.Contains(Discarded, nodes.Node(3).Warnings);
        s.Until(() => Get(s, "bob") is { IsFound: true });
        Assert.False(Get(s, "alice")!.Value.IsFound);
    }

    private static bool HasKey(AccidentScript nodes, int node) =>
        nodes.Segments(node).Any(path => nodes.Node(node).Disk.PeekFile(path)!.ToArray().AsSpan().IndexOf("alice"u8) >= 0);

    /// <summary>Reads the table of node 3; null while that cannot serve.</summary>
    private static TableRecord? Get(ArchiveScript s, string key)
    {
        var get = new TableGet(T, [Encoding.UTF8.GetBytes(key)]) { AllowsFollower = true };
        return s.Script.RequestOnce(3, b => b.GetTable(get, default)) is { IsOk: true } result ? result.Value.Entries[0] : null;
    }
}
