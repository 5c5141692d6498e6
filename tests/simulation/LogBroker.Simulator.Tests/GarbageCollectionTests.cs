using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.ArchiveScript;

namespace LogBroker.Simulator.Tests;

/// <summary>A seed does not decide when the garbage collector runs, so a collection must not change a simulation.</summary>
public sealed class GarbageCollectionTests
{
    [Fact]
    public void ACollectionDoesNotMakeASimulatedNodeRebuildAnIndex()
    {
        using var s = new ArchiveScript(nodes: 1);
        s.Script.Create(T.Topic, 1, Pairs("retention.ms=-1"));
        s.Write(T, 150);
        SimNode node = s.Script.Node(1);
        string index = Path.ChangeExtension(SimFiles.SegmentsOf(node, T.Topic)[0], "index");
        s.Until(() => node.Disk.FileExists(index));
        node.Disk.DeleteFile(index);

        GC.Collect();

        Assert.Equal(Range(5, 145), s.Offsets(T, 5));
        Assert.False(node.Disk.FileExists(index));
    }
}
