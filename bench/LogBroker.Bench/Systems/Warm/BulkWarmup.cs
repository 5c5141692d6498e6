using System.Diagnostics;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Report;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Systems.Warm;

/// <summary>
/// Repeats a load at full speed until its rate stops rising. It follows the steady <see cref="WarmupLoad"/>, after which Kafka still gets
/// faster for more than 4 GB of writes.
/// </summary>
internal static class BulkWarmup
{
    /// <summary>Single runs differ by a half, so the rule compares medians of this many.</summary>
    public const int RunsCompared = 5;
    public const int RisePercentMax = 5;

    /// <summary>Rates can look level by chance while a JVM still compiles.</summary>
    public const long BytesMin = 5_000_000_000;

    /// <summary>No run starts after this time.</summary>
    public static readonly TimeSpan TimeMax = TimeSpan.FromMinutes(3);

    /// <summary>The load without TLS, for the broker of this scenario.</summary>
    public static Scenario LoadOf(Scenario scenario) => DefaultsScenarios.WriteOnThreeNodes with { Nodes = scenario.Nodes };

    public static bool HasStoppedRising(IReadOnlyList<long> rates, long bytes)
    {
        if (bytes < BytesMin || rates.Count < 2 * RunsCompared)
        {
            return false;
        }

        double last = MedianOf(rates.TakeLast(RunsCompared));
        double before = MedianOf(rates.SkipLast(RunsCompared).TakeLast(RunsCompared));
        return last * 100 <= before * (100 + RisePercentMax);
    }

    /// <summary>Runs the load at least once. <paramref name="writeAsync"/> must first delete what the run before has written.</summary>
    public static async Task<BulkWarmupResult> RunAsync(Scenario load, TimeSpan timeMax, Func<Task<ClientResult>> writeAsync)
    {
        var rates = new List<long>();
        long bytes = 0;
        var clock = Stopwatch.StartNew();
        while (true)
        {
            ClientResult run = await writeAsync();
            rates.Add((long)Math.Round(run.Produced!.MegabytesPerSecond));
            bytes += (run.RecordsAcknowledged ?? run.Produced.Records) * load.ValueBytes;
            bool hasStoppedRising = HasStoppedRising(rates, bytes);
            if (hasStoppedRising || clock.Elapsed >= timeMax)
            {
                return new BulkWarmupResult(bytes, rates, hasStoppedRising);
            }
        }
    }

    private static double MedianOf(IEnumerable<long> rates) => Spread.Of(rates.Select(rate => (double?)rate))!.Median;
}
