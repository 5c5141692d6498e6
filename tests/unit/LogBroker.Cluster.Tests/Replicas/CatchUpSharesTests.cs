using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>
/// Small fetch responses slow one partition down, and large ones for thousands of partitions take all memory (redpanda#2135).
/// The test with three nodes needs real threads, because it checks which thread reads.
/// </summary>
public sealed class CatchUpSharesTests
{
    private const int MiB = 1024 * 1024;

    private static readonly ClusterSettings Settings = new() { Nodes = [], ClientAddress = () => "" };
    private static readonly TopicId Topic = new(Guid.NewGuid());

    private readonly CatchUpShares _shares = new();

    [Theory]
    [InlineData(1, 4 * MiB)]
    [InlineData(8, 2 * MiB)]
    [InlineData(1_000, MiB)]
    public void Partitions_that_catch_up_at_one_node_share_its_bytes(int partitions, int bytes)
    {
        RequestAll(partitions, nowMs: 900);
        Assert.Equal(bytes, RequestShare(node: 2, partition: 0, nowMs: 1_100));
    }

    [Fact]
    public void Other_nodes_and_caught_up_partitions_do_not_reduce_a_share()
    {
        RequestAll(100, nowMs: 0);
        Assert.Equal(4 * MiB, RequestShare(node: 3, partition: 0, nowMs: 0));
        Assert.Equal(4 * MiB, RequestShare(node: 2, partition: 0, nowMs: 2_000));
    }

    /// <summary>
    /// Regression: lag was counted only in records, so gigabytes of large records were read on the loop that partitions share.
    /// </summary>
    [HeavyFact]
    public async Task A_follower_that_lacks_a_few_large_records_is_served_off_the_partition_loop()
    {
        var orders = new TopicPartition("orders", 0);
        await using ThreeNodes cluster = await ThreeNodes.Start();
        await cluster.Create(orders.Topic, 1, ("segment.bytes", "8388608"));
        int leader = await cluster.WaitForLeader(orders);
        int away = (leader + 1) % 3;
        await cluster.Kill(away);
        for (int i = 0; i < 24; i++)
        {
            Assert.Null((await cluster.Produce(orders, TestBatches.Of(1, valueBytes: 1_000_000))).Error);
        }

        int coldReads = 0;
        cluster.DiskOf(leader).Fault = (_, _) =>
        {
            Interlocked.Add(ref coldReads, Thread.CurrentThread.Name?.StartsWith("cold-reads", StringComparison.Ordinal) == true ? 1 : 0);
            return null;
        };
        await cluster.Open(away);
        await cluster.Until(() => cluster.Brokers[away]!.Hosted.Find(orders, out HostedPartition hosted) is null
            && hosted.Replica!.Log.Bounds.HighWatermark == new Offset(24));
        Assert.True(coldReads > 0);
    }

    private void RequestAll(int partitions, long nowMs)
    {
        for (int partition = 0; partition < partitions; partition++)
        {
            RequestShare(node: 2, partition, nowMs);
        }
    }

    private int RequestShare(int node, int partition, long nowMs) =>
        _shares.BytesMax(new NodeId(node), new PartitionId(Topic, partition), Settings, nowMs);
}
