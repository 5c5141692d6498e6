using System.Diagnostics;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Report;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Systems.Warm;

/// <summary>
/// The load that a broker gets before its first measurement. It lasts a fixed time, because a JVM's speed stays level for many seconds
/// while it still compiles.
/// </summary>
internal static class WarmupLoad
{
    private const int ClusterRecordsPerSecond = 1_000;

    /// <summary>LogBroker is precompiled, and reaches its speed in a fifth of Kafka's time.</summary>
    public static TimeSpan TimeOf(string system, Scenario scenario) =>
        system == Contender.Ours ? scenario.BrokerWarmup / 3 : scenario.BrokerWarmup;

    /// <summary>Offers windows of load until the time is over. Returns each window's median latency in microseconds.</summary>
    public static async Task<IReadOnlyList<double>> RunAsync(
        string system, Scenario scenario, Func<Scenario, Task<ClientResult>> offerAsync)
    {
        Scenario window = DefaultsScenarios.Keyed with { Nodes = scenario.Nodes, RetentionBytes = scenario.RetentionBytes };
        if (scenario.Nodes > 1)
        {
            window = window with { RecordsPerSecond = ClusterRecordsPerSecond };
        }

        if (scenario.RetentionBytes > 0)
        {
            window = window with { Partitions = scenario.Partitions };
        }

        var medians = new List<double>();
        var clock = Stopwatch.StartNew();
        while (clock.Elapsed < TimeOf(system, scenario))
        {
            ClientResult result = await offerAsync(window);
            medians.Add((result.EndToEnd ?? result.Ack!).P50);
        }

        return medians;
    }
}
