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
    public void TheLagOfRemotePartitionsIsRequestedFromTheirLeadersAndIsNotZeroMeanwhile(int replicas)
    {
        using SimThreeNodes cluster = Start(replicas);
        int coordinator = cluster.WaitForLeader(Place);
        int[] elsewhere = [.. Enumerable.Range(0, 3).Where(p => cluster.LeaderOf(new TopicPartition("t", p)) != coordinator)];
        Assert.NotEmpty(elsewhere);
        foreach (int partition in elsewhere)
        {
            cluster.Call(coordinator, b => b.Groups.CommitOk(Group, "t", partition, 4));
        }

        long expected = 6 * elsewhere.Length;
        var seen = new HashSet<long?>();
        ScrapeUntil(cluster, () =>
        {
            seen.Add(Measure(cluster, coordinator, Lag));
            seen.Add(Measure(cluster, coordinator, Lag + "_max"));
            return seen.Contains(expected);
        });
        Assert.DoesNotContain(0, seen);
        ScrapeUntil(cluster, () => Measure(cluster, coordinator, Lag + "_max") == 6);
        Assert.Equal(0, Measure(cluster, coordinator, "logbroker_consumer_group_held_back"));

        // The age counts from the append. The records' own timestamps are in 1970.
        Assert.InRange(Measure(cluster, coordinator, Lag + "_seconds") ?? -1, 0, (long)cluster.Elapsed.TotalSeconds + 1);

        foreach (int partition in elsewhere)
        {
            cluster.Call(coordinator, b => b.Groups.CommitOk(Group, "t", partition, 10));
        }

        ScrapeUntil(cluster, () => Measure(cluster, coordinator, Lag) == 0 && Measure(cluster, coordinator, Lag + "_seconds") == 0);
    }

    /// <summary>The record of the last report kept ageing after its commit, so every busy group lagged by the scrape interval.</summary>
    [HeavyFact]
    public void TheTimeBetweenTwoScrapesIsNoLagOfAGroupThatHasCommitted()
    {
        using SimThreeNodes cluster = Start(3);
        int coordinator = cluster.WaitForLeader(Place);
        int elsewhere = Enumerable.Range(0, 3).First(p => cluster.LeaderOf(new TopicPartition("t", p)) != coordinator);
        cluster.Call(coordinator, b => b.Groups.CommitOk(Group, "t", elsewhere, 4));
        ScrapeUntil(cluster, () => Measure(cluster, coordinator, Lag) == 6);
        cluster.Call(coordinator, b => b.Groups.CommitOk(Group, "t", elsewhere, 10));
        TimeSpan committed = cluster.Elapsed;

        cluster.RunFor(committed + TimeSpan.FromSeconds(3)); // the time without a scrape

        Assert.InRange(Measure(cluster, coordinator, Lag + "_seconds") ?? -1, 0, (long)committed.TotalSeconds + 1);
    }

    /// <summary>Regression: a replica that was catching up reported its own end offset, so the group seemed to have no lag.</summary>
    [Fact]
    public void OnlyTheLeaderReportsTheEndOffsetForGroupLag()
    {
        using SimThreeNodes cluster = Start(3);
        int coordinator = cluster.WaitForLeader(Place);
        for (int partition = 0; partition < 3; partition++)
        {
            cluster.Call(coordinator, b => b.Groups.CommitOk(Group, "t", partition, 4));
        }

        Result<DescribedGroup> described = cluster.Call(coordinator, b => b.Groups.Describe(Group, CancellationToken.None));
        Assert.Equal(
            Enumerable.Range(0, 3).Select(p => cluster.LeaderOf(new TopicPartition("t", p)) == coordinator ? 10L : -1),
            described.Value.Partitions.Select(p => p.HighWatermark));
    }

    /// <summary>A scrape visits the instruments of all tests in the process, so one after each simulated step is too slow.</summary>
    private static void ScrapeUntil(SimThreeNodes cluster, Func<bool> holds)
    {
        for (int scrapes = 0; !holds(); scrapes++)
        {
            Assert.InRange(scrapes, 0, 600);
            cluster.RunFor(TimeSpan.FromMilliseconds(50));
        }
    }

    private static long? Measure(SimThreeNodes cluster, int at, string metric) => cluster.Run(at, b => b.Measure(metric, Group));

    /// <summary>Each node leads one partition of a topic with ten records in each.</summary>
    private static SimThreeNodes Start(int replicas)
    {
        SimThreeNodes cluster = SimThreeNodes.Start();
        cluster.Create("t", 3, replicas);
        for (int p = 0; p < 3; p++)
        {
            Assert.Null(cluster.Produce(new TopicPartition("t", p), GroupTester.Records(10)).Error);
        }

        cluster.Coordinate(Group, Place, viaNode: 0);
        return cluster;
    }
}
