using System.Collections.Concurrent;
using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>
/// The disk blocks every call that frees a segment's space, until the test releases it. These tests need real threads, because they check
/// that only the thread for deletions is blocked.
/// </summary>
public sealed class HeldDeletionTests
{
    private const string NoThreadOnWindows = "on Windows the broker has no thread for deletions";

    private static readonly TopicPartition Orders = new("orders", 0);

    [Theory(Timeout = 120_000)]
    [InlineData("retention")]
    [InlineData("trim")]
    [InlineData("compaction")]
    public async Task A_partition_takes_and_serves_records_while_the_deletion_of_its_segments_is_held(string cause)
    {
        Platform.RequireUnix(NoThreadOnWindows);
        await using ThreeNodes cluster = await ThreeNodes.Start();
        await cluster.Create(Orders.Topic, 1, cause switch
        {
            "retention" => [("retention.bytes", "1")],
            "compaction" => [("cleanup.policy", "compact"), ("min.cleanable.dirty.ratio", "0")],
            _ => [],
        });
        using var held = new HeldFreeing(cluster, Orders.Topic);
        await FillTwoSegments(cluster, Orders);
        await cluster.Until(async () =>
        {
            PartitionReplica leader = cluster.ReplicaOf(await cluster.WaitForLeader(Orders), Orders);
            leader.Maintain();
            if (cause == "trim")
            {
                _ = leader.LogStart.DeleteRecords(Offset.None, validateOnly: false);
            }

            return held.Threads.Count == 3;
        });

        await RequireWriteAndRead(cluster);
        Assert.All(held.Threads, thread => Assert.Equal("deletions", thread));
    }

    [Fact(Timeout = 120_000)]
    public async Task A_topic_is_deleted_and_created_again_while_the_deletion_of_its_files_is_held()
    {
        Platform.RequireUnix(NoThreadOnWindows);
        await using ThreeNodes cluster = await ThreeNodes.Start();
        await cluster.Create(Orders.Topic, 1);
        await FillTwoSegments(cluster, Orders);
        using (var held = new HeldFreeing(cluster, Orders.Topic))
        {
            Assert.Null(await cluster.AtController(
                async broker => (await broker.DeleteTopic(Orders.Topic, null, validateOnly: false, CancellationToken.None)).Error));
            await cluster.Until(() => held.Threads.Count == 3);

            await cluster.Create(Orders.Topic, 1);
            Assert.Equal(Offset.Zero, await RequireWriteAndRead(cluster));
            Assert.All(held.Threads, thread => Assert.Equal("deletions", thread));
        }

        await cluster.Until(() => Enumerable.Range(0, 3).All(at =>
            cluster.DiskOf(at).PeekNames("/data/topics").Count(name => name.StartsWith(Orders.Topic, StringComparison.Ordinal)) == 1));
    }

    private static async Task FillTwoSegments(ThreeNodes cluster, TopicPartition partition)
    {
        for (int i = 0; i < 3; i++)
        {
            Assert.Null((await cluster.Produce(partition, Keyed.Of(("key", new string('v', Limits.SegmentBytesMin * 2 / 3))))).Error);
        }
    }

    private static async Task<Offset> RequireWriteAndRead(ThreeNodes cluster)
    {
        ProduceOutcome written = await cluster.Produce(Orders, Keyed.Of(("new", "record")));
        Assert.Null(written.Error);
        var fetch = new FetchCommand([new FetchItem(Orders, written.BaseOffset, 1 << 20, Epoch.None)], 1, 1 << 20, 0);
        Broker leader = cluster.Brokers[await cluster.WaitForLeader(Orders)]!;
        using FetchedSlices fetched = (await leader.Fetch(fetch, CancellationToken.None)).Value;
        Assert.Equal("record"u8.ToArray(), Assert.Single(TestBroker.Records(fetched.Items[0].Slice)).Value);
        return written.BaseOffset;
    }

    private sealed class HeldFreeing : IDisposable
    {
        private readonly TaskCompletionSource _released = new();

        public HeldFreeing(ThreeNodes cluster, string topic)
        {
            for (int at = 0; at < 3; at++)
            {
                cluster.DiskOf(at).WhileFreeing = path =>
                {
                    if (path.Contains($"/{topic}~", StringComparison.Ordinal) && path.EndsWith(".log", StringComparison.Ordinal))
                    {
                        Threads.Enqueue(Thread.CurrentThread.Name);
                        _released.Task.Wait();
                    }
                };
            }
        }

        /// <summary>The names of the threads that were blocked.</summary>
        public ConcurrentQueue<string?> Threads { get; } = new();

        public void Dispose() => _released.SetResult();
    }
}
