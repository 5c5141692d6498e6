using LogBroker.Client;
using static LogBroker.Features.Tests.ServerTests;

namespace LogBroker.Features.Tests;

/// <summary>Nodes join and leave the test server, over the same peer connections that real processes use.</summary>
public sealed class AddedNodeTests
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(90);

    [Fact]
    [Guarantee("Planned changes lose nothing")]
    public async Task A_single_node_grows_to_three_and_goes_back()
    {
        await using LogBrokerTestServer broker = await StartAsync();
        await using LogBrokerClient client = broker.CreateClient();
        await CreateAsync(client, "t");
        await ProduceAsync(client, "alone");

        LogBrokerTestNode[] added = [await broker.AddNodeAsync(Cancellation), await broker.AddNodeAsync(Cancellation)];
        await client.Cluster.ReassignAsync([new WantedNodes("t", 0, [2, 3, 1])], cancellationToken: Cancellation);
        await UntilAtRestAsync(client);
        await broker.Nodes[0].KillAsync();
        await using (LogBrokerClient ofAll = broker.CreateClient())
        {
            await ProduceAsync(ofAll, "without the founder");
        }

        await broker.Nodes[0].StartAsync(Cancellation);
        await client.Cluster.ReassignAsync([new WantedNodes("t", 0, [1])], cancellationToken: Cancellation);
        await UntilAtRestAsync(client);
        foreach (LogBrokerTestNode node in added)
        {
            await client.Cluster.RemoveNodeAsync(node.Id, cancellationToken: Cancellation);
            await node.Ended.WaitAsync(WaitMax, Cancellation);
            Assert.Contains($"node {node.Id} was removed", node.Failure, StringComparison.Ordinal);
        }

        LogBrokerException refused = await Assert.ThrowsAsync<LogBrokerException>(() => added[0].StartAsync(Cancellation));
        Assert.Contains("empty data directory", refused.Message, StringComparison.Ordinal);
        await broker.Nodes[0].KillAsync();
        await broker.Nodes[0].StartAsync(Cancellation);
        await ProduceAsync(client, "alone again");
        Assert.Equal(["alone", "without the founder", "alone again"], await ReadAsync(client, "t"));
    }

    /// <summary>All peers that the node knows are gone, and the one live node cannot be elected without its vote (R35).</summary>
    [HeavyFact]
    [Guarantee("Planned changes lose nothing")]
    public async Task A_node_that_was_down_while_all_others_were_replaced_votes_for_an_unknown_node_and_catches_up()
    {
        await using LogBrokerTestServer broker = await StartAsync(new LogBrokerTestServerOptions { Nodes = 3 });
        await using LogBrokerClient client = broker.CreateClient();
        await CreateAsync(client, "t");
        await ProduceAsync(client, "before");
        await broker.Nodes[2].StopAsync();
        foreach (LogBrokerTestNode old in broker.Nodes.Take(2))
        {
            LogBrokerTestNode node = await broker.AddNodeAsync(Cancellation);
            await client.Cluster.ReplaceNodeAsync(old.Id, node.Id, cancellationToken: Cancellation);
            await old.Ended.WaitAsync(WaitMax, Cancellation);
        }

        await using LogBrokerClient ofAll = broker.CreateClient();
        await ProduceAsync(ofAll, "meanwhile");
        await broker.Nodes[3].StopAsync();
        await broker.Nodes[4].StopAsync();
        await broker.Nodes[2].StartAsync(Cancellation);
        await broker.Nodes[4].StartAsync(Cancellation);
        await broker.UntilReadyAsync(Cancellation);
        await ProduceAsync(ofAll, "after");
        Assert.Equal(["before", "meanwhile", "after"], await ReadAsync(ofAll, "t"));
        ClusterNodes known = await ofAll.Cluster.ListNodesAsync(broker.Nodes[2].Server, Cancellation);
        Assert.Equal([3, 4, 5], known.Nodes.Select(n => n.NodeId));
    }

    private static async Task ProduceAsync(LogBrokerClient client, string value)
    {
        await using Producer producer = client.CreateProducer();
        await producer.ProduceAsync("t", new ProducerRecord(System.Text.Encoding.UTF8.GetBytes(value)), Cancellation);
    }

    private static Task UntilAtRestAsync(LogBrokerClient client) =>
        Wait.UntilAsync(async () => (await client.Cluster.ListMovesAsync(Cancellation)).IsAtRest, WaitMax);
}
