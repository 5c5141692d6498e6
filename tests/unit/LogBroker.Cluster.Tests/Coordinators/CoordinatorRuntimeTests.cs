using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>The coordinator runtime with a coordinator that is not the one for groups.</summary>
public sealed class CoordinatorRuntimeTests
{
    private const string Id = "visits";

    private static readonly TopicPartition Partition = new(CounterCoordinator.Kind.Topic, CoordinatorKeys.PartitionOf(Id, 2));

    [Fact]
    public void ASecondCoordinatorCommitsRedirectsAndSurvivesAFailover()
    {
        using var cluster = new SimThreeNodes { OnCreated = CounterCoordinator.AddTo };
        cluster.OpenAll();
        cluster.Create(Partition.Topic, 2, ("cleanup.policy", "compact"));
        cluster.Until(() => cluster.Brokers.All(b => b!.Topics.Find(Partition.Topic) is not null && b.NotReady is null));
        Assert.Equal(1, Increment(cluster));

        int leader = cluster.WaitForLeader(Partition);
        Result<long>[] many = cluster.Call(
            leader, b => Task.WhenAll(Enumerable.Range(0, 20).Select(_ => CounterCoordinator.Increment(b, Id))));
        Assert.Equal(Enumerable.Range(2, 20).Select(n => (long)n), many.Select(r => r.Value).Order());

        BrokerError redirect = cluster.Call((leader + 1) % 3, b => CounterCoordinator.Increment(b, Id)).Error!;
        Assert.Equal((ErrorCode.NotCoordinator, Id), (redirect.Code, redirect.Metadata["counter"]));

        cluster.Kill(leader);
        Assert.Equal(22, Increment(cluster));
    }

    /// <summary>Tries the leader until its coordinator has loaded. A rejected request changes nothing.</summary>
    private static long Increment(SimThreeNodes cluster)
    {
        Result<long> result = default;
        cluster.Until(() =>
        {
            result = cluster.Call(cluster.WaitForLeader(Partition), b => CounterCoordinator.Increment(b, Id));
            return result.IsOk;
        });
        return result.Value;
    }
}
