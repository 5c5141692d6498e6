using LogBroker.Client;
using LogBroker.Testing;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Broker processes that join a cluster with a secret, lose their data directories, and are removed.</summary>
public sealed class JoiningProcessTests : IAsyncDisposable
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(90);

    private readonly HeldPorts _ports = new(6);
    private readonly TestDirectory _directory = new();
    private readonly HttpClient _http = new();
    private readonly ServerProcess?[] _nodes = new ServerProcess?[4];
    private readonly LogBrokerClient _client;

    public JoiningProcessTests()
    {
        File.WriteAllText(_directory.File("secret"), "a secret of these nodes");
        _client = new LogBrokerClient(string.Join(',', Enumerable.Range(1, 3).Select(GrpcOf)));
    }

    [HeavyFact]
    public async Task A_node_waits_for_its_admission_restarts_without_its_seed_and_stays_out_once_it_is_removed()
    {
        await StartAsync(1);
        ServerProcess two = await StartAsync(2);
        await two.WaitForErrorAsync(line => line.Contains("logbroker cluster add-node 2", StringComparison.Ordinal), WaitMax);
        await UntilProbeContainsAsync(2, "cluster add-node 2");
        await GrowAsync();

        await _nodes[1]!.KillAsync();
        await two.KillAsync();
        two = await StartAsync(2);
        await ProduceAsync(1);

        await StartAsync(1);
        await _client.Cluster.ReassignAsync([new WantedNodes("t", 0, [1, 3])]);
        await UntilAtRestAsync();
        await _client.Cluster.RemoveNodeAsync(2);
        Assert.Equal(78, await two.WaitForExitAsync(WaitMax));
        ProgramResult again = await ServerProcess.RunAsync(
            ["--data-dir", DataOf(2), "--grpc", GrpcOf(2), "--http", "127.0.0.1:0", "--kafka", "127.0.0.1:0", .. FlagsOf(2)]);
        Assert.Equal(78, again.ExitCode);
        Assert.Contains("node 2 was removed", again.Error, StringComparison.Ordinal);

        Directory.Delete(DataOf(2), recursive: true);
        await StartAsync(2);
        await UntilProbeContainsAsync(2, "node 2 was removed");
        await _client.Cluster.AddNodeAsync(2, PeerOf(2));
        await UntilReadyAsync(2);
    }

    /// <summary>The first node's flags name no peers. Only requests from the others keep it from bootstrapping a second cluster.</summary>
    [HeavyFact]
    public async Task A_wiped_first_node_and_a_wiped_added_node_rejoin_with_their_ids()
    {
        await StartAsync(1);
        await StartAsync(2);
        await GrowAsync();
        string cluster = (await _client.Cluster.ListNodesAsync()).ClusterId;
        for (int node = 1; node <= 2; node++)
        {
            await _nodes[node]!.KillAsync();
            Directory.Delete(DataOf(node), recursive: true);
            await StartAsync(node);
            await UntilReadyAsync(node);
            Assert.Equal(cluster, (await _client.Cluster.ListNodesAsync(GrpcOf(node))).ClusterId);
            await ProduceAsync(node);
            await Wait.UntilAsync(AreAllInSyncAsync, WaitMax);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        foreach (ServerProcess node in _nodes.OfType<ServerProcess>())
        {
            await node.DisposeAsync();
        }

        _http.Dispose();
        _directory.Dispose();
        _ports.Dispose();
    }

    /// <summary>Adds a third node to nodes 1 and 2, and replicates a record to all three.</summary>
    private async Task GrowAsync()
    {
        await UntilReadyAsync(1);
        await _client.Topics.EnsureAsync("t", static topic => topic.Partitions = 1);
        await _client.Cluster.AddNodeAsync(2, PeerOf(2));
        await _client.Cluster.AddNodeAsync(3, PeerOf(3));
        await StartAsync(3);
        await UntilReadyAsync(2);
        await UntilReadyAsync(3);
        await _client.Cluster.ReassignAsync([new WantedNodes("t", 0, [1, 2, 3])]);
        await UntilAtRestAsync();
        await ProduceAsync(0);
        await Wait.UntilAsync(AreAllInSyncAsync, WaitMax);
    }

    private async Task<ServerProcess> StartAsync(int node)
    {
        if (_nodes[node] is { } before)
        {
            await before.DisposeAsync();
        }

        return _nodes[node] = await ServerProcess.StartAsync(DataOf(node), FlagsOf(node), grpc: GrpcOf(node));
    }

    private async Task ProduceAsync(long offset)
    {
        await using var producer = _client.CreateProducer<string, string>("t");
        Assert.Equal(offset, (await producer.ProduceAsync("k", "v")).Offset);
    }

    /// <summary>Checks the topic and the metadata log. Queries every node, because only a leader knows its in-sync replicas.</summary>
    private async Task<bool> AreAllInSyncAsync()
    {
        var led = await Task.WhenAll(Enumerable.Range(1, 3).Select(n => _client.Cluster.ListPartitionsAsync(server: GrpcOf(n))));
        return led.SelectMany(p => p).Count(p => p.Replicas.Count(r => r.IsInSync && r.IsReadmitted) == 3) == 2;
    }

    private Task UntilAtRestAsync() => Wait.UntilAsync(async () => (await _client.Cluster.ListMovesAsync()).IsAtRest, WaitMax);

    private Task UntilReadyAsync(int node) => UntilProbeAsync(node, text => text == "ready");

    private Task UntilProbeContainsAsync(int node, string part) =>
        UntilProbeAsync(node, text => text.Contains(part, StringComparison.Ordinal));

    private Task UntilProbeAsync(int node, Func<string, bool> matches)
    {
        string text = "";
        return Wait.UntilAsync(
            async () =>
            {
                using HttpResponseMessage response = await _http.GetAsync(_nodes[node]!.HttpUri("/healthz/ready"));
                return matches(text = (await response.Content.ReadAsStringAsync()).Trim());
            },
            WaitMax,
            () => $"node {node} answers: {text}");
    }

    private string[] FlagsOf(int node) =>
    [
        "--node-id", $"{node}", "--peer-secret-file", _directory.File("secret"),
        .. node == 1 ? (string[])["--cluster", $"1@{PeerOf(1)}"] : ["--join", PeerOf(1)],
    ];

    private string DataOf(int node) => _directory.File($"node-{node}");

    private string PeerOf(int node) => $"127.0.0.1:{_ports.Numbers[node - 1]}";

    private string GrpcOf(int node) => $"127.0.0.1:{_ports.Numbers[node + 2]}";
}
