using LogBroker.Client;

namespace LogBroker.Features.Tests;

/// <summary>The list of transactions while nodes are down.</summary>
public sealed class TransactionListTests
{
    [Fact]
    public async Task All_ids_are_listed_with_one_of_three_nodes_down_and_none_with_two()
    {
        var configuration = new Dictionary<string, string> { ["Transactions:Partitions"] = "3" };
        await using LogBrokerTestServer cluster =
            await ServerTests.StartAsync(new LogBrokerTestServerOptions { Nodes = 3, Configuration = configuration });
        await using LogBrokerClient client = cluster.CreateClient();
        string[] ids = ["a", "b", "c"]; // one in each partition
        foreach (string id in ids)
        {
            await using TransactionalProducer producer = client.CreateTransactionalProducer(id);
            await using Transaction transaction = await producer.BeginAsync();
        }

        await cluster.SettleAsync();
        await cluster.Nodes[2].KillAsync();
        Assert.Equal(ids, (await client.Transactions.ListAsync()).Select(t => t.TransactionalId));

        await cluster.Nodes[1].KillAsync();
        await Wait.UntilAsync(async () => (await CliRun.Of("transaction", "list", "-s", cluster.Nodes[0].Server, "--timeout", "2s"))
            .Error.Contains("no reachable node coordinates"));
    }

    [Fact]
    public async Task A_cluster_that_has_never_used_transactions_lists_none_with_a_node_down()
    {
        await using LogBrokerTestServer cluster = await ServerTests.StartAsync(new LogBrokerTestServerOptions { Nodes = 3 });
        await using LogBrokerClient client = cluster.CreateClient();
        await cluster.Nodes[2].KillAsync();
        Assert.Empty(await client.Transactions.ListAsync());
    }
}
