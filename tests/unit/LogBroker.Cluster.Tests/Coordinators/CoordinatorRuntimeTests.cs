using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>The coordinator runtime with a coordinator that is not the one for groups.</summary>
public sealed class CoordinatorRuntimeTests
{
    private const string Id = "visits";

    private static readonly TopicPartition Partition = new(CounterCoordinator.Kind.Topic, CoordinatorKeys.PartitionOf(Id, 2));

    [Fact]
    public async Task ASecondCoordinatorCommitsRedirectsAndSurvivesAFailover()
    {
        await using var cluster = new ThreeNodes { OnCreated = CounterCoordinator.AddTo };
        await cluster.OpenAll();
        await cluster.Create(Partition.Topic, 2, ("cleanup.policy", "compact"));
        await cluster.Until(() => cluster.Brokers.All(b => b!.Topics.Find(Partition.Topic) is not null && b.NotReady is null));
        Assert.Equal(1, await Increment(cluster));

        int leader = await cluster.WaitForLeader(Partition);
        Result<long>[] many = await Task.WhenAll(
            Enumerable.Range(0, 20).Select(_ => CounterCoordinator.Increment(cluster.Brokers[leader]!, Id)));
        Assert.Equal(Enumerable.Range(2, 20).Select(n => (long)n), many.Select(r => r.Value).Order());

        BrokerError redirect = (await CounterCoordinator.Increment(cluster.Brokers[(leader + 1) % 3]!, Id)).Error!;
        Assert.Equal((ErrorCode.NotCoordinator, Id), (redirect.Code, redirect.Metadata["counter"]));

        await cluster.Kill(leader);
        Assert.Equal(22, await Increment(cluster));
    }

    /// <summary>Tries the leader until its coordinator has loaded. A rejected request changes nothing.</summary>
    private static async Task<long> Increment(ThreeNodes cluster)
    {
        long? value = null;
        await cluster.Until(async () =>
        {
            if (cluster.LeaderOf(Partition) is >= 0 and var leader
                && await CounterCoordinator.Increment(cluster.Brokers[leader]!, Id) is { IsOk: true } result)
            {
                value = result.Value;
            }

            return value is not null;
        });
        return value!.Value;
    }
}
