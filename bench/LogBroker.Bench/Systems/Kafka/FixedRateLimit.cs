using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>Ends an open loop whose rate the broker does not hold. Its latencies would only measure the length of the run.</summary>
internal static class FixedRateLimit
{
    private const double RateShareMin = 0.95;
    private const double MedianMicrosecondsMax = 1_000_000;

    /// <summary>The load's own time, and some seconds to create the topic and to drain.</summary>
    public static TimeSpan TimeOf(Scenario scenario) =>
        scenario.Warmup + KgoCommands.MeasuredTime(scenario) + TimeSpan.FromSeconds(4 + (scenario.Partitions / 100));

    /// <summary>Runs the load for at most <paramref name="limit"/>. A rate that is not held is a result, and no failure.</summary>
    public static async Task<ClientResult> RunAsync(
        Scenario scenario, TimeSpan limit, Func<CancellationToken, Task<ClientResult>> loadAsync, CancellationToken cancellationToken)
    {
        using var limited = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limited.CancelAfter(limit);
        ClientResult result;
        try
        {
            result = await loadAsync(limited.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return new ClientResult { Client = KgoLoads.Client, Overload = $"stopped after {limit.TotalSeconds:0} s" };
        }

        double rate = result.Produced!.RecordsPerSecond;
        double median = result.EndToEnd!.P50;
        if (rate >= RateShareMin * scenario.RecordsPerSecond && median <= MedianMicrosecondsMax)
        {
            return result;
        }

        return result with
        {
            Overload = $"{rate:0} records/s were sent, with a p50 of {median / 1_000:0} ms",
            PublishDelay = null,
            Ack = null,
            EndToEnd = null,
        };
    }
}
