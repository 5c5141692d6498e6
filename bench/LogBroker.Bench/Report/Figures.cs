using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Report;

/// <summary>The figures that a report shows.</summary>
internal static class Figures
{
    public static readonly Figure InRecords = Records("written", r => r.Load?.Produced?.RecordsPerSecond);
    public static readonly Figure InMegabytes = Megabytes("written", r => r.Load?.Produced?.MegabytesPerSecond);
    public static readonly Figure OutMegabytes = Megabytes("read", r => r.Load?.Consumed?.MegabytesPerSecond);

    /// <summary>Until the last acknowledgement, wherever the data is then.</summary>
    public static readonly Figure Burst = InMegabytes with { Title = "burst" };

    public static readonly Figure UntilOnDisk =
        Megabytes("until it is on disk", r => r.Load?.Produced?.Bytes / (r.Load?.Produced?.Seconds + r.Load?.WriteBackSeconds) / 1e6);

    public static readonly Figure RateHeld = Records(
        "highest rate with p50 under 100 ms", r => r.Load?.Ladder?.Max(step => step.IsHeld ? step.RecordsPerSecond : 0));

    public static readonly Figure AckP50 = Time("time to the acknowledgement, p50", r => r.Load?.Ack?.P50);
    public static readonly Figure AckP99 = Time("time to the acknowledgement, p99", r => r.Load?.Ack?.P99);
    public static readonly Figure AckP999 = Time("time to the acknowledgement, p99.9", r => r.Load?.Ack?.P999);
    public static readonly Figure EndToEndP50 = Time("latency, p50", r => r.Load?.EndToEnd?.P50);
    public static readonly Figure EndToEndP99 = Time("latency, p99", r => r.Load?.EndToEnd?.P99);
    public static readonly Figure EndToEndP999 = Time("latency, p99.9", r => r.Load?.EndToEnd?.P999);

    public static readonly Figure Pause = new("longest wait of a record", Unit.Seconds, false, r => r.Load?.PauseSeconds);

    public static readonly Figure Restart = new("time until it serves", Unit.Seconds, false, r => r.RestartSeconds);
    public static readonly Figure IdleCpu = new("CPU, of one core", Unit.PercentOfCore, false, r => r.Broker?.CpuPercent);
    public static readonly Figure Cpu = new("broker's CPU", Unit.Plain, false, r => r.Broker?.CpuSecondsPerGigabyte) { Suffix = "s/GB" };
    public static readonly Figure Memory = new("broker's memory", Unit.Bytes, false, r => r.Broker?.RssAnonBytesPeak);
    public static readonly Figure DiskWrites = new("writes to the disk", Unit.Count, false, r => r.Broker?.DiskWrites?.Count);

    public static readonly Figure ClientCpu =
        new("client's CPU", Unit.Plain, false, r => r.Load?.CpuSeconds / r.Load?.CpuBytes * 1e9) { Suffix = "s/GB" };

    public static readonly Figure Allocated = new("allocated per record", Unit.Bytes, false, r => r.Load?.AllocatedBytesPerRecord);

    /// <summary>What a scenario measures: the figures of its kind of load, then the measurements that its runs name.</summary>
    public static IReadOnlyList<Figure> Of(Scenario scenario, IReadOnlyList<RunResult> runs)
    {
        IEnumerable<Measurement> named = runs.SelectMany(r => r.Load?.Measurements ?? []).DistinctBy(m => m.Name);
        return [.. OfLoad(scenario, runs), .. named.Select(Named)];
    }

    /// <summary>What the load cost the broker. Only where one client sent both brokers the same requests.</summary>
    public static IReadOnlyList<Figure> CostsOf(Scenario scenario) => scenario switch
    {
        { IsSameClient: false } or { IsOnCloudVolume: true } or { HasToolDefaults: true } => [],
        { Kind: LoadKind.FixedRate, IsPreloaded: false, BackfillPartitions: 0 } => [Cpu, Memory, DiskWrites],
        { Kind: LoadKind.Ingest } => [Cpu],
        _ => [],
    };

    /// <summary>Whether every system has an end-to-end latency. Kafka's own tools measure only to the acknowledgement.</summary>
    public static bool IsEndToEnd(IEnumerable<RunResult> runs) =>
        runs.Where(r => !r.IsOverloaded).GroupBy(r => r.System).All(system => system.Any(r => r.Load?.EndToEnd is not null));

    private static Figure[] OfLoad(Scenario scenario, IReadOnlyList<RunResult> runs) => scenario.Kind switch
    {
        // These name their own rates: transactions and jobs, not records.
        _ when scenario is { Feature: Feature.Transactions } or { Feature: Feature.Queues, Kind: LoadKind.Tail } => [],

        LoadKind.Ingest when scenario.ComparesClients => [InMegabytes, ClientCpu, Allocated],
        LoadKind.CatchUp when scenario.ComparesClients => [OutMegabytes, ClientCpu, Allocated],

        // Only these have enough records for the p99.9, and a deletion is rare enough to hide below the p99.
        LoadKind.FixedRate when scenario.Workload == SteadyScenarios.Id =>
            IsEndToEnd(runs) ? [EndToEndP50, EndToEndP99, EndToEndP999] : [AckP50, AckP99, AckP999],
        LoadKind.FixedRate => IsEndToEnd(runs) ? [EndToEndP50, EndToEndP99] : [AckP50, AckP99],
        LoadKind.Ingest or LoadKind.Tail when scenario.IsSameClient => [Burst, UntilOnDisk],
        LoadKind.Ingest or LoadKind.Tail => scenario.ValueBytes < 512 ? [InRecords] : [InMegabytes],
        LoadKind.Singles => [InRecords],
        LoadKind.CatchUp => [OutMegabytes],
        LoadKind.Ladder => CommonRate.Of(runs) is { } rate ? [RateHeld, rate.P50, rate.P99] : [RateHeld],
        LoadKind.Idle => scenario.Restart == RestartKind.None ? [IdleCpu] : [Restart],
        LoadKind.Failover => [Pause],
        _ => [],
    };

    private static Figure Named(Measurement first) =>
        new(first.Name, Unit.Plain, first.IsHigherBetter, r => r.Load?.Measurements.FirstOrDefault(m => m.Name == first.Name)?.Value)
        {
            Suffix = first.Unit,
        };

    private static Figure Records(string title, Func<RunResult, double?> read) =>
        new(title, Unit.Count, true, read) { Suffix = "records/s" };

    private static Figure Megabytes(string title, Func<RunResult, double?> read) => new(title, Unit.Plain, true, read) { Suffix = "MB/s" };

    private static Figure Time(string title, Func<RunResult, double?> read) => new(title, Unit.Microseconds, false, read);
}
