using LogBroker.Storage;
using static LogBroker.Simulator.Tests.PopulatedCluster;

namespace LogBroker.Simulator.Tests;

/// <summary>A single node that became a cluster lowered its format version, and then served aborted records as committed (T25).</summary>
[Guarantee("Only a rule or a command deletes records")]
public sealed class HiddenAbortsTests
{
    private static readonly Lazy<PopulatedCluster> Data = new(() => new PopulatedCluster(nodes: 1, replicas: 1));

    [Fact]
    public void ANodeThatBecomesAClusterKeepsItsFormatAndItsAborts()
    {
        using AccidentScript script = Data.Value.Start(cluster => cluster.IsStandalone = false);
        Assert.Equal(Data.Value.Records, script.ReadAll(Orders));
        Assert.Equal(MetaFile.TransactionsFormatVersion, script.Node(1).FormatVersion);
    }

    [Fact]
    public void AnIndexThatAnEarlierReleaseEmptiedIsRebuilt()
    {
        using AccidentScript script = Data.Value.Start(cluster => cluster.IsStandalone = false);
        script.Script.RunUntil(() => script.IsInSync(Orders, 1));
        PartitionLog log = script.Replica(1, Orders)!.Log;
        script.Restart([1], node =>
        {
            StateBatch batch = new StateBatch().Delete(StateKey.OfNode("transactions"u8));
            StoredTransactionIndex.DeleteAll(node.Store, batch);
            StoredTransactionIndex.PutEmpty(batch, log.Id, log.Bounds.End);
            node.Store.Write(batch, sync: true);
        });
        Assert.Equal(Data.Value.Records, script.ReadAll(Orders));
    }
}
