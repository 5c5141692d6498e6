using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>Even replication factors, and min.insync.replicas above a majority.</summary>
public sealed class ReplicaCountTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    [Theory]
    [InlineData(2, 2, 2)]
    [InlineData(2, 3, 3)]
    [InlineData(3, 4, 3)]
    [InlineData(4, 4, 4)]
    [InlineData(4, 6, 5)]
    [InlineData(0, 2, 1)]
    [InlineData(0, 4, 3)]
    public void AnEvenFactorIsRaisedWhereThereAreEnoughNodes(int requested, int nodes, int expected)
    {
        var command = new CreateTopicCommand("a", 1, requested, new Dictionary<string, string>(), "", false);
        Assert.Equal(expected, TopicChecks.Plan(command, new DefaultValues(), nodes).Value.ReplicationFactor);
    }

    [Fact]
    public void ARaisedFactorIsReportedAndAnAssignmentIsTakenAsGiven()
    {
        using var cluster = SimThreeNodes.Start();
        Assert.Equal(3, cluster.Create("raised", 1, replicas: 2).ReplicationFactor);
        Assert.Contains(cluster.Log.Lines, line => line.Contains("3 replicas instead of the requested 2", StringComparison.Ordinal));
        var command = new CreateTopicCommand("orders", 1, 2, new Dictionary<string, string>(), "r", false)
        {
            Replicas = [[new NodeId(3), new NodeId(1)]],
        };
        Assert.Null(cluster.AtController(async b => (await b.CreateTopic(command, CancellationToken.None)).Error));
        Assert.Null(cluster.Produce(Orders, TestBatches.Of(1)).Error);
        cluster.Until(() => cluster.Brokers[0]!.Topics.Find(Orders.Topic) is not null);
        Assert.Equal(command.Replicas[0], cluster.ReplicaOf(0, Orders).Voters);
    }

    [Fact]
    public void AMajorityDoesNotAcknowledgeWhileAnotherRequiredReplicaLacksTheBatch()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("orders", 1, ("min.insync.replicas", "3"));
        int leader = cluster.WaitForLeader(Orders);
        int slow = (leader + 1) % 3;
        cluster.Call(slow, _ => cluster.ReplicaOf(slow, Orders).Retire("it stops fetching while its node stays reachable"));
        Task<ProduceOutcome> waiting = cluster.StartProduce(leader, Orders, TestBatches.Of(1), Limits.ProduceTimeoutMsMax);
        cluster.Until(() => cluster.ReplicaOf(leader, Orders).Log.Bounds.HighWatermark == new Offset(1));
        cluster.Kill(slow);
        BrokerError? error = cluster.Finish(waiting).Error;
        Assert.Equal(ErrorCode.OutcomeUnknown, error?.Code);
        Assert.Contains("min.insync.replicas", error!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void WithTooFewReplicasOnlyWeakerAcknowledgementsAreServed()
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("orders", 1, ("min.insync.replicas", "7"));
        Assert.Null(cluster.Produce(Orders, TestBatches.Of(1)).Error);
        int leader = cluster.WaitForLeader(Orders);
        int follower = (leader + 1) % 3;
        cluster.Kill(follower);
        cluster.Until(() => cluster.Brokers[leader]!.Nodes.Count == 2);
        Assert.Equal(ErrorCode.Busy, cluster.TryProduce(leader, Orders, TestBatches.Of(1)).Error?.Code);
        Assert.Equal(new Offset(1), cluster.TryProduce(leader, Orders, TestBatches.Of(1), acks: RequiredAcks.Leader).BaseOffset);

        cluster.Open(follower);
        cluster.Until(() => cluster.Brokers[leader]!.Nodes.Count == 3);
        Assert.Equal(new Offset(2), cluster.Produce(Orders, TestBatches.Of(1)).BaseOffset);
        Assert.Equal(new Offset(3), cluster.ReplicaOf(follower, Orders).Log.Bounds.End);
    }
}
