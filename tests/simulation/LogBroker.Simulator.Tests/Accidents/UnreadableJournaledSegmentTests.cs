using LogBroker.Storage;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.AccidentScript;

namespace LogBroker.Simulator.Tests;

/// <summary>A read error in a segment with records in the journal failed the node's start (J6 in docs/internals/storage.md).</summary>
[Guarantee("Acknowledged means durable")]
public sealed class UnreadableJournaledSegmentTests
{
    private const int JournalDamaged = 2008;

    [Fact]
    public void J6_ItQuarantinesThePartitionAndLosesNothingIfTheErrorPasses()
    {
        using AccidentScript script = StartAndCutPower(1, [1], out string segment);
        script.Node(1).Disk.PeekFile(segment)!.IsUnreadable = true;
        script.Node(1).Start();
        script.Script.RunUntil(() => script.Hosted(1, T)?.State == PartitionState.Quarantined);

        script.Restart([1], node => node.Disk.PeekFile(segment)!.IsUnreadable = false);
        script.AssertServes(0, 15);
    }

    /// <summary>A write to a part of an unreadable block fails too.</summary>
    [Fact]
    public void J6_ABlockThatTakesNoWriteIsRepairedFromTheOtherReplicas()
    {
        using AccidentScript script = StartAndCutPower(3, [1, 2, 3], out string segment);
        SimDisk disk = script.Node(1).Disk;
        SimFile file = disk.PeekFile(segment)!;
        file.IsUnreadable = true;
        disk.Fault = (call, path) =>
            call == "pwrite" && disk.PeekFile(path) == file ? new DiskFailedException(call, path, 5, "input/output error") : null;
        script.Node(1).Start();
        script.UntilInSync(1, 2, 3);
        Assert.Contains(JournalDamaged, script.Node(1).Warnings);
        script.Script.Request(b => b.TransferLeader(T, script.Node(1).Id, default));
        script.AssertServes(0, 15);
    }

    private static AccidentScript StartAndCutPower(int nodes, int[] replicas, out string lastSegment)
    {
        var journal = new JournalSettings { FileBytes = 64 * 1024, BytesMax = 256 * 1024, SyncsBeforeStart = 0 };
        AccidentScript script = Start(nodes, replicas, prepare: cluster => cluster.Settings = cluster.Settings with { Journal = journal });
        Array.ForEach([[1], [2], [3]], (byte[] value) => script.Write(T, value));
        lastSegment = script.Segments(1)[^1];
        Assert.True(script.Node(1).HadJournal);
        script.Node(1).Kill(LossMode.LoseUnsynced);
        return script;
    }
}
