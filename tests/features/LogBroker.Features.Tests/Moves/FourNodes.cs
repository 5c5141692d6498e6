using System.Text.Json;
using LogBroker.Client;

namespace LogBroker.Features.Tests.Moves;

/// <summary>Three nodes and one that was added, in this process. Tests run one at a time, and each has its own topics.</summary>
public sealed class FourNodes : IAsyncLifetime
{
    public LogBrokerTestServer Server { get; private set; } = null!;

    public LogBrokerClient Client { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Server = await LogBrokerTestServer.StartAsync(new LogBrokerTestServerOptions { Nodes = 3, ServesKafka = true });
        await Server.AddNodeAsync();
        Client = Server.CreateClient();
    }

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await Server.DisposeAsync();
    }

    /// <summary>A new topic with a few records, all of it on nodes 1, 2 and 3, with node 1 as the preferred leader.</summary>
    internal async Task NewTopicAsync(string topic, int partitions = 1)
    {
        await Client.Topics.EnsureAsync(topic, t => t.Partitions = partitions);
        (await CliRun.With(["produce", topic, "-s", Server.Servers], "a\nb\nc\n")).MustSucceed();
        await Client.Cluster.ReassignAsync(Enumerable.Range(0, partitions).Select(p => new WantedNodes(topic, p, [1, 2, 3])));
        await UntilOnAsync(topic, string.Join(' ', Enumerable.Repeat("1,2,3", partitions)));
    }

    /// <summary>Waits until nothing moves, and the partitions of a topic are on these nodes: <c>1,2,3 2,3,4</c>.</summary>
    internal async Task UntilOnAsync(string topic, string nodes)
    {
        string now = "";
        await Wait.UntilAsync(
            async () => (await Client.Cluster.ListMovesAsync()).IsAtRest && (now = await ReplicasAsync(topic)) == nodes,
            what: () => $"{topic} on {nodes}, but on {now}");
    }

    internal async Task<string> ReplicasAsync(string topic) =>
        string.Join(' ', (await Client.Cluster.ListPartitionsAsync(topic)).Select(p => string.Join(',', p.ReplicaNodeIds)));

    /// <summary>Runs a subcommand of <c>cluster</c>.</summary>
    internal Task<CliRun> RunAsync(string line, CancellationToken interrupted = default) =>
        CliRun.With(["cluster", .. line.Split(' '), "-s", Server.Servers], interrupted: interrupted);

    internal async Task<JsonElement> JsonAsync(string line) => JsonElement.Parse((await RunAsync(line + " -o json")).MustSucceed().Output);

    /// <summary>Runs a scenario with node 9, which is added but never started, so a move to it never completes.</summary>
    internal async Task WithUnstartedNodeAsync(Func<CliRun, Task> scenario)
    {
        using var port = new HeldPorts(1);
        CliRun added = (await RunAsync($"add-node 9 127.0.0.1:{port.Numbers[0]}")).MustSucceed();
        try
        {
            await scenario(added);
        }
        finally
        {
            (await RunAsync("cancel-moves --wait")).MustSucceed();
            (await RunAsync("remove-node 9 --wait -y")).MustSucceed();
        }
    }
}

/// <summary>The tests that share <see cref="FourNodes"/>.</summary>
[CollectionDefinition(Name)]
public sealed class FourNodesDefinition : ICollectionFixture<FourNodes>
{
    public const string Name = "four nodes";
}
