using System.Diagnostics.Metrics;

namespace LogBroker.Storage;

/// <summary>Histogram buckets in seconds. OpenTelemetry's defaults assume milliseconds, so every fsync would be in the first.</summary>
public static class SecondsBuckets
{
    private static readonly double[] UpToTenSeconds =
        [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

    /// <summary>Buckets from 0.1 ms to 10 s.</summary>
    public static InstrumentAdvice<double> Latency { get; } = new() { HistogramBucketBoundaries = UpToTenSeconds };

    /// <summary>Buckets from 0.1 ms to an hour, for recoveries and streaming calls.</summary>
    public static InstrumentAdvice<double> LatencyToHours { get; } =
        new() { HistogramBucketBoundaries = [.. UpToTenSeconds, 30, 60, 300, 900, 3600] };
}
