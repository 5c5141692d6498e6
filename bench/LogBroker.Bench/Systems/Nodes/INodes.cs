using System.Diagnostics;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Systems.Nodes;

/// <summary>
/// The nodes of a running cluster, indexed from 0, for loads that stop some of them. Queries go to running nodes and are retried. One
/// caller at a time, except that <see cref="EndAsync"/> may overlap a query.
/// </summary>
internal interface INodes
{
    int Count { get; }

    /// <summary>Returns when the node leads a partition.</summary>
    Task WaitUntilLeaderAsync(int node, CancellationToken cancellationToken);

    /// <summary>Returns when every partition has a leader, and none has this node.</summary>
    Task WaitForLeadersWithoutAsync(int node, CancellationToken cancellationToken);

    /// <summary>Returns when every replica of every partition is in sync.</summary>
    Task WaitInSyncAsync(CancellationToken cancellationToken);

    /// <summary>SIGKILL, or SIGTERM, to a node; returns when its process is gone.</summary>
    /// <exception cref="BenchException">It does not end.</exception>
    Task EndAsync(int node, bool isKilled, CancellationToken cancellationToken);

    /// <summary>Restarts a stopped node on its data. Returns the time from process start to its first response.</summary>
    /// <exception cref="BenchException">It does not come back.</exception>
    Task<TimeSpan> StartAsync(int node, CancellationToken cancellationToken);
}

/// <summary>Loads that keep running while nodes stop and start.</summary>
internal interface ISteadyLoads
{
    /// <summary>Starts an open loop at the scenario's rate; returns when records are being acknowledged.</summary>
    /// <exception cref="BenchException">The program failed.</exception>
    Task<ISteadyLoad> StartAsync(Scenario scenario, CancellationToken cancellationToken);
}

/// <summary>One such load. Disposing it ends it.</summary>
internal interface ISteadyLoad : IAsyncDisposable
{
    /// <summary>Stops it.</summary>
    /// <exception cref="BenchException">A record was not acknowledged, or the program failed.</exception>
    Task<SteadyResult> StopAsync(CancellationToken cancellationToken);
}

/// <summary>What a load saw.</summary>
/// <param name="Client">Whatever the program reports: records acknowledged, their checksum, its command line, its remark.</param>
/// <param name="LongestWait">The longest wait of a record that was acknowledged after a timestamp of <see cref="Stopwatch"/>.</param>
internal sealed record SteadyResult(ClientResult Client, Func<long, TimeSpan?> LongestWait);
