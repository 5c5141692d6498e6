using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>The staleness that leaders report for their tables.</summary>
public sealed class TableFreshnessTests
{
    private static readonly TopicPartition Topic = new("t", 0);

    /// <summary>An isolated leader reported its table as up to date until it noticed the isolation.</summary>
    [Fact]
    public void AnIsolatedLeaderReportsHowStaleItsTableMayBe()
    {
        Script script = Script.Start(3);
        script.Create("t", config: new Dictionary<string, string> { ["cleanup.policy"] = "compact" });
        script.Send(Topic, script.Batch(1, key: "k"));
        script.Converge();
        script.Request(b => b.TransferLeader(Topic, new NodeId(1), CancellationToken.None));
        PartitionId id = script.Cluster.Checks.Find(Topic)!.Id;
        script.RunUntil(() => script.Cluster.Checks.Find(new NodeId(1), id)!.Serves);
        var request = new TableGet(Topic, ["k"u8.ToArray()]);
        script.Request(b => b.GetTable(request, CancellationToken.None));
        for (int i = 0; i < 50; i++)
        {
            script.Run(37);
            Assert.Equal(0, script.RequestOnce(1, b => b.GetTable(request, CancellationToken.None))!.Value.Value.Freshness.BehindMs);
        }

        script.Node(2).Kill(LossMode.LoseUnsynced);
        script.Node(3).Kill(LossMode.LoseUnsynced);
        script.Run(500);
        Assert.True(script.Cluster.Checks.Find(new NodeId(1), id)!.Serves);
        long behindMs = script.RequestOnce(1, b => b.GetTable(request, CancellationToken.None))!.Value.Value.Freshness.BehindMs;
        Assert.InRange(behindMs, 400, 800);
    }

    /// <summary>
    /// A leader that did not yet know what was committed served an empty table as complete. After a power cut of all nodes, every key was
    /// missing for a moment.
    /// </summary>
    [Fact]
    public void NoKeyIsMissedWhileANewLeaderLearnsWhatIsCommitted()
    {
        Script script = Script.Start(3);
        script.Create("t", config: new Dictionary<string, string> { ["cleanup.policy"] = "compact" });
        script.Send(Topic, script.Batch(1, key: "k"));
        script.Converge();
        for (int id = 1; id <= 3; id++)
        {
            script.Node(id).Kill(LossMode.LoseUnsynced);
        }

        for (int id = 1; id <= 3; id++)
        {
            script.Node(id).Start();
        }

        var request = new TableGet(Topic, ["k"u8.ToArray()]);
        int found = 0;
        for (int i = 0; i < 20_000 && found < 10; i++)
        {
            script.Run(1);
            for (int id = 1; id <= 3; id++)
            {
                if (script.RequestOnce(id, b => b.GetTable(request, CancellationToken.None)) is { IsOk: true } response)
                {
                    Assert.True(response.Value.Entries[0].IsFound, $"node {id} knows no such key: {response.Value.Freshness}");
                    found++;
                }
            }
        }

        Assert.Equal(10, found);
    }
}
