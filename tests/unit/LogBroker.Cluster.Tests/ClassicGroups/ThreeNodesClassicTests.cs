using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>Classic groups on three nodes: what a failover of the coordinator keeps.</summary>
public sealed class ThreeNodesClassicTests
{
    private const string Group = "readers";

    private static readonly TopicPartition Place = new(OffsetsTopic.Name, CoordinatorKeys.PartitionOf(Group, 3));

    [Fact]
    public void TheNextCoordinatorKeepsTheGenerationAndTheMembers()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("t", 4);
        cluster.Coordinate(Group, Place, 0);
        int first = cluster.WaitForLeader(Place);
        var a = new ClassicClient(cluster.Brokers[first]!.Groups, Group, "a");
        cluster.Until(() => cluster.Call(first, _ => a.Join(4)) == KafkaError.None);
        Assert.Equal(KafkaError.None, cluster.Call(first, _ => a.Commit(2, 5)));
        (int generation, int[] held) = (a.Generation, a.Holds);
        cluster.Kill(first);
        int next = cluster.WaitForLeader(Place);
        a.ConnectTo(cluster.Brokers[next]!.Groups);
        KafkaError heard = KafkaError.NotCoordinator;
        cluster.Until(() =>
        {
            heard = cluster.Call(next, _ => a.Beat());
            return heard is not (KafkaError.NotCoordinator or KafkaError.CoordinatorLoadInProgress or KafkaError.CoordinatorNotAvailable);
        });
        Assert.Equal(KafkaError.None, heard);
        Assert.Equal(KafkaError.None, cluster.Call(next, _ => a.Commit(2, 6)));
        Assert.Equal(6, cluster.Call(next, b => b.Groups.Committed(Group, "t", 2)));
        Assert.Equal(KafkaError.None, cluster.Call(next, _ => a.Join(4))); // the leader requests a rebalance
        Assert.Equal(generation + 1, a.Generation);
        Assert.Equal(held, a.Holds);
    }
}
