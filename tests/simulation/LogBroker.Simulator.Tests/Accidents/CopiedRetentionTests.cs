using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.AccidentScript;

namespace LogBroker.Simulator.Tests;

/// <summary>A copy restarted retention, so a node with a new disk deleted nothing for a whole <c>retention.ms</c>.</summary>
public sealed class CopiedRetentionTests
{
    [Theory]
    [InlineData("new disk")]
    [InlineData("repair")]
    public void CopiedRecordsExpireWhenTheOriginalsDo(string cause)
    {
        using var script = Start(3, [3, 1, 2], "retention.ms=100000");
        script.Script.Run(60_000);
        if (cause == "repair")
        {
            script.LoseSegment([3], 0);
        }
        else
        {
            script.Restart([3], node => node.Wipe(disk: true, store: true));
        }

        script.UntilInSync(1, 2, 3);
        script.Script.Request(b => b.TransferLeader(T, new NodeId(3), default));
        RunUntilSecond(script, 99);
        Assert.Equal(Offset.Zero, script.Replica(3, T)!.Log.Bounds.LogStart);
        RunUntilSecond(script, 110);
        Assert.True(script.Replica(3, T)!.View.Serves);
        Assert.InRange(script.Replica(3, T)!.Log.Bounds.LogStart.Value, 8, 12);
    }

    private static void RunUntilSecond(AccidentScript script, int second) => script.Cluster.RunUntil(SimScheduler.Ms(second * 1_000));
}
