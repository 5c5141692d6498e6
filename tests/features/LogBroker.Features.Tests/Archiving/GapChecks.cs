using LogBroker.Client;
using LogBroker.Features.Tests.Mirroring;

namespace LogBroker.Features.Tests;

/// <summary>Assertions for a topic with a gap in its offsets.</summary>
internal static class GapChecks
{
    /// <summary>The topic "t" has the values a, b and c, then its gap, then d. The group "billing" has read the first.</summary>
    public static async Task FourRecordsAsync(Site site)
    {
        Assert.Equal("b c d", await site.RunAsync("consume t --from -3 -f %v"));
        Assert.Equal("d", await site.RunAsync("consume t --from -1 -f %v"));
        Assert.Equal("d", await site.RunAsync("consume t --from +3 -f %v"));

        // Any node describes a topic, and a follower learns of the last commit a moment after the leader.
        await Wait.UntilAsync(async () => (await site.Client.Topics.GetAsync("t")).Partitions[0].Records == 4);
        Assert.Equal(3, (await site.Client.Groups.DescribeAsync("billing")).Partitions[0].Lag);
        Assert.Contains("4 records", (await site.TryAsync("topic delete t --dry-run")).MustSucceed().Error);

        await site.RunAsync("queue create counted -t t");
        QueueDescription queue = await site.Client.Queues.DescribeAsync("counted");
        Assert.Equal(4, queue.Total.Ready);
        Assert.EndsWith("\t4\t4", await site.RunAsync("queue reset counted --to start"));
    }
}
