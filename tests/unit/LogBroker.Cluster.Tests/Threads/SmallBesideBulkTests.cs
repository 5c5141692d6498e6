using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>
/// Slow work does not delay small writes. These tests need real threads, because they block one and check that the others continue.
/// </summary>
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

    /// <summary>In KAFKA-15046, the syncs of a deletion blocked the threads that handle produce requests.</summary>
    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Small_writes_are_acknowledged_while_the_sync_of_another_log_start_is_held(bool isHeldOnLeader, bool isRetention)
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        var old = new TopicPartition("old", 0);
        int partitions = Environment.ProcessorCount; // one on each loop of each node
        await cluster.Create("orders", partitions);
        await cluster.Create(old.Topic, 1, ("retention.ms", isRetention ? "1" : "-1"));
        int leader = await cluster.WaitForLeader(old);
        int[] heldNodes = [.. Enumerable.Range(0, 3).Where(at => isHeldOnLeader ? at == leader : at != leader)];
        var release = new TaskCompletionSource();
        int held = 0;
        foreach (int at in heldNodes)
        {
            cluster.DiskOf(at).BeforeSync = (_, path) =>
            {
                if (path.Contains("log-start", StringComparison.Ordinal))
                {
                    Interlocked.Increment(ref held);
                    release.Task.Wait();
                }
            };
        }

        try
        {
            await cluster.Produce(old, TestBatches.Of(5));
            if (!isRetention)
            {
                _ = cluster.ReplicaOf(leader, old).LogStart.DeleteRecords(new Offset(5), validateOnly: false);
            }

            await cluster.Until(() =>
            {
                cluster.ReplicaOf(leader, old).Maintain();
                return Volatile.Read(ref held) == heldNodes.Length;
            });
            for (int index = 0; index < partitions; index++)
            {
                var orders = new TopicPartition("orders", index);
                Assert.Null((await cluster.Produce(orders, TestBatches.Of(1))).Error);
                await cluster.Until(() => heldNodes.All(at => cluster.ReplicaOf(at, orders).Log.Bounds.Flushed > Offset.Zero));
            }
        }
        finally
        {
            release.SetResult();
        }

        await cluster.Until(() => Enumerable.Range(0, 3).All(at => cluster.ReplicaOf(at, old).Log.Bounds.LogStart == new Offset(5)));
    }

    [Fact(Timeout = 60_000)]
    public async Task A_replica_that_is_never_idle_is_maintained_on_the_maintenance_loop()
    {
        var failure = new RecordedFailure();
        using var loops = new LoopGroup(0, failure, new InlinePolls(failure));
        loops.StartSmallLoop();
        var polling = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var maintainedOn = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        ReplicaScheduler replica = null!;
        replica = new ReplicaScheduler(loops, () =>
        {
            polling.TrySetResult();
            replica.RunPosted();
            if (!maintainedOn.Task.IsCompleted)
            {
                replica.Poll(); // is skipped, so another poll follows
            }
        });

        replica.Schedule();
        await polling.Task.WaitAsync(TestContext.Current.CancellationToken);
        replica.PostMaintenance(() => maintainedOn.SetResult(Thread.CurrentThread.Name));
        Assert.Equal("maintenance-0", await maintainedOn.Task);
    }
}
