using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>A follower repeats its fetch every three seconds, and a slow link may need longer for one response (R55).</summary>
public sealed class SlowLinkTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    /// <summary>
    /// The leader sent the entries again for each repeated fetch, and the duplicates used most of the bandwidth of a node that was catching
    /// up.
    /// </summary>
    [Fact]
    public void LargeEntriesAreNotSentAgainWhileTheyMayBeInFlightButAfterTheyWereLost()
    {
        Script script = Script.Start(nodes: 3);
        script.Create(Orders.Topic, config: new Dictionary<string, string> { ["segment.bytes"] = "1MiB" });
        script.Send(Orders, script.Batch(1));
        script.Converge();
        SimNode follower = script.Cluster.Nodes.First(node => node.Id != node.Broker!.Locate(Orders.Topic)!.Partitions[0].Leader);
        PartitionReplica replica = follower.Broker!.Hosted.Find(Orders.Topic)!.Partitions[0].Replica!;
        DirectoryId directory = follower.Broker.Self.Directory;
        SimNetwork network = script.Cluster.Network;
        network.Withholds = message =>
            message is PartitionMessage { Entries.Length: > ClusterSettings.SmallEntriesBytesMax, Message: FetchResult result }
            && result.RequesterDirectory == directory;

        script.Send(Orders, script.Batch(5_000));
        script.Run(25_000);
        Assert.Single(network.Withheld);

        network.Withholds = null;
        script.RunUntil(() => replica.Log.Bounds.End == new Offset(5_001));
    }
}
