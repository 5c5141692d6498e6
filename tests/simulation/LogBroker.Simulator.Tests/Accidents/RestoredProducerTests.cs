using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.AccidentScript;

namespace LogBroker.Simulator.Tests;

/// <summary>Producers keep running while a node is restored from a copy of its data directory.</summary>
[Guarantee("No duplicates and no reordering")]
public sealed class RestoredProducerTests
{
    /// <summary>A new producer got the id of a running one, whose next batch was then acknowledged as a duplicate.</summary>
    [Fact]
    public void ANewProducerDoesNotGetTheIdOfARunningOne()
    {
        using AccidentScript s = Start(1, [1]);
        SimDiskCopy backup = s.Node(1).Copy();
        ProducerIdentity running = s.Script.Request(b => b.InitProducer(null, default));
        s.Restart([1], node => node.Restore(backup));

        ProducerIdentity added = s.Script.Request(b => b.InitProducer(null, default));
        Assert.NotEqual(running.Id, added.Id);
        s.Script.Send(T, s.Script.Batch(1, added, sequence: 0));
        s.Script.Send(T, s.Script.Batch(1, running, sequence: 0));
        s.AssertServes(0, 14);
    }

    [Fact]
    public void ANodeIssuesAProducerIdWithoutAController()
    {
        using AccidentScript s = Start(3, [3]);
        s.Node(1).Kill(LossMode.KeepAll);
        s.Node(2).Kill(LossMode.KeepAll);
        s.Script.Run(5_000);
        Assert.True(s.Script.RequestOnce(3, b => b.InitProducer(null, default))?.IsOk);
    }
}
