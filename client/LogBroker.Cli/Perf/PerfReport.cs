using LogBroker.Client;
using LogBroker.Load;

namespace LogBroker.Cli;

/// <summary>The reason why a measurement ended. The output has these names in lower case.</summary>
internal enum PerfStop
{
    Duration,
    Size,
    Interrupt,
}

internal sealed record PerfResult(PerfPhase Measured, PerfStop StoppedBy);

internal readonly record struct PerfThroughput(long Records, long Bytes, double Seconds)
{
    public double RecordsPerSecond => Seconds > 0 ? Records / Seconds : 0;

    public double MegabytesPerSecond => Seconds > 0 ? Bytes / Seconds / 1e6 : 0;
}

/// <summary>The output of <c>perf</c>.</summary>
internal static class PerfReport
{
    /// <summary>The share of the requested rate that counts as holding it. The last acknowledgement always comes after the end.</summary>
    private const double HeldShare = 0.95;

    public static string Announcement(string topic, PerfSettings settings) =>
        $"writing to topic {topic} at {RateText(settings)} for {HumanSize.Duration(settings.Warmup + settings.Duration)}, "
        + $"at most {HumanSize.Bytes(settings.BytesMax)}";

    public static string Progress(string name, PerfPhase phase, PerfSettings settings)
    {
        long records = phase.Records;
        var written = new PerfThroughput(records, records * settings.RecordBytes, phase.Elapsed.TotalSeconds);
        return $"{name}: {written.RecordsPerSecond:N0} records/s, {written.MegabytesPerSecond:N1} MB/s";
    }

    public static void Write(CommandContext context, PerfSettings settings, TopicDescription topic, PerfResult result)
    {
        PerfPhase phase = result.Measured;
        PerfThroughput written = phase.ThroughputOf(phase.Ack, settings.RecordBytes);
        List<OutputRecord> rows = [Row("write", written, phase.Ack)];
        if (settings.Readers > 0)
        {
            rows.Add(Row("read", phase.ThroughputOf(phase.EndToEnd, settings.RecordBytes), phase.EndToEnd));
        }

        bool? isRateHeld = settings.RecordsPerSecond is { } rate ? written.RecordsPerSecond >= rate * HeldShare : null;
        if (context.Format == OutputFormat.Csv)
        {
            // CSV omits nested lists.
            context.Output.List("results", rows);
        }
        else
        {
            context.Output.Single(new OutputRecord
            {
                { "topic", topic.Name, null, false },
                { "partitions", settings.Partitions },
                { "replicationFactor", topic.ReplicationFactor },
                { "recordBytes", settings.RecordBytes, HumanSize.Bytes(settings.RecordBytes) },
                { "producers", settings.Producers, null, false },
                { "readers", settings.Readers, null, false },
                { "rate", settings.RecordsPerSecond, RateText(settings) },
                { "rateHeld", isRateHeld, null, false },
                { "stoppedBy", result.StoppedBy.ToString().ToLowerInvariant() },
                { "results", rows },
            });
        }

        context.Host.Stdout.Flush();
        if (isRateHeld == false)
        {
            context.Info(
                $"warning: only {written.RecordsPerSecond:N0} of {RateText(settings)} were written, so the latencies include the backlog; "
                + "lower --rate, or add --producers if this machine has idle cores");
        }
        else if (isRateHeld is null)
        {
            context.Info("at full speed, latency is mostly time in the producer's buffer; measure it with --rate");
        }

        if (result.StoppedBy == PerfStop.Size)
        {
            context.Info($"stopped at {HumanSize.Bytes(settings.BytesMax)}, after {written.Seconds:N1} s; --max-size allows more");
        }
    }

    private static string RateText(PerfSettings settings) => settings.RecordsPerSecond is { } rate ? $"{rate:N0} records/s" : "full speed";

    private static OutputRecord Row(string side, PerfThroughput throughput, LatencyRecorder latency)
    {
        var row = new OutputRecord
        {
            { "side", side },
            { "records", throughput.Records, null, false },
            { "seconds", Math.Round(throughput.Seconds, 3), null, false },
            { "recordsPerSecond", Math.Round(throughput.RecordsPerSecond, 1), $"{throughput.RecordsPerSecond:N0}" },
            { "mbPerSecond", Math.Round(throughput.MegabytesPerSecond, 6), $"{throughput.MegabytesPerSecond:N1}" },
        };
        AddLatency("p50Ms", latency.At(50));
        AddLatency("p99Ms", latency.Tail(99));
        AddLatency("p999Ms", latency.Tail(99.9));
        AddLatency("maxMs", latency.Max);
        return row;

        // A histogram rounds a percentile up, possibly beyond the exact maximum.
        void AddLatency(string name, double? microseconds)
        {
            double? ms = latency.Count > 0 && microseconds is { } value ? Math.Round(Math.Min(value, latency.Max) / 1000, 3) : null;
            row.Add(name, ms, ms is null ? "-" : $"{ms:N1} ms");
        }
    }
}
