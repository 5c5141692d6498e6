using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>The reports of nodes that wait to stop (R28) or are stopping (R62).</summary>
public sealed class StoppingNodeTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    private readonly Script _script = Script.Start(nodes: 3);
    private readonly SimNode _leader;
    private readonly SimNode _second;
    private readonly SimNode _third;

    public StoppingNodeTests()
    {
        _script.Create(Orders.Topic);
        _script.Send(Orders, _script.Batch(50));
        _script.Run(7_000);
        _leader = _script.Cluster.Node(_script.Node(1).Broker!.Locate(Orders.Topic)!.Partitions[0].Leader);
        _second = _script.Cluster.Nodes.First(n => n != _leader);
        _third = _script.Cluster.Nodes.Last(n => n != _leader);
        _second.Broker!.SetWaitingToStop(true);
    }

    private Broker Leader => _leader.Broker!;

    [Fact]
    public void OnlyReachablePeersMustWait()
    {
        AwaitHeartbeats();
        Assert.False(Leader.AreAllPeersWaitingToStop);
        _third.Kill(LossMode.KeepAll);
        _script.RunUntil(() => Leader.AreAllPeersWaitingToStop);
    }

    /// <summary>Its heartbeats set <c>leaving</c> too.</summary>
    [Fact]
    public void AnUnhealthyPeerNeitherWaitsNorStops()
    {
        _script.KeepWriting(Orders);
        _third.SyncsHang = true;
        _script.RunUntil(() => Leader.Cluster.Metadata.Replica.Context.Env.Peers.Liveness!.HasUnhealthyPeer);
        Assert.False(Leader.AreAllPeersWaitingToStop);
        Assert.False(Leader.IsStopping(_third.Id));

        _third.Broker!.SetWaitingToStop(true);
        _script.RunUntil(() => Leader.AreAllPeersWaitingToStop);
    }

    [Fact]
    public void AWaitingPeerIsReportedAsInSyncAndAStoppingOneIsNot()
    {
        _third.Call(broker => broker.TransferLeadershipsAsync(CancellationToken.None));
        AwaitHeartbeats();
        ClusterPartition partition = Leader.DescribeCluster().Partitions.Single(p => p.Name == Orders);
        Assert.Equal([_third.Id], partition.Progress.Where(p => !p.IsInSync).Select(p => p.Node));
        Assert.True(Leader.AreAllPeersWaitingToStop);
    }

    private void AwaitHeartbeats()
    {
        Task<IReadOnlySet<NodeId>>? reports = null;
        _leader.Call(broker => reports = broker.AwaitLeaderReports(CancellationToken.None));
        _script.RunUntil(() => reports is { IsCompleted: true });
    }
}
