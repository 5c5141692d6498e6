using LogBroker.Protocol;
using static LogBroker.Simulator.Tests.AccidentScript;

namespace LogBroker.Simulator.Tests;

/// <summary>A quarantined replica without a leader kept its records for ever (R66 in docs/internals/replication.md).</summary>
public sealed class QuarantinedRetentionTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void R66_RetentionDeletesTheDamagedSegmentOfAnOnlyReplicaWhichThenServes(int nodes)
    {
        using var script = Start(nodes, [1], "retention.ms=60000");
        Quarantine(script);
        script.Script.Run(30_000);
        Assert.Equal(3, script.Segments(1).Length);

        script.Script.Run(40_000);
        Assert.Equal(PartitionState.Online, script.Hosted(1, T)!.State);
        Assert.Equal(12, script.Write(T, [1]).Offset.Value);
    }

    [Fact]
    public void R66_AnOpenTransactionHoldsItBack()
    {
        using var script = Start(1, [1], "retention.ms=20000");
        Offset first = script.Await(new ForgottenAbort(script.Script.Clients, T, new WithdrawnRecords()).Write());
        script.Write(12);
        Quarantine(script, record: 21);
        script.Script.Run(30_000);
        Assert.Equal(8, long.Parse(Path.GetFileNameWithoutExtension(script.Segments(1)[0])));
        Assert.Equal(12, first.Value);
    }

    /// <summary>The stop stores a producer snapshot, as every 64 MiB do.</summary>
    private static void Quarantine(AccidentScript script, int record = 5)
    {
        script.Stop(1);
        script.Node(1).Start();
        script.UntilInSync(1);
        script.Damage(1, record);
        script.FindDamage(T, 1);
    }
}
