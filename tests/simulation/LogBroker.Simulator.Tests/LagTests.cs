using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>Lag and in-sync replicas (R61), and the leaders' progress reports (R62).</summary>
[Guarantee("Planned changes lose nothing")]
public sealed class LagTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    private readonly Script _script = Script.Start(nodes: 3);
    private readonly SimNode _leader;
    private readonly SimNode _follower;
    private readonly SimNode _third;

    public LagTests()
    {
        _script.Create(Orders.Topic);
        _script.Send(Orders, _script.Batch(50));
        _script.Run(7_000);
        _leader = _script.Cluster.Node(LocationAt(_script.Node(1)).Leader);
        _follower = _script.Cluster.Nodes.First(n => n != _leader);
        _third = _script.Cluster.Nodes.Last(n => n != _leader);
    }

    private SimNetwork Network => _script.Cluster.Network;

    /// <summary>
    /// The reported lag grew for as long as the load lasted. Kafka also counted followers as lagging if they never reached the newest log
    /// end (KAFKA-4485).
    /// </summary>
    [Fact]
    public void AFollowerThatAlwaysLacksTheNewestRecordHardlyLags()
    {
        WithholdFetchesOf(_follower);
        _script.Send(Orders, _script.Batch(1), _leader.Id);
        _script.Run(100);
        for (int i = 0; i < 40; i++)
        {
            // The follower's reports arrive only after the next batch.
            _script.Send(Orders, _script.Batch(1), _leader.Id);
            Network.Release();
            WithholdFetchesOf(_follower);
            _script.Run(100);
            ReplicaProgress progress = ProgressOf(_follower);
            Assert.True(progress is { IsInSync: true, LagRecords: > 0, LagMs: < 500 }, $"after {i} batches: {progress}");
        }
    }

    /// <summary>A replica that lacked up to 10,000 records was in sync, whatever their age.</summary>
    [Fact]
    public void AFollowerThatLacksOneRecordForTwoSecondsIsNotInSync()
    {
        WithholdFetchesOf(_follower);
        _script.Send(Orders, _script.Batch(1), _leader.Id);
        _script.Run(1_800);
        Assert.Contains(_follower.Id, LocationAt(_leader).InSync);
        _script.Run(300);
        Assert.DoesNotContain(_follower.Id, LocationAt(_leader).InSync);

        _script.Run(20_000);
        ReplicaProgress progress = ProgressOf(_follower);
        Assert.Equal((false, 1), (progress.IsInSync, progress.LagRecords));
        Assert.InRange(progress.LagMs, 22_100, 22_300);
        Assert.DoesNotContain(_follower.Id, LocationAt(_third).InSync);
    }

    /// <summary>Redpanda reported an idle partition as under-replicated until its next record (redpanda-data/redpanda#13358).</summary>
    [Fact]
    public void AFollowerThatCatchesUpIsInSyncWithoutAnotherRecord()
    {
        FallBehind(_follower);
        Network.Release();
        _script.Run(500);
        Assert.All(_script.Cluster.Nodes, node => Assert.Equal(3, LocationAt(node).InSync.Count));
        Assert.Equal(new ReplicaProgress(_follower.Id, true, 0, 0, true), ProgressOf(_follower));
    }

    [Fact]
    public void TheLagOfAFollowerThatStaysAwayUnderLoadIsTheAgeOfTheFirstRecordItMissed()
    {
        _follower.Kill(LossMode.KeepAll);
        long sinceTicks = _script.Cluster.Scheduler.NowTicks;
        for (int i = 0; i < 2 * RecentAppends.MarksMax; i++)
        {
            _script.Send(Orders, _script.Batch(1), _leader.Id);
            _script.Run(RecentAppends.ResolutionMs);
        }

        long awayMs = (_script.Cluster.Scheduler.NowTicks - sinceTicks) / TimeSpan.TicksPerMillisecond;
        Assert.InRange(ProgressOf(_follower).LagMs, awayMs - 1_000, awayMs + 1_000);
    }

    [Fact]
    public void LeadershipIsNotTransferredToAFollowerThatIsNotInSync()
    {
        FallBehind(_follower);
        bool hasPaused = false;
        Task<Result<NodeId>>? transfer = null;
        _leader.Call(broker => transfer = broker.TransferLeader(Orders, _follower.Id, CancellationToken.None).AsTask());
        _script.RunUntil(() =>
        {
            hasPaused |= !ReplicaAt(_leader)!.View.Serves;
            return transfer is { IsCompleted: true };
        });
        Assert.False(hasPaused, "producers waited for a successor that lags");
        Assert.Equal(_leader.Id, LocationAt(_leader).Leader);
    }

    [Fact]
    public void AFollowerThatReturnsMustFirstReachTheEndThatTheLogHadThen()
    {
        DirectoryId directory = _follower.Broker!.Self.Directory;
        PartitionId id = ReplicaAt(_leader)!.Id;
        _follower.Kill(LossMode.KeepAll);
        _script.Send(Orders, _script.Batch(1), _leader.Id);
        Network.Withholds = m =>
            m is PartitionMessage { Message: FetchResult r } p && p.Partition == id && r.RequesterDirectory == directory;
        _follower.Start();
        _script.RunUntil(() => Network.Withheld.Count > 0 && _leader.Broker!.Nodes.Count == 3);
        ReplicaProgress progress = ProgressOf(_follower);
        Assert.True(progress is { IsInSync: false, LagRecords: 1, LagMs: < VoterLag.InSyncLagMs }, progress.ToString());

        Network.Release();
        _script.RunUntil(() => LocationAt(_leader).InSync.Count == 3);
    }

    /// <summary>The leader kept reporting the progress of the lost data directory, so an operator stopped the next node.</summary>
    [Fact]
    public void AWipedReplicaIsNotInSyncBeforeItHasItsVote()
    {
        PartitionId id = ReplicaAt(_leader)!.Id;
        Network.Withholds = m => m is PartitionMessage { Message: FetchRequest { HasVotingRights: false } } p && p.Partition == id;
        _follower.Kill(LossMode.KeepAll);
        _follower.Wipe(disk: true, store: true);
        _script.Cluster.Checks.Exempt(_follower.Id);
        _follower.Start();
        _script.RunUntil(() => Network.Withheld.Count > 0 && _leader.Broker!.Nodes.Count == 3);
        _script.Run(1_500);
        Assert.False(ProgressOf(_follower).IsInSync);

        Network.Release();
        _script.RunUntil(() => LocationAt(_leader).InSync.Count == 3);
        Assert.True(ReplicaAt(_follower)!.HasVotingRights);
    }

    /// <summary>For a second after an election, operators saw no replica in sync, and Kafka's clients saw all.</summary>
    [Fact]
    public void ANewLeaderIsInSyncAtOnceAndAFollowerThatLagsNeverIs()
    {
        FallBehind(_follower);
        _leader.Call(broker => broker.TransferLeader(Orders, _third.Id, CancellationToken.None).AsTask());
        _script.RunUntil(() =>
        {
            Assert.All(_script.Cluster.Nodes, node => Assert.DoesNotContain(_follower.Id, LocationAt(node).InSync));
            ClusterPartition described = _third.Broker!.DescribeCluster().Partitions.Single(p => p.Name == Orders);
            Assert.True(described.Leader != _third.Id || described.Progress.Any(p => p.Node == _third.Id && p.IsInSync));
            return _script.Cluster.Nodes.All(node => LocationAt(node).Leader == _third.Id && LocationAt(node).InSync.Count == 2);
        });
    }

    [Fact]
    public void ALeaderWhoseLoopHangsReportsNoProgress()
    {
        _leader.LoopsHang = true;
        Assert.Empty(Describe().Progress);
    }

    [Fact]
    public void ANodeWaitsForWhatTheLeaderReportsAfterTheRequest()
    {
        WithholdFetchesOf(_follower);
        _script.Send(Orders, _script.Batch(1), _leader.Id);
        _script.RunUntil(() => LocationAt(_leader).InSync.Count == 2);
        Assert.Equal(3, LocationAt(_third).InSync.Count);

        Assert.Equal(3, AwaitReportsAt(_third).Count);
        Assert.DoesNotContain(_follower.Id, LocationAt(_third).InSync);
    }

    [Fact]
    public void ALeaderWhosePartitionListIsLostDoesNotCountAsHavingReported()
    {
        DirectoryId directory = _follower.Broker!.Self.Directory;
        Network.Withholds = m => m is LeadershipsReport || (m is PartitionMessage { Message: FetchRequest } p && p.Directory == directory);
        _script.Send(Orders, _script.Batch(1), _leader.Id);
        _script.Run(2_500);
        Assert.DoesNotContain(_leader.Id, AwaitReportsAt(_third));
    }

    private static PartitionLocation LocationAt(SimNode node) => node.Broker!.Locate(Orders.Topic)!.Partitions[0];

    private static PartitionReplica? ReplicaAt(SimNode node) => node.Broker?.Hosted.Find(Orders.Topic)?.Partitions[0].Replica;

    private void WithholdFetchesOf(SimNode node)
    {
        DirectoryId directory = node.Broker!.Self.Directory;
        PartitionId id = ReplicaAt(node)!.Id;
        Network.Withholds = m => m is PartitionMessage { Message: FetchRequest } p && p.Partition == id && p.Directory == directory;
    }

    private void FallBehind(SimNode node)
    {
        WithholdFetchesOf(node);
        _script.Send(Orders, _script.Batch(1), _leader.Id);
        _script.Run(3_000);
        Assert.False(ProgressOf(node).IsInSync);
    }

    private ReplicaProgress ProgressOf(SimNode node) => Describe().Progress.Single(p => p.Node == node.Id);

    private ClusterPartition Describe() =>
        Call(_leader, broker => broker.DescribeProgress(Orders.Topic, CancellationToken.None)).Partitions.Single(p => p.Name == Orders);

    private IReadOnlySet<NodeId> AwaitReportsAt(SimNode node) => Call(node, broker => broker.AwaitLeaderReports(CancellationToken.None));

    private T Call<T>(SimNode node, Func<Broker, Task<T>> call)
    {
        Task<T>? task = null;
        node.Call(broker => task = call(broker));
        _script.RunUntil(() => task is { IsCompleted: true });
        return task!.Result;
    }
}
