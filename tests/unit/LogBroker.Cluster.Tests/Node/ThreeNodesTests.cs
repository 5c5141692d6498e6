using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>Replication, failover and leadership transfers on three nodes.</summary>
public sealed class ThreeNodesTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    [Fact]
    public void Three_empty_nodes_form_one_cluster_and_a_record_is_on_all_of_them()
    {
        using var cluster = SimThreeNodes.Start();
        Assert.Single(cluster.Brokers.Select(b => b!.ClusterId).Distinct());
        TopicDescription topic = cluster.Create("orders", 3);
        Assert.Equal(3, topic.ReplicationFactor);
        Assert.Equal([0, 1, 2], Enumerable.Range(0, 3).Select(p => cluster.LeaderOf(new TopicPartition("orders", p))).Order());

        ProduceOutcome outcome = cluster.Produce(Orders, TestBatches.Of(5));
        Assert.Null(outcome.Error);
        Assert.Equal(ReachedDurability.QuorumFsync, outcome.Durability);
        cluster.Until(() => cluster.Brokers.All(b => HighWatermark(b!) == new Offset(5)));
    }

    [Fact]
    public void A_killed_leader_is_replaced_and_what_it_acknowledged_is_there()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("orders", 1);
        Assert.Null(cluster.Produce(Orders, TestBatches.Of(5)).Error);
        int first = cluster.WaitForLeader(Orders);
        cluster.Kill(first);
        ProduceOutcome outcome = cluster.Produce(Orders, TestBatches.Of(2));
        Assert.Null(outcome.Error);
        Assert.Equal(new Offset(5), outcome.BaseOffset);

        cluster.Open(first);
        cluster.Until(() => cluster.Brokers.All(b => HighWatermark(b!) == new Offset(7)));
    }

    [Fact]
    [Guarantee("Acknowledged means durable")]
    public void With_one_node_of_three_nothing_is_acknowledged_and_with_two_writes_resume()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("orders", 1);
        Assert.Null(cluster.Produce(Orders, TestBatches.Of(3)).Error);
        int leader = cluster.WaitForLeader(Orders);
        int[] others = [.. Enumerable.Range(0, 3).Where(n => n != leader)];
        cluster.Kill(others[0]);
        cluster.Kill(others[1]);
        ProduceOutcome alone = cluster.TryProduce(leader, Orders, TestBatches.Of(1), timeoutMs: 300);
        Assert.NotNull(alone.Error);

        cluster.Open(others[0]);
        ProduceOutcome again = cluster.Produce(Orders, TestBatches.Of(2));
        Assert.Null(again.Error);
        Assert.True(again.BaseOffset >= new Offset(3));
    }

    [Fact]
    public void Leadership_does_not_return_to_a_preferred_leader_that_is_stopping()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("orders", 3);
        int stopping = cluster.WaitForLeader(Orders);
        NodeId node = cluster.Brokers[stopping]!.NodeId;
        cluster.RunFor(TimeSpan.FromSeconds(5.5)); // reachable for long enough to be preferred again
        cluster.Call(stopping, b => b.TransferLeadershipsAsync(CancellationToken.None));
        int[] others = [.. Enumerable.Range(0, 3).Where(n => n != stopping)];
        cluster.Until(() => !IsLeader(cluster, node) // the other nodes learn it a moment later
            && Enumerable.Range(0, 3).All(p => others.Contains(cluster.LeaderOf(new TopicPartition("orders", p)))));
        TimeSpan end = cluster.Elapsed + TimeSpan.FromSeconds(2.5); // two checks for the preferred leader
        cluster.Until(() =>
        {
            Assert.False(IsLeader(cluster, node));
            return cluster.Elapsed > end;
        });
        Result<NodeId> moved = cluster.Call(cluster.WaitForLeader(Orders), b => b.TransferLeader(Orders, node, CancellationToken.None));
        Assert.Equal(ErrorCode.Timeout, moved.Error?.Code);
    }

    private static bool IsLeader(SimThreeNodes cluster, NodeId node) =>
        cluster.Brokers.Any(b => b!.DescribeCluster().Partitions.Any(p => p.Leader == node));

    [Fact]
    public void Input13_a_batch_for_a_follower_is_refused_with_the_leader_its_address_and_its_epoch()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("orders", 1);
        Assert.Null(cluster.Produce(Orders, TestBatches.Of(1)).Error);
        int leader = cluster.WaitForLeader(Orders);
        int follower = (leader + 1) % 3;
        NodeId node = cluster.Brokers[leader]!.NodeId;
        UntilKnown(cluster, follower, node);
        BrokerError refused = cluster.TryProduce(follower, Orders, TestBatches.Of(1)).Error!;
        Assert.Equal(ErrorCode.NotLeader, refused.Code);
        Assert.Equal(node.ToString(), refused.Metadata["leaderNodeId"]);
        Assert.Equal(SimThreeNodes.ClientAddressOf(leader), refused.Metadata["leaderAddress"]);
        Assert.Equal(
            cluster.Brokers[leader]!.DescribeCluster().Partitions.Single(p => p.Name == Orders).LeaderEpoch.ToString(),
            refused.Metadata["leaderEpoch"]);
        Assert.Equal(new Offset(1), HighWatermark(cluster.Brokers[leader]!));
    }

    [Fact]
    [Guarantee("Planned changes lose nothing")]
    public void A_wiped_node_copies_everything_and_gets_its_vote_back()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("orders", 1);
        Assert.Null(cluster.Produce(Orders, TestBatches.Of(4)).Error);
        int wiped = (cluster.WaitForLeader(Orders) + 1) % 3;
        cluster.Kill(wiped);
        Assert.Null(cluster.Produce(Orders, TestBatches.Of(4)).Error);
        cluster.Wipe(wiped);
        cluster.Open(wiped);
        cluster.Until(() => HighWatermark(cluster.Brokers[wiped]!) == new Offset(8));
        cluster.Until(() =>
        {
            int leader = cluster.WaitForLeader(Orders);
            ClusterDescription described = cluster.Call(leader, b => b.DescribeProgress(Orders.Topic, CancellationToken.None));
            return described.Partitions.Single(p => p.Name == Orders).Progress.Count(r => r.HasVotingRights && r.IsInSync) == 3;
        });
        Assert.True(cluster.ReplicaOf(wiped, Orders).HasVotingRights);

        // Its vote counts: when another node stops, the remaining two continue.
        int other = Enumerable.Range(0, 3).First(n => n != wiped && n != cluster.LeaderOf(Orders));
        cluster.Kill(other);
        Assert.Null(cluster.Produce(Orders, TestBatches.Of(1)).Error);
    }

    /// <summary>Regression: the follower retries every half second, and logged each attempt.</summary>
    [Fact]
    [Guarantee("Overload does not stop a broker")]
    public void A_follower_with_a_full_disk_logs_it_once_and_catches_up_when_space_is_free()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("orders", 1);
        Assert.Null(cluster.Produce(Orders, TestBatches.Of(5)).Error);
        int full = (cluster.WaitForLeader(Orders) + 1) % 3;
        cluster.Until(() => HighWatermark(cluster.Brokers[full]!) == new Offset(5));
        SimDisk disk = cluster.Nodes[full].Disk;
        disk.TotalBytes -= disk.Space("/data").FreeBytes;
        Assert.Null(cluster.Produce(Orders, TestBatches.Of(5, 5_000)).Error);
        Assert.Null(cluster.Brokers[full]!.Hosted.Find(Orders, out HostedPartition hosted));
        cluster.Until(() => hosted.Replica!.Faults.EntriesRefused >= 5);
        Assert.Single(
            cluster.Log.Lines, static l => l.Contains("orders/0 could not append all log entries from node", StringComparison.Ordinal));

        disk.TotalBytes = 1L << 40;
        cluster.Until(() => HighWatermark(cluster.Brokers[full]!) == new Offset(10));
    }

    [Fact]
    public void A_leadership_is_transferred_and_a_drained_node_leads_nothing()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("orders", 3);
        int leader = cluster.WaitForLeader(Orders);
        var to = new NodeId(((leader + 1) % 3) + 1);
        cluster.MoveLeaderTo(Orders, to);

        Assert.Null(cluster.AtController(b => b.SetDraining(to, true, CancellationToken.None)));
        Broker drained = cluster.Brokers[to.Value - 1]!;
        cluster.Until(() => drained.Hosted.Replicas.All(r => !r.View.Serves));
        Assert.Null(cluster.Produce(Orders, TestBatches.Of(1)).Error);

        // Two draining nodes must not transfer leaderships to each other.
        var second = new NodeId((to.Value % 3) + 1);
        Assert.Null(cluster.AtController(b => b.SetDraining(second, true, CancellationToken.None)));
        Broker last = cluster.Brokers[second.Value % 3]!;
        cluster.Until(() => last.Hosted.Replicas.All(r => r.View.Serves));
        Assert.Null(cluster.Produce(Orders, TestBatches.Of(1)).Error);
    }

    /// <summary>Regression: the transfer returned success, and named either no leader or the old one.</summary>
    [Fact]
    public void A_transfer_that_leaves_no_leader_is_an_error()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("orders", 1);
        Assert.Null(cluster.Produce(Orders, TestBatches.Of(1)).Error);
        cluster.Until(() => cluster.Brokers.All(b => HighWatermark(b!) == new Offset(1)));
        int leader = cluster.WaitForLeader(Orders);
        int next = (leader + 1) % 3;
        foreach (int other in (int[])[next, (leader + 2) % 3])
        {
            cluster.Nodes[other].SyncsHang = true; // a vote that is not stored is not given
        }

        Result<NodeId> moved = cluster.Call(leader, b => b.TransferLeader(Orders, new NodeId(next + 1), CancellationToken.None));
        Assert.Equal(ErrorCode.Timeout, moved.Error?.Code);
    }

    [Fact]
    public void Records_deleted_after_a_leader_change_free_their_space_on_every_node()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("orders", 1);
        Assert.Null(cluster.Produce(Orders, TestBatches.Of(20, 1_000)).Error);
        int leader = cluster.WaitForLeader(Orders);
        int next = (leader + 1) % 3;
        cluster.MoveLeaderTo(Orders, new NodeId(next + 1));
        PartitionLog[] logs = [.. cluster.Brokers.Select(b => b!.Hosted.Replicas.Single(r => r.Name == Orders).Log)];
        cluster.Until(() => logs.All(l => l.Bounds.Durable.Epoch == logs[next].Bounds.Durable.Epoch && !l.IsDirty));
        Assert.All(logs, l => Assert.True(l.SizeBytes > 20_000));
        Result<Offset> deleted = default;
        cluster.Until(() =>
        {
            deleted = cluster.Call(cluster.WaitForLeader(Orders), b => b.DeleteRecords(Orders, Offset.None, false, CancellationToken.None));

            // Leadership returns to the preferred leader.
            return deleted.Error?.Code is not (ErrorCode.NotLeader or ErrorCode.OutcomeUnknown);
        });
        Assert.Equal(new Offset(20), deleted.Value);
        cluster.Until(() => logs.All(l => l.SizeBytes < 200));
        Assert.Equal(new Offset(20), cluster.Produce(Orders, TestBatches.Of(1)).BaseOffset);
    }

    [Fact]
    [Guarantee("Planned changes lose nothing")]
    public void A_clean_shutdown_transfers_leadership_and_loses_no_acknowledged_record()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("orders", 1);
        Assert.Null(cluster.Produce(Orders, TestBatches.Of(2)).Error);
        cluster.Stop(cluster.WaitForLeader(Orders));
        ProduceOutcome outcome = cluster.Produce(Orders, TestBatches.Of(1));
        Assert.Equal(new Offset(2), outcome.BaseOffset);
    }

    [Fact]
    public void A_topic_that_is_deleted_is_gone_from_every_node()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("orders", 2);
        int attempts = 0;
        BrokerError? error = cluster.AtController(async b =>
        {
            attempts++;
            return (await b.DeleteTopic("orders", null, false, CancellationToken.None)).Error;
        });
        Assert.True(error is null || (attempts > 1 && error.Code == ErrorCode.UnknownTopicOrPartition), error?.ToString());
        cluster.Until(() => cluster.Brokers.All(b => b!.Topics.Find("orders") is null));
    }

    [Theory]
    [InlineData(4)]
    [InlineData(5)]
    public void A_replication_factor_that_the_cluster_cannot_hold_is_refused_with_its_size(int replicas)
    {
        using var cluster = SimThreeNodes.Start();
        var command = new CreateTopicCommand("orders", 1, replicas, new Dictionary<string, string>(), "", false);
        BrokerError? refused = cluster.AtController(async b => (await b.CreateTopic(command, CancellationToken.None)).Error);
        Assert.Equal(ErrorCode.InvalidReplicationFactor, refused?.Code);
        Assert.Contains("the cluster has 3 nodes", refused!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_is_not_the_leader_names_the_leader()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("orders", 1);
        int leader = cluster.WaitForLeader(Orders);
        int follower = (leader + 1) % 3;
        UntilKnown(cluster, follower, cluster.Brokers[leader]!.NodeId);
        ProduceOutcome refused = cluster.TryProduce(follower, Orders, TestBatches.Of(1));
        Assert.Equal(ErrorCode.NotLeader, refused.Error!.Code);
        Assert.Equal($"{leader + 1}", refused.Error.Metadata["leaderNodeId"]);
        Assert.Equal(SimThreeNodes.ClientAddressOf(leader), refused.Error.Metadata["leaderAddress"]);
        Assert.True(refused.Error.Metadata.ContainsKey("leaderEpoch"));
    }

    /// <summary>Waits until a follower has opened the partition and knows its leader.</summary>
    private static void UntilKnown(SimThreeNodes cluster, int follower, NodeId leader) => cluster.Until(
        () => cluster.Brokers[follower]!.DescribeCluster().Partitions.Any(p => p.Name == Orders && p.Leader == leader));

    private static Offset? HighWatermark(Broker broker) =>
        broker.Hosted.Find(Orders, out HostedPartition hosted) is null ? hosted.Replica!.Log.Bounds.HighWatermark : null;
}
