using System.Diagnostics;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Report;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Systems.Warm;

/// <summary>
/// The load that a broker gets before its first measurement. It has a minimum time, because a JVM's speed stays level for many seconds
/// while it still compiles.
/// </summary>
internal static class WarmupLoad
{
    private const double WarmMicrosecondsMax = 10_000;

    /// <summary>Light enough to leave CPU time to three JIT compilers. Under a load that fills the cores, Kafka stays cold.</summary>
    private static readonly Scenario ClusterWindow = DefaultsScenarios.KeyedOnThreeNodes with
    {
        Partitions = 12,
        RecordsPerSecond = 300,
        Warmup = TimeSpan.FromSeconds(6),
        Duration = TimeSpan.FromSeconds(13),
    };

    /// <summary>LogBroker is precompiled, and reaches its speed in a fifth of Kafka's time.</summary>
    public static TimeSpan TimeOf(string system, Scenario scenario) =>
        system == Contender.Ours ? scenario.BrokerWarmup / 5 : scenario.BrokerWarmup;

    public static TimeSpan TlsTimeOf(string system, Scenario scenario) => TimeOf(system, scenario) / 4;

    /// <summary>On a slow machine Kafka gets up to half as long again, until two windows in a row have a low median.</summary>
    public static bool IsOver(string system, Scenario scenario, TimeSpan elapsed, IReadOnlyList<double> medians)
    {
        bool isKafkaCold = system == Contender.Kafka && medians.TakeLast(2).Any(median => median > WarmMicrosecondsMax);
        return elapsed >= TimeOf(system, scenario) * (isKafkaCold ? 1.5 : 1);
    }

    /// <summary>Offers windows of load until the time is over. Returns each window's median latency in microseconds.</summary>
    public static async Task<IReadOnlyList<double>> RunAsync(
        string system, Scenario scenario, Func<Scenario, Task<ClientResult>> offerAsync)
    {
        Scenario window = scenario.Nodes == 1 ? DefaultsScenarios.Keyed : ClusterWindow;
        var medians = new List<double>();
        var clock = Stopwatch.StartNew();
        while (!IsOver(system, scenario, clock.Elapsed, medians))
        {
            ClientResult result = await offerAsync(window);
            medians.Add((result.EndToEnd ?? result.Ack!).P50);
        }

        return medians;
    }
}
