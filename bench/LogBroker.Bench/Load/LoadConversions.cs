using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Load;

/// <summary>Converts between the bench's scenarios and results, and the load code that it shares with <c>logbroker perf</c>.</summary>
internal static class LoadConversions
{
    private static readonly double[] CurvePercentiles =
        [0, 10, 20, 30, 40, 50, 60, 70, 75, 80, 85, 90, 92.5, 95, 97, 98, 99, 99.5, 99.7, 99.8, 99.9, 99.95, 99.97, 99.99, 99.995, 99.999];

    public static MeasuredSpan SpanFrom(this Scenario scenario, long nowTicks) =>
        new(scenario.Warmup, scenario.Duration, scenario.BytesWrittenMax, nowTicks);

    public static Throughput ToThroughput(this TailReaders readers, int valueBytes)
    {
        (long records, double seconds) = readers.Measured();
        return new Throughput(records, records * valueBytes, seconds);
    }

    /// <summary>Returns the distribution, or null if it is empty. Percentiles with no value beyond them are null or omitted.</summary>
    public static Latency? ToLatency(this LatencyRecorder recorder)
    {
        if (recorder.Count == 0)
        {
            return null;
        }

        return new Latency
        {
            Count = recorder.Count,
            P50 = recorder.At(50),
            P90 = recorder.Tail(90),
            P99 = recorder.At(99),
            P999 = recorder.Tail(99.9),
            P9999 = recorder.Tail(99.99),
            Max = recorder.Max,
            Mean = recorder.Mean,
            Curve =
            [
                .. CurvePercentiles.Where(p => recorder.Tail(p) is not null).Select(p => new CurvePoint(p, recorder.At(p))),
                new CurvePoint(100, recorder.Max),
            ],
            OverTime = [.. recorder.Seconds().Select(s => new SecondPoint(s.Second, s.P50, s.P99, s.Max))],
        };
    }
}
