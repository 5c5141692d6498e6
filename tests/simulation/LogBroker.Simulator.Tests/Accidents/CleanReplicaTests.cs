using System.Text;
using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.AccidentScript;

namespace LogBroker.Simulator.Tests;

/// <summary>A valid checksum does not prove a batch right, and an unread replica may not be intact (R38 and R64).</summary>
[Guarantee("Damage is repaired from any replica")]
public sealed class CleanReplicaTests
{
    private const int Waits = 3217;

    [Theory]
    [InlineData(new[] { 1 })]
    [InlineData(new[] { 1, 2 })]
    [InlineData(new[] { 1, 3 })]
    public void R64_TheValidBatchesOfAMisplacedBlockAreReplacedFromTheReplicaThatHasNone(int[] nodes)
    {
        using var script = Start(3, [1, 2, 3]);
        foreach (int node in nodes)
        {
            Misplace(script, node, record: 5);
            script.Damage(node, record: node == 1 ? 6 : 4);
        }

        script.FindDamage(T, 1);
        script.Script.RunUntil(() => script.Replica(1, T) is { Log.CloseReason: null });
        Assert.False(HasForeignRecord(script, 1));
        script.AssertServes(0, 12);
    }

    [Fact]
    public void R64_AReplicaThatIsQuarantinedForAnotherSegmentIsCleanToo()
    {
        using var script = Start(3, [1, 2]);
        Misplace(script, 1, record: 5);
        script.Damage(1, record: 6);
        script.Damage(2, record: 1);
        script.FindDamage(T, 1, 2);
        script.UntilInSync(1, 2);
        Assert.False(HasForeignRecord(script, 1));
        script.AssertServes(0, 12);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void R38_TheReplicaThatStaysIsRepairedBeforeTheOthersAreDeleted(int stays)
    {
        using var script = Start(3, [1, 2, 3]);
        script.Damage(stays, record: 5);
        Reassign(script, stays);
        script.UntilInSync(stays);
        script.AssertServes(0, 12);
    }

    [Fact]
    public void R38_DamageWithoutAnIntactCopyHoldsUpNoChangeButAnUnreachableReplicaDoes()
    {
        using var script = Start(3, [1, 2, 3]);
        Array.ForEach([1, 2, 3], node => script.Damage(node, record: 5));
        script.Stop(3);
        Reassign(script, 1);
        script.Script.Run(30_000);
        Assert.Equal(3, script.Replica(1, T)!.Voters.Count);

        script.Node(3).Start();
        script.UntilInSync(1);
    }

    [Fact]
    public void R38_DamageWithACopyHoldsTheChangeUpAlsoBehindABatchWithout()
    {
        using var script = Start(3, [1, 2, 3]);
        Array.ForEach([1, 2, 3], node => script.Damage(node, record: 5));
        script.Damage(1, record: 7);
        Reassign(script, 1);
        script.Script.Run(30_000);
        Assert.Equal(3, script.Replica(1, T)!.Voters.Count);
    }

    [Fact]
    public void R66_ATrimEndsTheQuarantineOfAReplicaWithoutSpaceForARepair()
    {
        using var script = Start(3, [1, 2, 3]);
        SimDisk disk = script.Node(3).Disk;
        disk.TotalBytes -= disk.Space("/").FreeBytes - 30_000;
        script.Damage(3, record: 5);
        script.FindDamage(T, 3);
        script.Script.RunUntil(() => script.Node(3).Warnings.Contains(Waits));

        script.Trim(8);
        script.Script.RunUntil(() => script.Replica(3, T) is { Log.CloseReason: null, HasFullVote: true });
        Assert.Single(script.Segments(3));
    }

    private static void Reassign(AccidentScript script, int node) => script.Script.Request<MovePlan>(
        async broker => await broker.Moves.Reassign([new WantedNodes(T, [new NodeId(node)])], false, default));

    /// <summary>Puts another batch of the same length, offset and epoch in the place of a record's.</summary>
    private static void Misplace(AccidentScript script, int node, int record)
    {
        const int CrcAt = BatchHeader.CrcCoverageAt - sizeof(uint);
        byte[] foreign = Batch(Encoding.UTF8.GetBytes("foreign".PadRight(15_000)));
        (SimFile file, int valueAt) = script.Find(node, record);
        file.Write(valueAt - foreign.AsSpan().IndexOf("foreign"u8) + CrcAt, foreign.AsSpan(CrcAt));
        file.Sync();
    }

    private static bool HasForeignRecord(AccidentScript script, int node) =>
        SimFiles.ValuesOn([script.Node(node)], T.Topic, ["foreign"u8.ToArray()]).Count > 0;
}
