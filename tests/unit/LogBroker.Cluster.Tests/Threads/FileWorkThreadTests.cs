using System.Collections.Concurrent;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>
/// Heartbeats need the thread pool, which has one thread on a node with one CPU. These tests need real threads, because they check which
/// thread works on files, and that a blocked one stops no other work.
/// </summary>
public sealed class FileWorkThreadTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    [Fact(Timeout = 120_000)]
    public async Task Creating_and_deleting_a_topic_changes_no_directory_on_the_thread_pool()
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        var onPool = new ConcurrentQueue<string>();
        for (int at = 0; at < 3; at++)
        {
            cluster.DiskOf(at).Fault = (operation, path) =>
            {
                if (Thread.CurrentThread.IsThreadPoolThread && operation is "mkdir" or "rmdir" or "rename" or "unlink" or "fsync")
                {
                    onPool.Enqueue($"{operation} {path}");
                }

                return null;
            };
        }

        await cluster.Create(Orders.Topic, 6);
        Assert.Null(await cluster.AtController(
            async broker => (await broker.DeleteTopic(Orders.Topic, null, validateOnly: false, CancellationToken.None)).Error));
        await cluster.Until(() => Enumerable.Range(0, 3).All(at => cluster.DiskOf(at).PeekNames("/data/topics").Count == 1));
        Assert.Empty(onPool);
    }

    [Fact(Timeout = 120_000)]
    public async Task A_node_applies_changes_while_its_repair_of_a_damaged_replica_is_held()
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        await cluster.Create(Orders.Topic, 1);
        await cluster.Produce(Orders, TestBatches.Of(5));
        int damaged = (await cluster.WaitForLeader(Orders) + 1) % 3;
        await cluster.Until(() => cluster.ReplicaOf(damaged, Orders).Log.Bounds.Flushed == new Offset(5));
        await cluster.Stop(damaged);
        SimDisk disk = cluster.DiskOf(damaged);
        disk.Corrupt(disk.AllFiles.Single(IsSegmentOfOrders), bytes => bytes[^1] ^= 1);
        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var released = new TaskCompletionSource();
        disk.BeforeSync = (_, path) =>
        {
            if (IsRepairedSegment(path) && Thread.CurrentThread.Name == "scans")
            {
                held.TrySetResult();
                released.Task.Wait();
            }
        };

        try
        {
            await cluster.Open(damaged);
            await cluster.Until(() =>
            {
                ReadFromStart(cluster.Brokers[damaged]!);
                return held.Task.IsCompleted;
            });
            await cluster.Create("created-meanwhile", 1);
        }
        finally
        {
            released.SetResult();
        }

        await cluster.Until(() => cluster.Brokers[damaged]!.Hosted.Find(Orders, out HostedPartition hosted) is null
            && hosted.Replica is { HasVotingRights: true, Log.Bounds.HighWatermark.Value: 5 });
    }

    /// <summary>Finds the damage, which a start after a clean stop does not look for.</summary>
    private static void ReadFromStart(Broker broker)
    {
        if (broker.Hosted.Find(Orders, out HostedPartition hosted) is null
            && hosted.Replica!.Log.Read(Offset.Zero, new Offset(5), 1 << 20) is { IsOk: true } read)
        {
            read.Value.Dispose();
        }
    }

    private static bool IsRepairedSegment(string path) => IsSegmentOfOrders(path.Replace(".cleaned.tmp", "", StringComparison.Ordinal))
        && !IsSegmentOfOrders(path);

    private static bool IsSegmentOfOrders(string path) =>
        path.Contains("/orders~", StringComparison.Ordinal) && path.EndsWith(".log", StringComparison.Ordinal);
}
