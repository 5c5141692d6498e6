using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems.Nodes;

namespace LogBroker.Bench.Tests.Nodes;

public sealed class NodeLoadsTests
{
    private static readonly Scenario Failover = new()
    {
        Name = "W11-kill",
        Workload = "W11",
        Class = DurabilityClass.A,
        Kind = LoadKind.Failover,
        Nodes = 3,
        NodeEnd = RestartKind.Kill,
        Warmup = TimeSpan.Zero,
        Duration = TimeSpan.Zero,
    };

    [Fact]
    public async Task The_last_node_is_killed_while_it_leads_and_is_in_sync_again_afterwards()
    {
        var cluster = new FakeCluster();
        ClientResult result = await NodeLoads.FailoverAsync(cluster, cluster, Failover, CancellationToken.None);

        Assert.Equal(["in sync", "load", "leader 2", "kill 2", "leaders without 2", "stop", "start 2", "in sync"], cluster.Steps);
        Assert.Equal((10L, 1.5), (result.RecordsAcknowledged, result.PauseSeconds));
    }

    private sealed class FakeCluster : INodes, ISteadyLoads
    {
        public List<string> Steps { get; } = [];

        public int Count => 3;

        public Task WaitUntilLeaderAsync(int node, CancellationToken cancellationToken) => Step($"leader {node}", 0);

        public Task WaitForLeadersWithoutAsync(int node, CancellationToken cancellationToken) => Step($"leaders without {node}", 0);

        public Task WaitInSyncAsync(CancellationToken cancellationToken) => Step("in sync", 0);

        public Task EndAsync(int node, bool isKilled, CancellationToken cancellationToken) =>
            Step($"{(isKilled ? "kill" : "term")} {node}", 0);

        public Task<TimeSpan> StartAsync(int node, CancellationToken cancellationToken) => Step($"start {node}", TimeSpan.Zero);

        public Task<ISteadyLoad> StartAsync(Scenario scenario, CancellationToken cancellationToken) =>
            Step<ISteadyLoad>("load", new FakeLoad(this));

        private Task<T> Step<T>(string step, T result)
        {
            Steps.Add(step);
            return Task.FromResult(result);
        }

        private sealed class FakeLoad(FakeCluster cluster) : ISteadyLoad
        {
            public Task<SteadyResult> StopAsync(CancellationToken cancellationToken)
            {
                var client = new ClientResult { Client = "any", RecordsAcknowledged = 10 };
                return cluster.Step("stop", new SteadyResult(client, _ => TimeSpan.FromSeconds(1.5)));
            }

            public ValueTask DisposeAsync() => ValueTask.CompletedTask;
        }
    }
}
