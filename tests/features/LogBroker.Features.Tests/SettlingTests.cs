using LogBroker.Client;

namespace LogBroker.Features.Tests;

/// <summary>The call with which tests wait for what follows a change. Each test holds one thing back, and then releases it.</summary>
public sealed class SettlingTests : IAsyncLifetime
{
    private LogBrokerTestServer _cluster = null!;
    private LogBrokerClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        var configuration = new Dictionary<string, string> { ["Transactions:Partitions"] = "1" };
        _cluster = await ServerTests.StartAsync(new LogBrokerTestServerOptions { Nodes = 3, Configuration = configuration });
        _client = _cluster.CreateClient();
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [HeavyFact]
    public async Task It_waits_for_a_node_that_has_not_applied_the_metadata()
    {
        await _cluster.SettleAsync();
        LogBrokerTestNode controller = _cluster.Nodes[_cluster.Nodes[0].Broker!.Controller.Value - 1];
        LogBrokerTestNode late = _cluster.Nodes.First(node => node != controller);
        await using var client = new LogBrokerClient(controller.Server);
        late.PauseDisk();
        await client.Cluster.SetDrainingAsync(late.Id, isDraining: true);
        await AssertUnsettledAsync($"{late.Server} has not applied the metadata");

        late.ResumeDisk();
        await _cluster.SettleAsync();
        Assert.True(late.Broker!.DescribeCluster().Nodes[late.Id - 1].IsDraining);
    }

    [Fact]
    public async Task It_waits_for_a_leader_that_serves()
    {
        LogBrokerTestNode only = await CreateOnOneNodeAsync("t");
        await only.StopAsync();
        await AssertUnsettledAsync("knows no running leader of t/0");

        await only.StartAsync();
        await _cluster.SettleAsync();
        Assert.All(_cluster.Nodes, node => Assert.Equal(only.Id, node.Broker!.Find(new("t", 0)).Leader.Value));
    }

    [HeavyFact]
    public async Task It_waits_for_the_markers_of_an_ended_transaction_but_not_for_an_open_one()
    {
        LogBrokerTestNode only = await CreateOnOneNodeAsync("t");
        await using TransactionalProducer producer = _client.CreateTransactionalProducer("billing");
        await using Transaction transaction = await producer.BeginAsync();
        await transaction.EnqueueAsync("t", "key", "value");
        await transaction.FlushAsync();
        await _cluster.SettleAsync();

        await only.StopAsync();
        await transaction.CommitAsync();
        await AssertUnsettledAsync("the transaction of billing lacks its marker in t/0");

        await only.StartAsync();
        await _cluster.SettleAsync();
        Assert.Equal(TransactionState.CompleteCommit, (await _client.Transactions.DescribeAsync("billing")).State);
        Assert.Equal(["value"], await ServerTests.ReadAsync(_client, "t"));
    }

    /// <summary>Creates a topic with one partition and one replica, and returns its node.</summary>
    private async Task<LogBrokerTestNode> CreateOnOneNodeAsync(string topic)
    {
        TopicDescription created = await _client.Topics.CreateAsync(topic, spec =>
        {
            spec.Partitions = 1;
            spec.ReplicationFactor = 1;
        });
        await _cluster.SettleAsync();
        return _cluster.Nodes[created.Partitions[0].ReplicaNodeIds[0] - 1];
    }

    /// <summary>Every attempt must time out. Until the cause is the only one left, the message may name another.</summary>
    private async Task AssertUnsettledAsync(string cause)
    {
        string message = "";
        await Wait.UntilAsync(
            async () =>
            {
                message = (await Assert.ThrowsAsync<TimeoutException>(() => _cluster.SettleAsync(TimeSpan.Zero))).Message;
                return message.Contains(cause, StringComparison.Ordinal);
            },
            what: () => $"\"{cause}\" is in \"{message}\"");
    }
}
