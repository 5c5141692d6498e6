using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Client.Tests;

/// <summary>How requests are routed to bootstrap servers, nodes, the controller and leaders.</summary>
public sealed class FailoverCallTests
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task ChangesFollowTheControllerHintOfAnyNode()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        cluster.Controller = 3;
        await using LogBrokerClient client = cluster.Client();
        await client.Topics.CreateAsync("u");
        Assert.Equal(["t", "u"], cluster.Node(3).TopicNames);
        Assert.Equal(1, cluster.Nodes.Sum(n => n.ControllerRefusals));
        await client.Topics.CreateAsync("v");
        Assert.Equal(1, cluster.Nodes.Sum(n => n.ControllerRefusals));
        await client.Topics.DeleteAsync("v");
        Assert.Equal(["t", "u"], cluster.Node(3).TopicNames);
    }

    [Fact]
    public async Task AChangeWaitsForAController()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        cluster.Controller = 0;
        await using LogBrokerClient client = cluster.Client();
        Task<TopicDescription> creating = client.Topics.CreateAsync("u");
        await Wait.UntilAsync(() => cluster.Nodes.Sum(n => n.ControllerRefusals) >= 6);
        cluster.Controller = 2;
        Assert.Equal("u", (await creating.WaitAsync(WaitLimit)).Name);
    }

    [Fact]
    public async Task WithoutAControllerAChangeFailsAtTheDeadlineWithThatReason()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        cluster.Controller = 0;

        // The clock stands still, because an attempt that times out has an unknown outcome. The backoff would pass the deadline.
        await using var client = new LogBrokerClient(new LogBrokerClientOptions
        {
            Servers = cluster.Servers,
            TimeProvider = new FakeTimeProvider(),
            RequestTimeout = WaitLimit,
            RetryBackoff = 2 * WaitLimit,
            RetryBackoffMax = 2 * WaitLimit,
            ConnectTimeout = Clients.ConnectTimeMax,
            NodeConnectTimeout = Clients.ConnectTimeMax,
        });
        var e = await Assert.ThrowsAsync<LogBrokerException>(() => client.Topics.CreateAsync("u").WaitAsync(WaitLimit));
        Assert.Equal(ErrorCode.NotLeader, e.Reason);
        Assert.Equal(3, cluster.Nodes.Sum(n => n.ControllerRefusals));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task TheControllersErrorIsReportedThoughAnotherNodeWasAskedFirst(bool givesHints)
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        cluster.Controller = 3;
        cluster.GivesHints = givesHints;
        cluster.Node(3).ProducerIdRefusal = ErrorCode.DiskFull;
        await using LogBrokerClient client = cluster.Client(new LogBrokerClientOptions { TimeProvider = new FakeTimeProvider() });
        var reported = new TaskCompletionSource<LogBrokerException>(TaskCreationOptions.RunContinuationsAsynchronously);
        var rules = new CallRules(null, IsRepeatable: true, NeedsController: true) { OnRetry = reported.SetResult };
        using var stop = new CancellationTokenSource();
        Task call = client.Calls.CallAsync(ProducerMethods.InitProducer, new InitProducerRequest(), rules, stop.Token);
        Assert.Equal(ErrorCode.DiskFull, (await reported.Task.WaitAsync(WaitLimit)).Reason);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Guarantee("An error means not written")]
    public async Task AChangeThatMayHaveBeenAppliedHasAnUnknownOutcomeIfNoControllerFollows(bool isReportedByController)
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        int requests = 0;
        cluster.Controller = 0;
        cluster.Node(1).IsController = () => Interlocked.Increment(ref requests) == 1;
        cluster.Node(1).LosesResponse = true;
        cluster.Node(1).ReportsLostResponse = isReportedByController;
        var clock = new FakeTimeProvider();
        await using LogBrokerClient client = cluster.Client(new LogBrokerClientOptions { TimeProvider = clock });
        Task<TopicDescription> creating = client.Topics.CreateAsync("u");
        await Wait.UntilAsync(() => cluster.Nodes.Sum(n => n.ControllerRefusals) >= 2);
        await Wait.UntilAsync(() =>
        {
            clock.Advance(TimeSpan.FromSeconds(1));
            return creating.IsCompleted;
        });
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => creating);
        Assert.Contains("u", cluster.Node(1).TopicNames);
    }

    [Fact]
    public async Task ATopicIsNotCreatedTwiceWhenTheResponseIsLost()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        cluster.Node(1).LosesResponse = true;
        await using LogBrokerClient client = cluster.Client();
        Assert.Equal("u", (await client.Topics.CreateAsync("u").WaitAsync(WaitLimit)).Name);
    }

    [Fact]
    [Guarantee("An error means not written")]
    public async Task ADeletionWhoseResponseIsLostHasAnUnknownOutcome()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        await using LogBrokerClient client = cluster.Client();
        cluster.Node(1).LosesResponse = true;
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => client.Topics.DeleteAsync("t").WaitAsync(WaitLimit));
    }

    [Fact]
    public async Task RecordsAreDeletedByTheLeadersOfTheirPartitions()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync(3);
        await using LogBrokerClient client = cluster.Client();
        await using Producer producer = client.CreateProducer();
        for (int i = 0; i < 9; i++)
        {
            await producer.ProduceAsync("t", ProducerFaultTests.Record(i, i % 3));
        }

        cluster.Elect(1, 2);
        cluster.Elect(2, 3);
        var before = new Dictionary<int, long> { [0] = 1, [1] = 2, [2] = 3 };
        IReadOnlyDictionary<int, long> starts = await client.Topics.DeleteRecordsAsync("t", before).WaitAsync(WaitLimit);
        Assert.Equal(before, starts.ToDictionary());
    }

    [Fact]
    public async Task OffsetsAreListedByTheLeadersOfTheirPartitions()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync(3);
        await using LogBrokerClient client = cluster.Client();
        await client.ListOffsetsAsync("t", Position.End);
        cluster.Elect(1, 2);
        cluster.Elect(2, 3);
        Assert.Equal(3, (await client.ListOffsetsAsync("t", Position.End).WaitAsync(WaitLimit)).Count);
    }

    [Fact]
    public async Task AClientThatLostAllNodesComesBackToTheBootstrapServers()
    {
        await using FakeBroker first = await FakeBroker.StartAsync(("t", 1));
        await using var second = new FakeBroker { NodeId = 2 };
        second.ShareTopic("t", first);
        await second.StartAsync();
        await using var bootstrap = new FakeBroker { NodeId = 9 };
        bootstrap.ShareTopic("t", first);
        await bootstrap.StartAsync();
        (int, string, int) leader = (1, first.Address, 1);
        first.LeaderOf = second.LeaderOf = bootstrap.LeaderOf = _ => leader;
        await using LogBrokerClient client = Clients.Of(bootstrap);
        await using Producer producer = client.CreateProducer();
        await producer.ProduceAsync("t", ProducerFaultTests.Record(0, 0));
        await first.KillAsync();
        leader = (2, second.Address, 2);
        Assert.Equal(1, (await producer.ProduceAsync("t", ProducerFaultTests.Record(1, 0)).AsTask().WaitAsync(WaitLimit)).Offset);
    }

    [Fact]
    public async Task ATopicUnknownToOneNodeIsFoundAtAnother()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        cluster.Node(3).AddTopic("late", 1);
        cluster.Elect(0, 3);
        await using LogBrokerClient client = cluster.Client();
        await using Producer producer = client.CreateProducer();
        Assert.Equal(0, (await producer.ProduceAsync("late", ProducerFaultTests.Record(0, 0)).AsTask().WaitAsync(WaitLimit)).Offset);
    }

    [Fact]
    public async Task ATopicIsFoundAtAnotherNodeThoughTheFirstKnowsNoOtherNode()
    {
        await using FakeBroker first = await FakeBroker.StartAsync(("t", 1));
        await using var second = new FakeBroker { NodeId = 2 };
        second.AddTopic("late", 1);
        await second.StartAsync();
        await using LogBrokerClient client = Clients.Of($"{first.Address},{second.Address}");
        Assert.Single(await client.ListOffsetsAsync("late", Position.End).WaitAsync(WaitLimit));
    }

    [Fact]
    public async Task ANodeThatHangsDoesNotBlockARequest()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        await using LogBrokerClient client = cluster.Client();
        await client.Cluster.GetMetadataAsync(["t"]);
        cluster.Node(1).Pause();
        ClusterMetadata metadata = await client.Cluster.GetMetadataAsync(["t"]).WaitAsync(TimeSpan.FromSeconds(20));
        Assert.NotEqual(1, metadata.NodeId);
    }

    [Fact]
    public void AFailedServerGetsAGrowingBackoffAndIsTriedLast()
    {
        var clock = new FakeTimeProvider();
        var book = new KnownServers(["a:1", "b:1", "c:1"], clock);
        Assert.Equal(["a:1", "b:1", "c:1"], book.InOrder());
        book.MarkUnreachable("a:1");
        Assert.Equal(["b:1", "c:1", "a:1"], book.InOrder());
        clock.Advance(TimeSpan.FromMilliseconds(251));
        Assert.Equal(["a:1", "b:1", "c:1"], book.InOrder());
        book.MarkUnreachable("a:1");
        clock.Advance(TimeSpan.FromMilliseconds(251));
        Assert.True(book.IsInBackoff("a:1"));
        clock.Advance(TimeSpan.FromMilliseconds(250));
        Assert.False(book.IsInBackoff("a:1"));
        for (int i = 0; i < 20; i++)
        {
            book.MarkUnreachable("a:1");
        }

        clock.Advance(TimeSpan.FromSeconds(10.01));
        Assert.False(book.IsInBackoff("a:1"));
        book.MarkUnreachable("a:1");
        book.OnResponse("a:1");
        Assert.Equal(["a:1", "b:1", "c:1"], book.InOrder());
        book.OnResponse("c:1");
        Assert.Equal(["c:1", "a:1", "b:1"], book.InOrder());
    }

    [Fact]
    public void NodesAreTriedBeforeBootstrapServersAndRotatedAfterAnUnhelpfulResponse()
    {
        var book = new KnownServers(["boot:1"], new FakeTimeProvider());
        book.Learn(1, "boot:1", [new BrokerNode(1, "n1:1", ""), new BrokerNode(2, "n2:1", "east"), new BrokerNode(3, "no address", "")]);
        book.Learn(3, "n3:1");
        Assert.Equal("boot:1", book.AddressOf(1));
        Assert.Equal("n2:1", book.AddressOf(2));
        Assert.Equal("east", book.RackOf(2));
        Assert.Equal(["boot:1", "n2:1", "n3:1"], book.InOrder());
        Assert.Equal(["n2:1", "n3:1", "boot:1"], book.InOrder(useOtherServer: true));
        Assert.Equal(["n3:1", "boot:1", "n2:1"], book.InOrder(useOtherServer: true));

        // A change of node 1's advertised address takes effect.
        book.Learn(2, "n2:1", [new BrokerNode(1, "n1:2", "")]);
        Assert.Equal("n1:2", book.AddressOf(1));
        Assert.Equal("boot:1", book.InOrder()[^1]);
    }

    [Theory]
    [InlineData(1, 5, 1, 4, false)]
    [InlineData(1, 5, 2, 5, false)]
    [InlineData(1, 5, 2, 6, true)]
    [InlineData(1, 5, 1, 6, true)]
    [InlineData(0, 5, 2, 4, true)]
    [InlineData(1, 5, 2, 0, false)]
    public async Task ALeaderHintIsUsedOnlyWhenItIsNewer(int knownNode, int knownEpoch, int node, int epoch, bool counts)
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        cluster.ReportedLeader = (_, _) => (knownNode, knownEpoch);
        await using LogBrokerClient client = cluster.Client();
        await client.Metadata.RefreshAsync("t", CancellationToken.None);
        var hint = new LogBrokerException(ErrorCode.NotLeader, "not me")
        {
            Details = new Dictionary<string, string>
            {
                ["leaderNodeId"] = $"{node}",
                ["leaderAddress"] = "new:7",
                ["leaderEpoch"] = $"{epoch}",
            },
        };
        int changes = 0;
        client.Metadata.LeaderChanged += _ => changes++;
        Assert.Equal(counts, client.Metadata.ApplyLeaderHint("t", 0, hint));
        Assert.Equal(counts ? 1 : 0, changes);
        LeaderLocation leader = client.Metadata.LeaderOf("t", 0) ?? new LeaderLocation("", 0, 5);
        Assert.Equal(counts ? (node, epoch) : (knownNode, knownEpoch), (leader.NodeId, leader.Epoch));
        Assert.Equal(counts, leader.Server == "new:7");
    }

    [Fact]
    public async Task MetadataFromALaggingNodeDoesNotRestoreAnOldLeader()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        cluster.Elect(0, 2);
        await using LogBrokerClient client = cluster.Client();
        await client.Metadata.RefreshAsync("t", CancellationToken.None);
        cluster.ReportedLeader = (_, _) => (1, 1);
        await client.Metadata.RefreshAsync("t", CancellationToken.None);
        Assert.Equal(2, client.Metadata.LeaderOf("t", 0)!.Value.NodeId);
        cluster.ReportedLeader = (_, _) => (0, 7);
        await client.Metadata.RefreshAsync("t", CancellationToken.None);
        Assert.Equal(2, client.Metadata.LeaderOf("t", 0)!.Value.NodeId);
    }
}
