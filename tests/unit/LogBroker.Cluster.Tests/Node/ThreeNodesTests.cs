using System.Diagnostics;
using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>Three brokers with threads: the shipped driver, without a network.</summary>
public sealed class ThreeNodesTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    [Fact]
    public async Task Three_empty_nodes_form_one_cluster_and_a_record_is_on_all_of_them()
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        Assert.Single(cluster.Brokers.Select(b => b!.ClusterId).Distinct());
        TopicDescription topic = await cluster.Create("orders", 3);
        Assert.Equal(3, topic.ReplicationFactor);
        Assert.Equal([0, 1, 2], Enumerable.Range(0, 3).Select(p => cluster.LeaderOf(new TopicPartition("orders", p))).Order());

        ProduceOutcome outcome = await cluster.Produce(Orders, TestBatches.Of(5));
        Assert.Null(outcome.Error);
        Assert.Equal(ReachedDurability.QuorumFsync, outcome.Durability);
        await cluster.Until(() => cluster.Brokers.All(b => HighWatermark(b!) == new Offset(5)));
    }

    [Fact]
    public async Task A_killed_leader_is_replaced_and_what_it_acknowledged_is_there()
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        await cluster.Create("orders", 1);
        Assert.Null((await cluster.Produce(Orders, TestBatches.Of(5))).Error);
        int first = await cluster.WaitForLeader(Orders);
        await cluster.Kill(first);
        ProduceOutcome outcome = await cluster.Produce(Orders, TestBatches.Of(2));
        Assert.Null(outcome.Error);
        Assert.Equal(new Offset(5), outcome.BaseOffset);

        await cluster.Open(first);
        await cluster.Until(() => cluster.Brokers.All(b => HighWatermark(b!) == new Offset(7)));
    }

    [Fact]
    [Guarantee("Acknowledged means durable")]
    public async Task With_one_node_of_three_nothing_is_acknowledged_and_with_two_writes_resume()
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        await cluster.Create("orders", 1);
        Assert.Null((await cluster.Produce(Orders, TestBatches.Of(3))).Error);
        int leader = await cluster.WaitForLeader(Orders);
        int[] others = [.. Enumerable.Range(0, 3).Where(n => n != leader)];
        await cluster.Kill(others[0]);
        await cluster.Kill(others[1]);
        ProduceOutcome alone = await cluster.TryProduce(leader, Orders, TestBatches.Of(1), timeoutMs: 300);
        Assert.NotNull(alone.Error);

        await cluster.Open(others[0]);
        ProduceOutcome again = await cluster.Produce(Orders, TestBatches.Of(2));
        Assert.Null(again.Error);
        Assert.True(again.BaseOffset >= new Offset(3));
    }

    [HeavyFact]
    public async Task Leadership_does_not_return_to_a_preferred_leader_that_is_stopping()
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        await cluster.Create("orders", 3);
        int stopping = await cluster.WaitForLeader(Orders);
        NodeId node = cluster.Brokers[stopping]!.NodeId;
        var clock = Stopwatch.StartNew();
        await cluster.Until(() => clock.ElapsedMilliseconds > 5_500); // reachable for long enough to be preferred again
        await cluster.Brokers[stopping]!.TransferLeadershipsAsync(TestContext.Current.CancellationToken);
        int[] others = [.. Enumerable.Range(0, 3).Where(n => n != stopping)];
        await cluster.Until(() => !IsLeader(cluster, node) // the other nodes learn it a moment later
            && Enumerable.Range(0, 3).All(p => others.Contains(cluster.LeaderOf(new TopicPartition("orders", p)))));
        clock.Restart();
        await cluster.Until(() =>
        {
            Assert.False(IsLeader(cluster, node));
            return clock.ElapsedMilliseconds > 2_500; // two checks for the preferred leader
        });
        Broker leader = cluster.Brokers[await cluster.WaitForLeader(Orders)]!;
        Result<NodeId> moved = await leader.TransferLeader(Orders, node, TestContext.Current.CancellationToken);
        Assert.Equal(ErrorCode.Timeout, moved.Error?.Code);
    }

    private static bool IsLeader(ThreeNodes cluster, NodeId node) =>
        cluster.Brokers.Any(b => b!.DescribeCluster().Partitions.Any(p => p.Leader == node));

    [Fact]
    public async Task Input13_a_batch_for_a_follower_is_refused_with_the_leader_its_address_and_its_epoch()
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        await cluster.Create("orders", 1);
        Assert.Null((await cluster.Produce(Orders, TestBatches.Of(1))).Error);
        int leader = await cluster.WaitForLeader(Orders);
        int follower = (leader + 1) % 3;
        NodeId node = cluster.Brokers[leader]!.NodeId;
        await UntilKnown(cluster, follower, node);
        BrokerError refused = (await cluster.TryProduce(follower, Orders, TestBatches.Of(1))).Error!;
        Assert.Equal(ErrorCode.NotLeader, refused.Code);
        Assert.Equal(node.ToString(), refused.Metadata["leaderNodeId"]);
        Assert.Equal($"127.0.0.1:{8001 + leader}", refused.Metadata["leaderAddress"]);
        Assert.Equal(
            cluster.Brokers[leader]!.DescribeCluster().Partitions.Single(p => p.Name == Orders).LeaderEpoch.ToString(),
            refused.Metadata["leaderEpoch"]);
        Assert.Equal(new Offset(1), HighWatermark(cluster.Brokers[leader]!));
    }

    [Fact]
    [Guarantee("Planned changes lose nothing")]
    public async Task A_wiped_node_copies_everything_and_gets_its_vote_back()
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        await cluster.Create("orders", 1);
        Assert.Null((await cluster.Produce(Orders, TestBatches.Of(4))).Error);
        int wiped = (await cluster.WaitForLeader(Orders) + 1) % 3;
        await cluster.Kill(wiped);
        Assert.Null((await cluster.Produce(Orders, TestBatches.Of(4))).Error);
        cluster.Wipe(wiped);
        await cluster.Open(wiped);
        await cluster.Until(() => HighWatermark(cluster.Brokers[wiped]!) == new Offset(8));
        await cluster.Until(async () =>
        {
            Broker leader = cluster.Brokers[await cluster.WaitForLeader(Orders)]!;
            ClusterDescription described = await leader.DescribeProgress(Orders.Topic, CancellationToken.None);
            return described.Partitions.Single(p => p.Name == Orders).Progress.Count(r => r.HasVotingRights && r.IsInSync) == 3;
        });
        Assert.True(cluster.ReplicaOf(wiped, Orders).HasVotingRights);

        // Its vote counts: when another node stops, the remaining two continue.
        int other = Enumerable.Range(0, 3).First(n => n != wiped && n != cluster.LeaderOf(Orders));
        await cluster.Kill(other);
        Assert.Null((await cluster.Produce(Orders, TestBatches.Of(1))).Error);
    }

    /// <summary>Regression: the follower retries every half second, and logged each attempt.</summary>
    [Fact]
    [Guarantee("Overload does not stop a broker")]
    public async Task A_follower_with_a_full_disk_logs_it_once_and_catches_up_when_space_is_free()
    {
        var log = new RecordingLoggers();
        await using ThreeNodes cluster = await ThreeNodes.Start(log);
        await cluster.Create("orders", 1);
        Assert.Null((await cluster.Produce(Orders, TestBatches.Of(5))).Error);
        int full = (await cluster.WaitForLeader(Orders) + 1) % 3;
        await cluster.Until(() => HighWatermark(cluster.Brokers[full]!) == new Offset(5));
        SimDisk disk = cluster.DiskOf(full);
        disk.TotalBytes -= disk.Space("/data").FreeBytes;
        Assert.Null((await cluster.Produce(Orders, TestBatches.Of(5, 5_000))).Error);
        Assert.Null(cluster.Brokers[full]!.Hosted.Find(Orders, out HostedPartition hosted));
        await cluster.Until(() => hosted.Replica!.Faults.EntriesRefused >= 5);
        Assert.Single(log.Lines, static l => l.Contains("orders/0 could not append all log entries from node", StringComparison.Ordinal));

        disk.TotalBytes = 1L << 40;
        await cluster.Until(() => HighWatermark(cluster.Brokers[full]!) == new Offset(10));
    }

    [Fact]
    public async Task A_leadership_is_transferred_and_a_drained_node_leads_nothing()
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        await cluster.Create("orders", 3);
        int leader = await cluster.WaitForLeader(Orders);
        var to = new NodeId(((leader + 1) % 3) + 1);
        await cluster.MoveLeaderTo(Orders, to);

        Assert.Null(await cluster.AtController(b => b.SetDraining(to, true, CancellationToken.None)));
        Broker drained = cluster.Brokers[to.Value - 1]!;
        await cluster.Until(() => drained.Hosted.Replicas.All(r => !r.View.Serves));
        Assert.Null((await cluster.Produce(Orders, TestBatches.Of(1))).Error);

        // Two draining nodes must not transfer leaderships to each other.
        var second = new NodeId((to.Value % 3) + 1);
        Assert.Null(await cluster.AtController(b => b.SetDraining(second, true, CancellationToken.None)));
        Broker last = cluster.Brokers[second.Value % 3]!;
        await cluster.Until(() => last.Hosted.Replicas.All(r => r.View.Serves));
        Assert.Null((await cluster.Produce(Orders, TestBatches.Of(1))).Error);
    }

    /// <summary>Regression: the transfer returned success, and named either no leader or the old one.</summary>
    [Fact]
    public async Task A_transfer_that_leaves_no_leader_is_an_error()
    {
        using var votes = new ManualResetEventSlim();
        await using ThreeNodes cluster = await ThreeNodes.Start();
        await cluster.Create("orders", 1);
        Assert.Null((await cluster.Produce(Orders, TestBatches.Of(1))).Error);
        await cluster.Until(() => cluster.Brokers.All(b => HighWatermark(b!) == new Offset(1)));
        int leader = await cluster.WaitForLeader(Orders);
        int next = (leader + 1) % 3;
        foreach (int other in (int[])[next, (leader + 2) % 3])
        {
            cluster.StateOf(other).Fault = () =>
            {
                votes.Wait(); // a vote that is not stored is not given
                return null;
            };
        }

        try
        {
            Result<NodeId> moved = await cluster.Brokers[leader]!.TransferLeader(
                Orders, new NodeId(next + 1), TestContext.Current.CancellationToken);
            Assert.Equal(ErrorCode.Timeout, moved.Error?.Code);
        }
        finally
        {
            votes.Set();
        }
    }

    [Fact]
    public async Task Records_deleted_after_a_leader_change_free_their_space_on_every_node()
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        await cluster.Create("orders", 1);
        Assert.Null((await cluster.Produce(Orders, TestBatches.Of(20, 1_000))).Error);
        int leader = await cluster.WaitForLeader(Orders);
        int next = (leader + 1) % 3;
        await cluster.MoveLeaderTo(Orders, new NodeId(next + 1));
        PartitionLog[] logs = [.. cluster.Brokers.Select(b => b!.Hosted.Replicas.Single(r => r.Name == Orders).Log)];
        await cluster.Until(() => logs.All(l => l.Bounds.Durable.Epoch == logs[next].Bounds.Durable.Epoch && !l.IsDirty));
        Assert.All(logs, l => Assert.True(l.SizeBytes > 20_000));
        Result<Offset> deleted = default;
        await cluster.Until(async () =>
        {
            Broker led = cluster.Brokers[await cluster.WaitForLeader(Orders)]!;
            deleted = await led.DeleteRecords(Orders, Offset.None, false, CancellationToken.None);

            // Leadership returns to the preferred leader.
            return deleted.Error?.Code is not (ErrorCode.NotLeader or ErrorCode.OutcomeUnknown);
        });
        Assert.Equal(new Offset(20), deleted.Value);
        await cluster.Until(() => logs.All(l => l.SizeBytes < 200));
        Assert.Equal(new Offset(20), (await cluster.Produce(Orders, TestBatches.Of(1))).BaseOffset);
    }

    [Fact]
    [Guarantee("Planned changes lose nothing")]
    public async Task A_clean_shutdown_transfers_leadership_and_loses_no_acknowledged_record()
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        await cluster.Create("orders", 1);
        Assert.Null((await cluster.Produce(Orders, TestBatches.Of(2))).Error);
        int leader = await cluster.WaitForLeader(Orders);
        Broker broker = cluster.Brokers[leader]!;
        cluster.Brokers[leader] = null;
        await broker.TransferLeadershipsAsync(CancellationToken.None);
        await broker.StopAsync(CancellationToken.None);
        ProduceOutcome outcome = await cluster.Produce(Orders, TestBatches.Of(1));
        Assert.Equal(new Offset(2), outcome.BaseOffset);
    }

    [Fact]
    public async Task A_topic_that_is_deleted_is_gone_from_every_node()
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        await cluster.Create("orders", 2);
        int attempts = 0;
        BrokerError? error = await cluster.AtController(async b =>
        {
            attempts++;
            return (await b.DeleteTopic("orders", null, false, CancellationToken.None)).Error;
        });
        Assert.True(error is null || (attempts > 1 && error.Code == ErrorCode.UnknownTopicOrPartition), error?.ToString());
        await cluster.Until(() => cluster.Brokers.All(b => b!.Topics.Find("orders") is null));
    }

    [Theory]
    [InlineData(4)]
    [InlineData(5)]
    public async Task A_replication_factor_that_the_cluster_cannot_hold_is_refused_with_its_size(int replicas)
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        var command = new CreateTopicCommand("orders", 1, replicas, new Dictionary<string, string>(), "", false);
        BrokerError? refused = await cluster.AtController(async b => (await b.CreateTopic(command, CancellationToken.None)).Error);
        Assert.Equal(ErrorCode.InvalidReplicationFactor, refused?.Code);
        Assert.Contains("the cluster has 3 nodes", refused!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_is_not_the_leader_names_the_leader()
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        await cluster.Create("orders", 1);
        int leader = await cluster.WaitForLeader(Orders);
        int follower = (leader + 1) % 3;
        await UntilKnown(cluster, follower, cluster.Brokers[leader]!.NodeId);
        ProduceOutcome refused = await cluster.TryProduce(follower, Orders, TestBatches.Of(1));
        Assert.Equal(ErrorCode.NotLeader, refused.Error!.Code);
        Assert.Equal($"{leader + 1}", refused.Error.Metadata["leaderNodeId"]);
        Assert.Equal($"127.0.0.1:{8001 + leader}", refused.Error.Metadata["leaderAddress"]);
        Assert.True(refused.Error.Metadata.ContainsKey("leaderEpoch"));
    }

    /// <summary>Waits until a follower has opened the partition and knows its leader.</summary>
    private static Task UntilKnown(ThreeNodes cluster, int follower, NodeId leader) => cluster.Until(
        () => cluster.Brokers[follower]!.DescribeCluster().Partitions.Any(p => p.Name == Orders && p.Leader == leader));

    private static Offset? HighWatermark(Broker broker) =>
        broker.Hosted.Find(Orders, out HostedPartition hosted) is null ? hosted.Replica!.Log.Bounds.HighWatermark : null;
}
