using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>Topics with durability=memory after a power cut that took committed records from a majority.</summary>
public sealed class MemoryTopicTests
{
    private static readonly TopicPartition Partition = new("t", 0);

    /// <summary>
    /// Two of five replicas kept records that the others had lost. Both were reset and lost their votes, and each waited forever for the
    /// other to regain its vote first.
    /// </summary>
    [Fact]
    public void ReplicasThatKeptWhatOthersLostFollowThemAndKeepTheirVotes()
    {
        Script script = Script.Start(5);
        var config = new Dictionary<string, string> { ["durability"] = "memory" };
        script.Request(b => b.CreateTopic(new CreateTopicCommand("t", 1, 5, config, "t", false), CancellationToken.None));
        script.Send(Partition, script.Batch(2));
        script.Converge();
        SimPartition known = script.Cluster.Checks.Find(Partition)!;
        for (int i = 0; i < 5; i++)
        {
            script.Send(Partition, script.Batch(2));
        }

        script.Converge();
        Assert.Equal(new Offset(12), known.CommittedEnd);
        foreach (SimNode node in script.Cluster.Nodes)
        {
            script.Cluster.Checks.Find(node.Id, known.Id)!.StoreHighWatermark();
        }

        script.Run(100);
        foreach (SimNode node in script.Cluster.Nodes)
        {
            node.Kill(node.Id.Value <= 2 ? LossMode.KeepAll : LossMode.LoseUnsynced);
        }

        foreach (int id in new[] { 3, 4, 5 })
        {
            script.Node(id).Start();
        }

        Assert.True(script.Send(Partition, script.Batch(1)).BaseOffset < new Offset(12), "nothing was lost");
        script.Node(1).Start();
        script.Node(2).Start();
        script.Converge();
        Assert.Equal(1, known.Losses);
        Assert.All(script.Cluster.Nodes, n => Assert.Null(n.Store.Get(StateKey.Of(known.Id, StateKind.ReplicaIdentity))));
    }
}
