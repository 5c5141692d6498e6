using System.Text.Json.Nodes;
using LogBroker.Client;
using static LogBroker.Features.Tests.Registry.RestClient;

namespace LogBroker.Features.Tests.Registry;

/// <summary>The registry on three nodes, with races and faults.</summary>
public sealed class RegistryClusterTests : IAsyncLifetime
{
    private LogBrokerTestServer _cluster = null!;
    private RestClient[] _rest = [];

    public async ValueTask InitializeAsync()
    {
        _cluster = await ServerTests.StartAsync(new LogBrokerTestServerOptions { Nodes = 3, ServesRegistry = true });
        _rest = [.. _cluster.Nodes.Select(node => new RestClient(node.RegistryUrl))];
    }

    public async ValueTask DisposeAsync()
    {
        Array.ForEach(_rest, rest => rest.Dispose());
        await _cluster.DisposeAsync();
    }

    /// <summary>confluentinc/schema-registry#893: after a restart, ids began again.</summary>
    [HeavyFact]
    public async Task G1_Ids_are_neither_lost_nor_doubled_while_the_controller_is_killed()
    {
        const int PerNode = 20;
        int controller = await ControllerAsync();
        var halfway = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        async Task<List<(int Id, string Schema)>> RegisterAsync(int node)
        {
            List<(int, string)> given = [];
            try
            {
                while (given.Count < PerNode)
                {
                    string schema = Record($"R{node}x{given.Count}");
                    JsonNode response = await _rest[node].SendAsync($"POST /subjects/s{node}-{given.Count}/versions", new { schema });
                    if (node == controller && CodeOf(response) != 200)
                    {
                        break;
                    }

                    given.Add(((int?)response["id"] ?? throw new InvalidOperationException(response.ToJsonString()), schema));
                    _ = given.Count == PerNode / 4 && halfway.TrySetResult();
                }
            }
            catch (HttpRequestException) when (node == controller)
            {
                // It was killed.
            }

            return given;
        }

        Task<List<(int Id, string Schema)>[]> all = Task.WhenAll(Enumerable.Range(0, 3).Select(RegisterAsync));
        await Task.WhenAny(halfway.Task, all);
        await _cluster.Nodes[controller].KillAsync();
        (int Id, string Schema)[] acknowledged = [.. (await all).SelectMany(given => given)];
        await _cluster.Nodes[controller].StartAsync();

        Assert.InRange(acknowledged.Length, 2 * PerNode, 3 * PerNode);
        foreach (RestClient rest in _rest)
        {
            foreach ((int id, string schema) in acknowledged)
            {
                Assert.Equal(schema, await rest.Http.GetStringAsync($"/schemas/ids/{id}/schema"));
            }
        }
    }

    [HeavyFact]
    public async Task G3_Only_one_of_concurrent_incompatible_versions_is_registered_and_equal_schemas_share_a_version()
    {
        string[] fields = ["f:int=0", "f:boolean=true", "f:string=\"\""];
        for (int round = 0; round < 5; round++)
        {
            string subject = $"s{round}";
            await _rest[0].RegisterAsync(subject, Record("R"));
            int[] codes = await Task.WhenAll(_rest.Select((rest, node) => rest.CodeAsync(
                $"POST /subjects/{subject}/versions", new { schema = Record("R", fields[node]) })));
            Assert.Equal([200, 409, 409], codes.Order());
            string same = $"Same{round}";
            Assert.Single((await Task.WhenAll(_rest.Select(rest => rest.RegisterAsync(same, Record(same))))).Distinct());
        }
    }

    [HeavyFact]
    public async Task G4_A_lagging_node_never_reports_not_found()
    {
        int controller = await ControllerAsync();
        int paused = (controller + 1) % 3;
        await _rest[paused].RegisterAsync("s", Record("R"));
        _cluster.Nodes[paused].PauseDisk();
        (int id, _) = await _rest[controller].RegisterAsync("s", Record("R", "n:int=0"));
        Task<JsonNode>[] reads = [_rest[paused].SendAsync($"GET /schemas/ids/{id}"), _rest[paused].SendAsync("GET /subjects/s/versions/2")];
        Assert.Equal(200, await _rest[paused].CodeAsync("GET /schemas/ids/1"));
        Assert.DoesNotContain(reads, read => read.IsCompletedSuccessfully && CodeOf(read.Result) != 50004);
        _cluster.Nodes[paused].ResumeDisk();
        Assert.All(await Task.WhenAll(reads), read => Assert.True(CodeOf(read) == 50004 || (int?)read["id"] == id, read.ToJsonString()));
        await _cluster.SettleAsync();
        Assert.Equal(200, await _rest[paused].CodeAsync($"GET /schemas/ids/{id}"));
    }

    [HeavyFact]
    public async Task G4_Without_a_majority_a_node_serves_the_schemas_that_it_has()
    {
        await _rest[0].RegisterAsync("s", Record("R"));
        await Task.WhenAll(_cluster.Nodes[1].KillAsync(), _cluster.Nodes[2].KillAsync());
        int[] codes = await Task.WhenAll(
            _rest[0].CodeAsync("GET /schemas/ids/1"),
            _rest[0].CodeAsync("GET /subjects/s/versions/latest"),
            _rest[0].CodeAsync("POST /subjects/s/versions", new { schema = Record("R") }),
            _rest[0].CodeAsync("GET /schemas/ids/2"),
            _rest[0].CodeAsync("POST /subjects/t", new { schema = Record("R") }),
            _rest[0].CodeAsync("GET /subjects"));
        Assert.Equal([200, 200, 200, 50004, 50004, 50004], codes);
    }

    [HeavyFact]
    public async Task The_largest_schema_passes_through_a_follower_and_reaches_a_node_that_joins_later()
    {
        string schema = $$"""{"type":"fixed","name":"F","size":1,"doc":"{{new string('x', 999_900)}}"}""";
        (int id, _) = await _rest[(await ControllerAsync() + 1) % 3].RegisterAsync("s", schema);
        await using var client = new LogBrokerClient((await _cluster.AddNodeAsync()).Server);
        Assert.Equal(schema.Length, (await client.Schemas.GetAsync(id)).Schema.Definition.Text.Length);
    }

    /// <summary>The controller's index in the lists of nodes.</summary>
    private async Task<int> ControllerAsync()
    {
        await _cluster.SettleAsync();
        return _cluster.Nodes[0].Broker!.Controller.Value - 1;
    }
}
