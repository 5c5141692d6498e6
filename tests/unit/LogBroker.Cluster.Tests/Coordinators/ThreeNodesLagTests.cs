using System.Diagnostics;
using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>Group lag in partitions that the coordinator does not lead. It used to be reported as 0, so no alert fired.</summary>
public sealed class ThreeNodesLagTests
{
    private const string Group = "readers";
    private const string Lag = "logbroker_consumer_group_lag";

    private static readonly TopicPartition Place = new(OffsetsTopic.Name, CoordinatorKeys.PartitionOf(Group, 3));

    [HeavyTheory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task TheLagOfRemotePartitionsIsRequestedFromTheirLeadersAndIsNotZeroMeanwhile(int replicas)
    {
        var time = Stopwatch.StartNew();
        await using ThreeNodes cluster = await Start(replicas);
        Broker coordinator = cluster.Brokers[await cluster.WaitForLeader(Place)]!;
        int[] elsewhere =
            [.. Enumerable.Range(0, 3).Where(p => cluster.Brokers[cluster.LeaderOf(new TopicPartition("t", p))] != coordinator)];
        Assert.NotEmpty(elsewhere);
        foreach (int partition in elsewhere)
        {
            await coordinator.Groups.CommitOk(Group, "t", partition, 4);
        }

        long expected = 6 * elsewhere.Length;
        var seen = new HashSet<long?>();
        await cluster.Until(() =>
        {
            seen.Add(coordinator.Measure(Lag, Group));
            seen.Add(coordinator.Measure(Lag + "_max", Group));
            return seen.Contains(expected);
        });
        Assert.DoesNotContain(0, seen);
        await cluster.Until(() => coordinator.Measure(Lag + "_max", Group) == 6);
        Assert.Equal(0, coordinator.Measure("logbroker_consumer_group_held_back", Group));

        // The age counts from the append. The records' own timestamps are in 1970.
        Assert.InRange(coordinator.Measure(Lag + "_seconds", Group) ?? -1, 0, (long)time.Elapsed.TotalSeconds + 1);

        foreach (int partition in elsewhere)
        {
            await coordinator.Groups.CommitOk(Group, "t", partition, 10);
        }

        await cluster.Until(() => coordinator.Measure(Lag, Group) == 0 && coordinator.Measure(Lag + "_seconds", Group) == 0);
    }

    /// <summary>The record of the last report kept ageing after its commit, so every busy group lagged by the scrape interval.</summary>
    [HeavyFact]
    public async Task TheTimeBetweenTwoScrapesIsNoLagOfAGroupThatHasCommitted()
    {
        var time = Stopwatch.StartNew();
        await using ThreeNodes cluster = await Start(3);
        Broker coordinator = cluster.Brokers[await cluster.WaitForLeader(Place)]!;
        int elsewhere = Enumerable.Range(0, 3).First(p => cluster.Brokers[cluster.LeaderOf(new TopicPartition("t", p))] != coordinator);
        await coordinator.Groups.CommitOk(Group, "t", elsewhere, 4);
        await cluster.Until(() => coordinator.Measure(Lag, Group) == 6);
        await coordinator.Groups.CommitOk(Group, "t", elsewhere, 10);
        TimeSpan committed = time.Elapsed;

        await cluster.Until(() => time.Elapsed > (2 * committed) + TimeSpan.FromSeconds(3)); // the time without a scrape

        Assert.InRange(coordinator.Measure(Lag + "_seconds", Group) ?? -1, 0, (long)committed.TotalSeconds + 1);
    }

    /// <summary>Regression: a replica that was catching up reported its own end offset, so the group seemed to have no lag.</summary>
    [Fact]
    public async Task OnlyTheLeaderReportsTheEndOffsetForGroupLag()
    {
        await using ThreeNodes cluster = await Start(3);
        Broker coordinator = cluster.Brokers[await cluster.WaitForLeader(Place)]!;
        for (int partition = 0; partition < 3; partition++)
        {
            await coordinator.Groups.CommitOk(Group, "t", partition, 4);
        }

        Result<DescribedGroup> described = await coordinator.Groups.Describe(Group, TestContext.Current.CancellationToken);
        Assert.Equal(
            Enumerable.Range(0, 3).Select(p => cluster.Brokers[cluster.LeaderOf(new TopicPartition("t", p))] == coordinator ? 10L : -1),
            described.Value.Partitions.Select(p => p.HighWatermark));
    }

    /// <summary>Each node leads one partition of a topic with ten records in each.</summary>
    private static async Task<ThreeNodes> Start(int replicas)
    {
        ThreeNodes cluster = await ThreeNodes.Start();
        await cluster.Create("t", 3, replicas);
        await cluster.Until(() => cluster.Brokers.All(b => b!.Topics.Find("t") is not null));
        for (int p = 0; p < 3; p++)
        {
            Assert.Null((await cluster.Produce(new TopicPartition("t", p), GroupTester.Records(10))).Error);
        }

        await cluster.Coordinate(Group, Place, viaNode: 0);
        return cluster;
    }
}
