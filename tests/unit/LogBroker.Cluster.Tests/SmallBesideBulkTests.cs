using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

public sealed class SmallBesideBulkTests
{
    [Fact]
    public async Task A_small_write_is_acknowledged_while_a_large_sync_is_held_on_every_node()
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        var orders = new TopicPartition("orders", 0);
        var backfill = new TopicPartition("backfill", 0);
        await cluster.Create(orders.Topic, 1);
        await cluster.Create(backfill.Topic, 1, ("segment.bytes", "4000000"));
        await cluster.Until(() => Enumerable.Range(0, 3).All(at =>
            cluster.Brokers[at]!.Hosted.Find(backfill, out HostedPartition hosted) is null
            && hosted.Replica!.Log.Bounds.Durable.Epoch > Epoch.None));
        var release = new TaskCompletionSource();
        int held = 0;
        for (int at = 0; at < 3; at++)
        {
            cluster.DiskOf(at).BeforeSync = (call, path) =>
            {
                if (call == "fdatasync" && path.Contains(backfill.Topic, StringComparison.Ordinal))
                {
                    Interlocked.Increment(ref held);
                    release.Task.Wait();
                }
            };
        }

        Task<ProduceOutcome> large = cluster.Produce(backfill, TestBatches.Of(records: 500, valueBytes: 1_000));
        try
        {
            await cluster.Until(() => Volatile.Read(ref held) == 3);
            ProduceOutcome small = await cluster.TryProduce(cluster.LeaderOf(orders), orders, TestBatches.Of(1), timeoutMs: 25_000);
            Assert.Null(small.Error);
            Assert.False(large.IsCompleted);
        }
        finally
        {
            release.SetResult();
        }

        Assert.Null((await large).Error);
    }
}
