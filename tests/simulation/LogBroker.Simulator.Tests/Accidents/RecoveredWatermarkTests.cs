using LogBroker.Protocol;
using LogBroker.Storage;
using static LogBroker.Simulator.Tests.AccidentScript;

namespace LogBroker.Simulator.Tests;

/// <summary>
/// A leader can store a high watermark for records that only its followers have synced, and lose those records in a power cut. After a
/// recovery that offset lay inside a new batch, and the node never read its metadata (R47).
/// </summary>
public sealed class RecoveredWatermarkTests
{
    [Fact]
    public void ARecoveryDoesNotTakeNewRecordsForThoseThatWereCommittedAndLost()
    {
        using AccidentScript script = Start(3, [1, 2, 3]);
        PartitionLog metadata = script.Node(1).Broker!.Cluster.Metadata.Replica.Log;
        PartitionId data = script.Replica(1, T)!.Id;
        var batch = new StateBatch();
        HardStateStore.PutHighWatermark(batch, metadata.Id, metadata.Bounds.End + 1);
        HardStateStore.PutHighWatermark(batch, data, new Offset(13));
        script.Node(1).Store.Write(batch, sync: true);

        script.RecoverOffline(1);
        script.Script.RunUntil(() => script.Replica(1, T) is { View.Serves: true });
        script.AssertServes(0, 12);
        Assert.Equal(12, HardStateStore.LoadHighWatermark(script.Node(1).Store, data).Value);
    }
}
