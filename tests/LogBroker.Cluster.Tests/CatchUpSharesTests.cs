using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>Small answers make one partition slow, and large ones for thousands take all memory (redpanda#2135).</summary>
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
        AskAll(partitions, nowMs: 900);
        Assert.Equal(bytes, Ask(node: 2, partition: 0, nowMs: 1_100));
    }

    [Fact]
    public void Neither_other_nodes_count_nor_partitions_that_have_caught_up()
    {
        AskAll(100, nowMs: 0);
        Assert.Equal(4 * MiB, Ask(node: 3, partition: 0, nowMs: 0));
        Assert.Equal(4 * MiB, Ask(node: 2, partition: 0, nowMs: 2_000));
    }

    private void AskAll(int partitions, long nowMs)
    {
        for (int partition = 0; partition < partitions; partition++)
        {
            Ask(node: 2, partition, nowMs);
        }
    }

    private int Ask(int node, int partition, long nowMs) =>
        _shares.BytesMax(new NodeId(node), new PartitionId(Topic, partition), Settings, nowMs);
}
