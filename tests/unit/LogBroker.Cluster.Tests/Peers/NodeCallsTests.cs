using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>
/// Calls between the listeners of different nodes, and each node's knowledge of remote partitions. The calls need real threads, because
/// a node handles them concurrently on the thread pool.
/// </summary>
public sealed class NodeCallsTests
{
    private static readonly NodeId Second = new(2);

    [Fact]
    public async Task A_listener_responds_to_a_call_from_another_node()
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        INodeCalls calls = cluster.Brokers[0]!.NodeCalls;
        Result<ReadOnlyMemory<byte>> silent = await calls.Forward(Second, new byte[] { 1 }, CancellationToken.None);
        Assert.True(silent.Value.IsEmpty); // that node has no handler yet

        cluster.Brokers[1]!.NodeCalls.SetHandler(1, (request, _) =>
            Task.FromResult<ReadOnlyMemory<byte>>(new byte[] { (byte)(request.Span[1] + 1) }));
        Result<ReadOnlyMemory<byte>>[] responses = await Task.WhenAll(Enumerable.Range(0, 50).Select(
            i => calls.Forward(Second, new byte[] { 1, (byte)i }, CancellationToken.None).AsTask()));
        Assert.Equal(Enumerable.Range(1, 50), responses.Select(a => (int)a.Value.Span[0]));
        Assert.True((await calls.Forward(Second, new byte[] { 2, 0 }, CancellationToken.None)).Value.IsEmpty);

        byte[] tooLarge = new byte[INodeCalls.RequestBytesMax + 1];
        Assert.Equal(ErrorCode.LimitExceeded, (await calls.Forward(Second, tooLarge, CancellationToken.None)).Error!.Code);
        await cluster.Kill(1);
        await cluster.Until(() => !cluster.Brokers[0]!.Nodes.Any(n => n.Node == Second));
        Assert.Equal(ErrorCode.NotLeader, (await calls.Forward(Second, new byte[] { 1 }, CancellationToken.None)).Error!.Code);
    }

    [Fact]
    public void Every_node_knows_the_leader_its_epoch_and_the_in_sync_replicas()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("orders", 1);
        cluster.Until(() => PlacesOf(cluster) is [{ InSync.Count: 3 }]);
        PartitionLocation before = PlacesOf(cluster)[0];
        Assert.NotEqual(Epoch.None, before.LeaderEpoch);

        cluster.Kill(before.Leader.Value - 1);
        cluster.Until(() => PlacesOf(cluster) is [{ Leader.Value: > 0, InSync.Count: 2 }]);
        PartitionLocation after = PlacesOf(cluster)[0];
        Assert.True(after.LeaderEpoch > before.LeaderEpoch);
        Assert.DoesNotContain(before.Leader, after.InSync);
        Assert.Equal(before.Replicas, after.Replicas);
    }

    /// <summary>The distinct locations that the running nodes report for the partition.</summary>
    private static PartitionLocation[] PlacesOf(SimThreeNodes cluster) =>
    [
        .. cluster.Brokers.Where(b => b is not null).Select(b => b!.Locate("orders")).Select(t => t is null ? default : t.Partitions[0])
            .DistinctBy(p => (p.Leader, p.LeaderEpoch, string.Join(',', p.InSync ?? []))),
    ];
}
