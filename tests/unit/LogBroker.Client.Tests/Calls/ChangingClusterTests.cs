using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Client.Tests;

/// <summary>Clients of a cluster whose nodes and voters change. Their clock is frozen, so a backoff would never end.</summary>
public sealed class ChangingClusterTests
{
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task ANewEpochOfTheSameLeaderCausesNoBackoff()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        await using LogBrokerClient client = cluster.Client(new LogBrokerClientOptions { TimeProvider = new FakeTimeProvider() });
        await using Producer producer = client.CreateProducer();
        for (int i = 0; i < 3; i++)
        {
            Assert.Equal(i, (await producer.ProduceAsync("t", ProducerFaultTests.Record(i, 0)).AsTask().WaitAsync(WaitLimit)).Offset);
            cluster.Elect(0, 1);
        }
    }

    [Fact]
    public async Task ALeaderMissingFromMetadataIsReachedThroughTheLeaderHint()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        await using LogBrokerClient client = ClientOfFirstNode(cluster, new FakeTimeProvider());
        await using Producer producer = client.CreateProducer();
        await producer.ProduceAsync("t", ProducerFaultTests.Record(0, 0)).AsTask().WaitAsync(WaitLimit);
        Assert.Null(client.Calls.Servers.AddressOf(3));
        cluster.Elect(0, 3);
        Assert.Equal(1, (await producer.ProduceAsync("t", ProducerFaultTests.Record(1, 0)).AsTask().WaitAsync(WaitLimit)).Offset);
    }

    [Fact]
    public async Task AProducerConnectsToTheNextLeaderBeforeItLeads()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        IReadOnlyDictionary<int, string> all = cluster.Node(1).Peers;
        await using LogBrokerClient client = ClientOfFirstNode(cluster, new FakeTimeProvider());
        await using Producer producer = client.CreateProducer();
        await producer.ProduceAsync("t", ProducerFaultTests.Record(0, 0)).AsTask().WaitAsync(WaitLimit);
        Assert.Null(client.Calls.Servers.AddressOf(3));
        (cluster.Node(1).Peers, cluster.Node(1).NextLeader) = (all, 3);
        await producer.ProduceAsync("t", ProducerFaultTests.Record(1, 0)).AsTask().WaitAsync(WaitLimit);
        await Wait.UntilAsync(() => cluster.Node(3).StreamsOpened == 1);
        Assert.Equal(0, cluster.Node(3).BatchesSeen);
        cluster.Elect(0, 3);
        Assert.Equal(2, (await producer.ProduceAsync("t", ProducerFaultTests.Record(2, 0)).AsTask().WaitAsync(WaitLimit)).Offset);
        Assert.Equal((0, 1), (cluster.Node(2).StreamsOpened, cluster.Node(3).StreamsOpened));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(99)]
    public async Task ADeadOrUnknownNextLeaderDoesNotDelayTheProducer(int nodeId)
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        await using LogBrokerClient client = ClientOfFirstNode(cluster, new FakeTimeProvider());
        await using Producer producer = client.CreateProducer();
        client.Calls.Servers.Learn(3, cluster.Node(3).Address);
        await cluster.Node(3).KillAsync();
        cluster.Node(1).NextLeader = nodeId;
        for (int i = 0; i < 20; i++)
        {
            Assert.Equal(i, (await producer.ProduceAsync("t", ProducerFaultTests.Record(i, 0)).AsTask().WaitAsync(WaitLimit)).Offset);
        }

        Assert.InRange(cluster.Node(1).MetadataRequests, 1, 2);
    }

    /// <summary>Closing a producer took a minute while it connected to a server that did not respond (vertx-kafka-client#271).</summary>
    [Fact]
    public async Task AProducerClosesAtOnceWhileTheNextLeaderDoesNotRespond()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        await using LogBrokerClient client = cluster.Client(new LogBrokerClientOptions { TimeProvider = new FakeTimeProvider() });
        Producer producer = client.CreateProducer();
        (cluster.Node(1).NextLeader, cluster.Node(3).OpenGate) = (3, new TaskCompletionSource().Task);
        await producer.ProduceAsync("t", ProducerFaultTests.Record(0, 0)).AsTask().WaitAsync(WaitLimit);
        await Wait.UntilAsync(() => cluster.Node(3).StreamsOpened == 1);
        await producer.DisposeAsync().AsTask().WaitAsync(WaitLimit);
        Assert.False(client.Calls.Servers.IsInBackoff(cluster.Node(3).Address));
    }

    /// <summary>Clients of other brokers knew no reachable node after all nodes were replaced while the clients were idle.</summary>
    [Fact]
    public async Task AnIdleClientLearnsNewNodesAndForgetsRemovedOnes()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        var clock = new FakeTimeProvider();
        IReadOnlyDictionary<int, string> all = cluster.Node(1).Peers;
        await using LogBrokerClient client = ClientOfFirstNode(cluster, clock);
        await client.Cluster.GetMetadataAsync();

        cluster.Node(1).Peers = all;
        clock.Advance(NodeRefresh.Period);
        await Wait.UntilAsync(() => client.Calls.Servers.AddressOf(3) is not null);
        await cluster.Node(1).KillAsync();
        cluster.Node(2).Peers = all.Where(node => node.Key != 1).ToDictionary();
        cluster.Node(2).Removed = [1];

        Assert.Equal(2, (await client.Cluster.GetMetadataAsync().WaitAsync(WaitLimit)).NodeId);
        Assert.Null(client.Calls.Servers.AddressOf(1));
    }

    [Fact]
    public async Task ANodeMissingFromOneMetadataResponseIsNotForgotten()
    {
        await using FakeCluster cluster = await FakeCluster.StartAsync();
        await using LogBrokerClient client = cluster.Client();
        await client.Cluster.GetMetadataAsync();
        cluster.Node(1).Peers = new Dictionary<int, string>();
        Assert.Single((await client.Cluster.GetMetadataAsync()).Nodes);
        Assert.Equal(cluster.Node(3).Address, client.Calls.Servers.AddressOf(3));
    }

    private static LogBrokerClient ClientOfFirstNode(FakeCluster cluster, FakeTimeProvider clock)
    {
        cluster.Node(1).Peers = new Dictionary<int, string>();
        return cluster.Client(new LogBrokerClientOptions { Servers = cluster.Node(1).Address, TimeProvider = clock });
    }
}
