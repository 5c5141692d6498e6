using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>Classic groups on three nodes: what a failover of the coordinator keeps.</summary>
public sealed class ThreeNodesClassicTests
{
    private const string Group = "readers";

    private static readonly TopicPartition Place = new(OffsetsTopic.Name, CoordinatorKeys.PartitionOf(Group, 3));

    [Fact]
    public async Task TheNextCoordinatorKeepsTheGenerationAndTheMembers()
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        await cluster.Create("t", 4);
        await cluster.Coordinate(Group, Place, 0);
        int first = await cluster.WaitForLeader(Place);
        var a = new ClassicClient(cluster.Brokers[first]!.Groups, Group, "a");
        await cluster.Until(async () => await a.Join(4) == KafkaError.None);
        Assert.Equal(KafkaError.None, await a.Commit(2, 5));
        (int generation, int[] held) = (a.Generation, a.Holds);
        await cluster.Kill(first);
        KafkaError heard = KafkaError.NotCoordinator;
        await cluster.Until(async () =>
        {
            a.ConnectTo(cluster.Brokers[await cluster.WaitForLeader(Place)]!.Groups);
            heard = await a.Beat();
            return heard is not (KafkaError.NotCoordinator or KafkaError.CoordinatorLoadInProgress or KafkaError.CoordinatorNotAvailable);
        });
        Assert.Equal(KafkaError.None, heard);
        Assert.Equal(KafkaError.None, await a.Commit(2, 6));
        Assert.Equal(6, await cluster.Brokers[await cluster.WaitForLeader(Place)]!.Groups.Committed(Group, "t", 2));
        Assert.Equal(KafkaError.None, await a.Join(4)); // the leader requests a rebalance
        Assert.Equal(generation + 1, a.Generation);
        Assert.Equal(held, a.Holds);
    }
}
