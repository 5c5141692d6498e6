using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>One degraded node does not block clients. If all nodes are degraded, they keep their leaderships.</summary>
public sealed class SickNodeTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    private readonly Script _script = Script.Start(nodes: 3);
    private readonly SimNode _leader;
    private readonly SimNode _follower;

    public SickNodeTests()
    {
        _script.Create(Orders.Topic);
        _script.Send(Orders, _script.Batch(50));
        _script.Run(7_000);
        _leader = _script.Cluster.Node(PlaceAt(_script.Node(1)).Leader);
        _follower = _script.Cluster.Nodes.First(n => n != _leader);
    }

    /// <summary>In LavinMQ such a leader stayed, because its heartbeats needed no disk (cloudamqp/lavinmq#2151).</summary>
    [Theory]
    [InlineData(Sickness.SyncsHang)]
    [InlineData(Sickness.LoopsHang)]
    [InlineData(Sickness.FullDisk)]
    internal void ASickLeaderIsReplacedAndLeadsAgainAfterItsRecovery(Sickness sickness)
    {
        var heartbeats = new List<Heartbeat>();
        _script.Cluster.Network.Sending = (from, _, sent) => heartbeats.AddRange(from.Node == _leader.Id && sent is Heartbeat h ? [h] : []);
        (_leader.SyncsHang, _leader.LoopsHang) = (sickness == Sickness.SyncsHang, sickness == Sickness.LoopsHang);
        _leader.Disk.TotalBytes -= sickness == Sickness.FullDisk ? _leader.Disk.Space("/").FreeBytes : 0;
        _script.Send(Orders, _script.Batch(1_000));
        _script.Run(5_000);
        PartitionLocation replaced = PlaceAt(_follower);
        Assert.NotEqual(_leader.Id, replaced.Leader);
        Assert.Equal(replaced.Leader, PlaceAt(_leader).Leader);

        // Kafka's clients get this as a hint with NOT_LEADER_OR_FOLLOWER, and librdkafka then requests no metadata.
        KnownPartition hint = _leader.Broker!.Find(Orders);
        Assert.Equal((replaced.Leader, replaced.LeaderEpoch), (hint.Leader, hint.LeaderEpoch));
        Assert.NotEqual(NodeCondition.Healthy, heartbeats[^1].Condition);
        Assert.False(_leader.Broker.Health.NeedsRestart);

        _script.Run(30_000);
        Assert.Equal(sickness == Sickness.LoopsHang, _leader.Broker.Health.NeedsRestart);
        (_leader.SyncsHang, _leader.LoopsHang) = (false, false);
        _leader.FreeSpace();
        _script.Run(10_000);
        Assert.Equal(replaced.LeaderEpoch, PlaceAt(_follower).LeaderEpoch);
        Assert.Equal(BrokerHealth.Good, _leader.Broker.Health);
        _script.RunUntil(() => PlaceAt(_follower).Leader == _leader.Id);
    }

    /// <summary>Its replica of the metadata log does not run, so it still believes that it leads.</summary>
    [Fact]
    public void AHangingControllerSendsItsRequestsToItsSuccessor()
    {
        SimNode former = _script.Cluster.Node(_leader.Broker!.Controller);
        Broker other = _script.Cluster.Nodes.First(node => node != former).Broker!;
        former.LoopsHang = true;
        _script.KeepWriting(Orders);
        _script.RunUntil(() => other.Controller != former.Id && other.Controller != NodeId.None);
        _script.RunUntil(() => former.Broker!.Controller == other.Controller);
        Assert.False(former.Broker!.Cluster.IsController);

        former.Call(broker => broker.Groups.FindCoordinator("group", default).AsTask());
        _script.RunUntil(() => other.Topics.Find(OffsetsTopic.Name) is not null);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void LeadershipsDoNotFlapWhenAllDisksAreFullOrSlow(bool areFull)
    {
        _script.KeepWriting(Orders);
        _script.Run(1_000);
        Epoch before = PlaceAt(_follower).LeaderEpoch;
        foreach (SimNode node in _script.Cluster.Nodes)
        {
            node.Disk.TotalBytes -= areFull ? node.Disk.Space("/").FreeBytes : 0;
            node.Pace = areFull ? node.Pace : new SimPace { DiskTicksMin = SimScheduler.Ms(2_000), DiskTicksMax = SimScheduler.Ms(6_000) };
        }

        _script.Run(60_000);
        Assert.Equal(before, PlaceAt(_follower).LeaderEpoch);
        Assert.All(_script.Cluster.Nodes, n => Assert.False(n.Broker!.Health.ShouldBeAvoided));
    }

    [Fact]
    public void AnIsolatedFollowerServesItsRecordsAndThenRedirectsConsumers()
    {
        foreach (SimNode other in _script.Cluster.Nodes.Where(n => n != _follower))
        {
            _script.Cluster.Network.Cut(other.Id, _follower.Id, resets: false);
        }

        _script.RunUntil(() => _follower.Broker!.Health.ShouldBeAvoided);
        var fetch = new FetchCommand([new(Orders, Offset.Zero, 4096, Epoch.None)], 1, 4096, 0) { AllowsFollower = true };
        using FetchedSlices stored = _script.RequestOnce(_follower.Id.Value, b => b.Fetch(fetch, default))!.Value.Value;
        Assert.Null(stored.Items[0].Error);
        fetch = fetch with { Items = [new(Orders, new Offset(50), 4096, Epoch.None)] };
        using FetchedSlices atEnd = _script.RequestOnce(_follower.Id.Value, b => b.Fetch(fetch, default))!.Value.Value;
        Assert.Equal(ErrorCode.NotLeader, atEnd.Items[0].Error?.Code);
        Assert.Equal(ErrorCode.NotLeader, _follower.Broker!.DescribeTopic("made-meanwhile").Error?.Code);
        Assert.Equal(BrokerHealth.Good, _leader.Broker!.Health);
    }

    [Fact]
    public void ANodeWithANewDiskNeverReportsAnExistingTopicAsUnknown()
    {
        _follower.Kill(LossMode.KeepAll);
        _follower.Wipe(disk: true, store: true);
        _script.Cluster.Checks.Exempt(_follower.Id);
        _follower.Start();
        for (int i = 0; i < 200_000 && _follower.Broker is not { NotReady: null }; i++)
        {
            Assert.NotEqual(ErrorCode.UnknownTopicOrPartition, _follower.Broker?.DescribeTopic(Orders.Topic).Error?.Code);
            _script.Run(0.05);
        }

        Assert.Null(_follower.Broker!.NotReady);
        Assert.True(_follower.Broker.DescribeTopic(Orders.Topic).IsOk);
    }

    [Fact]
    public void TheLagOfADeadLeaderCountsOnlyRecordsWrittenAfterItDied()
    {
        _leader.Kill(LossMode.KeepAll);
        _script.Send(Orders, _script.Batch(7));
        _script.Run(2_000);
        Broker successor = _script.Cluster.Node(PlaceAt(_follower).Leader).Broker!;
        ReplicaProgress dead = successor.Hosted.Find(Orders.Topic)!.Partitions[0].Replica!.Progress.Single(p => p.Node == _leader.Id);
        Assert.Equal((false, 7), (dead.IsInSync, dead.LagRecords));
    }

    private static PartitionLocation PlaceAt(SimNode node) => node.Broker!.Locate(Orders.Topic)!.Partitions[0];
}
