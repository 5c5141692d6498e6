using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>Idle replicas get no ticks, but still react to changes in the cluster.</summary>
public sealed class IdleReplicaTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    [Fact]
    public void A_caller_during_a_poll_is_notified_of_that_poll_only()
    {
        int notified = 0;
        int polls = 0;
        ReplicaScheduler? replicaScheduler = null;
        replicaScheduler = new ReplicaScheduler(new NoLoop(), () =>
        {
            if (++polls == 1)
            {
                replicaScheduler!.AfterNextPoll(() => notified++);
            }
        });
        replicaScheduler.Poll();
        Assert.Equal(1, notified);
        replicaScheduler.Poll();
        Assert.Equal(1, notified);
    }

    [Fact]
    public void A_stream_of_posted_actions_leaves_a_poll_time_for_its_other_work()
    {
        int runs = 0;
        var scheduler = new ReplicaScheduler(new NoLoop(), () => { });
        scheduler.Post(PostAgain);
        scheduler.RunPosted();
        Assert.Equal(1, runs);

        void PostAgain()
        {
            if (++runs < 100)
            {
                scheduler.Post(PostAgain);
            }
        }
    }

    [Fact]
    public void An_idle_leader_reports_when_a_follower_goes_down_and_when_it_returns()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("orders", 1);
        PartitionReplica leader = UntilIdle(cluster);
        int away = (cluster.LeaderOf(Orders) + 1) % 3;

        cluster.Kill(away);
        cluster.Until(() => leader.Lagging.SequenceEqual([new NodeId(away + 1)]));
        cluster.Open(away);
        cluster.Until(() => leader.Lagging.Count == 0 && !leader.IsProgressDue);
    }

    /// <summary>If idle Raft groups stop their timers, a dead leader may go unnoticed until a client writes (nats-server#7195).</summary>
    [Fact]
    public void An_idle_partition_elects_a_new_leader_without_any_client_request()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("orders", 1);
        UntilIdle(cluster);
        cluster.Kill(cluster.LeaderOf(Orders));
        Assert.Equal(new Offset(5), cluster.ReplicaOf(cluster.WaitForLeader(Orders), Orders).Log.Bounds.HighWatermark);
    }

    /// <summary>
    /// Regression: a follower built its producer state only after a minute, or on election, by reading its whole log on the loop.
    /// </summary>
    [Fact]
    public void A_follower_builds_its_producer_state_while_it_replicates()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("orders", 1);
        UntilIdle(cluster);
        cluster.Until(() => Enumerable.Range(0, 3).All(at => cluster.ReplicaOf(at, Orders).ProducersRemembered == 1));
    }

    /// <summary>Writes five records, and returns the leader once it is idle.</summary>
    private static PartitionReplica UntilIdle(SimThreeNodes cluster)
    {
        Assert.Null(cluster.Produce(Orders, TestBatches.Of(5)).Error);
        PartitionReplica leader = cluster.ReplicaOf(cluster.WaitForLeader(Orders), Orders);
        cluster.Until(() => !leader.IsProgressDue && leader.Progress.Count(p => p.IsInSync) == 3);
        return leader;
    }

    private sealed class NoLoop : IPartitionScheduler
    {
        public void Schedule(ReplicaScheduler replica)
        {
        }
    }
}
