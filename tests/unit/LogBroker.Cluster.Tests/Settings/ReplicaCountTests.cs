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
    public async Task ARaisedFactorIsReportedAndAnAssignmentIsTakenAsGiven()
    {
        var log = new RecordingLoggers();
        await using ThreeNodes cluster = await ThreeNodes.Start(log);
        Assert.Equal(3, (await cluster.Create("raised", 1, replicas: 2)).ReplicationFactor);
        Assert.Contains(log.Lines, line => line.Contains("3 replicas instead of the requested 2", StringComparison.Ordinal));
        var command = new CreateTopicCommand("orders", 1, 2, new Dictionary<string, string>(), "r", false)
        {
            Replicas = [[new NodeId(3), new NodeId(1)]],
        };
        Assert.Null(await cluster.AtController(async b => (await b.CreateTopic(command, CancellationToken.None)).Error));
        Assert.Null((await cluster.Produce(Orders, TestBatches.Of(1))).Error);
        await cluster.Until(() => cluster.Brokers[0]!.Topics.Find(Orders.Topic) is not null);
        Assert.Equal(command.Replicas[0], cluster.ReplicaOf(0, Orders).Voters);
    }

    [Fact]
    public async Task AMajorityDoesNotAcknowledgeWhileAnotherRequiredReplicaLacksTheBatch()
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        await cluster.Create("orders", 1, ("min.insync.replicas", "3"));
        int leader = await cluster.WaitForLeader(Orders);
        int slow = (leader + 1) % 3;
        await cluster.ReplicaOf(slow, Orders).Retire("it stops fetching while its node stays reachable");
        Task<ProduceOutcome> waiting = cluster.TryProduce(leader, Orders, TestBatches.Of(1), Limits.ProduceTimeoutMsMax);
        await cluster.Until(() => cluster.ReplicaOf(leader, Orders).Log.Bounds.HighWatermark == new Offset(1));
        await cluster.Kill(slow);
        BrokerError? error = (await waiting).Error;
        Assert.Equal(ErrorCode.OutcomeUnknown, error?.Code);
        Assert.Contains("min.insync.replicas", error!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task WithTooFewReplicasOnlyWeakerAcknowledgementsAreServed()
    {
        await using ThreeNodes cluster = await ThreeNodes.Start();
        await cluster.Create("orders", 1, ("min.insync.replicas", "7"));
        Assert.Null((await cluster.Produce(Orders, TestBatches.Of(1))).Error);
        int leader = await cluster.WaitForLeader(Orders);
        int follower = (leader + 1) % 3;
        await cluster.Kill(follower);
        await cluster.Until(() => cluster.Brokers[leader]!.Nodes.Count == 2);
        Assert.Equal(ErrorCode.Busy, (await cluster.TryProduce(leader, Orders, TestBatches.Of(1))).Error?.Code);
        Assert.Equal(new Offset(1), (await cluster.TryProduce(leader, Orders, TestBatches.Of(1), acks: RequiredAcks.Leader)).BaseOffset);

        await cluster.Open(follower);
        await cluster.Until(() => cluster.Brokers[leader]!.Nodes.Count == 3);
        Assert.Equal(new Offset(2), (await cluster.Produce(Orders, TestBatches.Of(1))).BaseOffset);
        Assert.Equal(new Offset(3), cluster.ReplicaOf(follower, Orders).Log.Bounds.End);
    }
}
