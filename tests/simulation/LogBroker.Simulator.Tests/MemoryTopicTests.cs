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

    /// <summary>Batches are in flight at every moment of the change, and the replicas apply it at different times.</summary>
    [Fact]
    [Guarantee("Acknowledged means durable")]
    public void WhileATopicChangesToFsyncAReceiptReportsOnlyAnFsyncThatAMajorityHasCompleted()
    {
        for (ulong seed = 1; seed <= 6; seed++)
        {
            Script script = Script.Start(3, seed);
            script.Create("t", config: new Dictionary<string, string> { ["durability"] = "memory" });
            script.Request(b => b.TransferLeader(Partition, new NodeId(1), CancellationToken.None));
            script.Send(Partition, script.Batch(1));
            script.Converge();
            foreach (SimNode node in script.Cluster.Nodes)
            {
                node.Pace = new SimPace { DiskTicksMax = SimScheduler.Ms(20) };
            }

            var receipts = new List<(ReachedDurability Reported, int Fsynced)>();
            var link = new ClientLink(3);
            bool HasFsynced(SimNode node, Offset offset) =>
                node.Broker!.Hosted.Find("t")!.Partitions[0].Replica!.Log.Bounds.Durable.Offset > offset;
            void Send() => script.Clients.Produce(link, new NodeId(1), Partition, script.Batch(1), (_, outcome) =>
            {
                Assert.Null(outcome.Error);
                receipts.Add((outcome.Durability, script.Cluster.Nodes.Count(node => HasFsynced(node, outcome.BaseOffset))));
            });
            for (int ms = 0; ms < 500; ms++)
            {
                script.Cluster.Scheduler.After(SimScheduler.Ms(ms), Send);
            }

            script.Run(20);
            var fsync = new Dictionary<string, string> { ["durability"] = "fsync" };
            script.Request(b => b.AlterTopic(new AlterTopicCommand("t", fsync, [], false), CancellationToken.None));
            script.RunUntil(() => receipts.Count == 500);
            Assert.Equal([ReachedDurability.QuorumMemory, ReachedDurability.QuorumFsync], receipts.Select(r => r.Reported).Distinct());
            Assert.All(receipts.Where(r => r.Reported == ReachedDurability.QuorumFsync), r => Assert.InRange(r.Fsynced, 2, 3));
        }
    }
}
