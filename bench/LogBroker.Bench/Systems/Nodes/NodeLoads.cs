using System.Diagnostics;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Systems.Nodes;

/// <summary>The load that stops and starts nodes. The procedure is the same for every system.</summary>
internal static class NodeLoads
{
    /// <summary>
    /// Stops a node under an open loop, which goes on for the duration once all partitions have other leaders, and restarts it. It is
    /// always the last node, so that those which take over have never been restarted, and are warm in every round.
    /// </summary>
    /// <exception cref="BenchException">The node does not come back, or the load failed.</exception>
    public static async Task<ClientResult> FailoverAsync(
        INodes nodes, ISteadyLoads loads, Scenario scenario, CancellationToken cancellationToken)
    {
        int lost = nodes.Count - 1;
        await nodes.WaitInSyncAsync(cancellationToken);
        await using ISteadyLoad load = await loads.StartAsync(scenario, cancellationToken);
        await Task.Delay(scenario.Warmup, cancellationToken);
        await nodes.WaitUntilLeaderAsync(lost, cancellationToken);
        long stoppedAt = Stopwatch.GetTimestamp();
        Task ended = nodes.EndAsync(lost, scenario.NodeEnd == RestartKind.Kill, cancellationToken);
        await nodes.WaitForLeadersWithoutAsync(lost, cancellationToken);
        await ended;
        await Task.Delay(scenario.Duration, cancellationToken);
        SteadyResult seen = await load.StopAsync(cancellationToken);
        await nodes.StartAsync(lost, cancellationToken);
        await nodes.WaitInSyncAsync(cancellationToken);
        return seen.Client with { PauseSeconds = seen.LongestWait(stoppedAt)?.TotalSeconds };
    }
}
