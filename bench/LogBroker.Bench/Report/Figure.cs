using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Report;

/// <summary>
/// A number of a run. The title heads a column and names the unit where the values do not carry it; <see cref="Read"/> gives null where
/// the tool or the scenario has none.
/// </summary>
internal sealed record Figure(string Title, Unit Unit, bool IsHigherBetter, Func<RunResult, double?> Read)
{
    /// <summary>Whether <paramref name="ratio"/> (ours / theirs) says that we are worse.</summary>
    public bool IsWorse(double ratio) => IsHigherBetter ? ratio < 1 : ratio > 1;

    /// <summary>The better of some values; null when there is none.</summary>
    public double? Better(IEnumerable<double?> values) => IsHigherBetter ? values.Max() : values.Min();
}

/// <summary>The figures that a report shows.</summary>
internal static class Figures
{
    public static readonly Figure InRecords = Rate("in, records/s", Unit.RecordsPerSecond, r => r.Load?.Produced?.RecordsPerSecond);
    public static readonly Figure InMegabytes = Rate("in, MB/s", Unit.MegabytesPerSecond, r => r.Load?.Produced?.MegabytesPerSecond);
    public static readonly Figure OutRecords = Rate("out, records/s", Unit.RecordsPerSecond, r => r.Load?.Consumed?.RecordsPerSecond);
    public static readonly Figure OutMegabytes = Rate("out, MB/s", Unit.MegabytesPerSecond, r => r.Load?.Consumed?.MegabytesPerSecond);

    public static readonly Figure AckP50 = Time("ack p50", r => r.Load?.Ack?.P50);
    public static readonly Figure AckP99 = Time("ack p99", r => r.Load?.Ack?.P99);
    public static readonly Figure EndToEndP50 = Time("end to end p50", r => r.Load?.EndToEnd?.P50);
    public static readonly Figure EndToEndP99 = Time("end to end p99", r => r.Load?.EndToEnd?.P99);

    public static readonly Figure BrokerCpu =
        new("broker CPU s/GB", Unit.CpuSecondsPerGigabyte, false, r => r.Broker?.CpuSecondsPerGigabyte);

    public static readonly Figure ClientCpu = new(
        "client CPU s/GB", Unit.CpuSecondsPerGigabyte, false, r => r.Load is { CpuBytes: > 0 } l ? l.CpuSeconds * 1e9 / l.CpuBytes : null);

    public static readonly Figure BrokerCpuPercent = new("broker CPU, one core", Unit.PercentOfCore, false, r => r.Broker?.CpuPercent);

    public static readonly Figure BusiestNodeCpuPercent =
        new("CPU of the busiest node, one core", Unit.PercentOfCore, false, r => r.Broker?.CpuPercentOfBusiest);

    public static readonly Figure RssAnon = new("peak RssAnon", Unit.Bytes, false, r => r.Broker?.RssAnonBytesPeak);
    public static readonly Figure DiskWrites = new("disk writes", Unit.Count, false, r => r.Broker?.DiskWrites?.Count);
    public static readonly Figure DiskBytes = new("written to the disk", Unit.Bytes, false, r => r.Broker?.DiskWrites?.Bytes);
    public static readonly Figure Restart = new("restart", Unit.Seconds, false, r => r.RestartSeconds);

    public static readonly Figure Unavailable = new(
        "unavailable, median", Unit.Seconds, false, r => Spread.Of(r.Load?.NodeLosses?.Select(l => l.UnavailableSeconds) ?? [])?.Median);

    public static readonly Figure UnavailableWorst = new(
        "unavailable, worst", Unit.Seconds, false, r => Spread.Of(r.Load?.NodeLosses?.Select(l => l.UnavailableSeconds) ?? [])?.Max);

    /// <summary>The median where a node was stopped several times.</summary>
    public static readonly Figure LeadersMoved = new(
        "leaders moved", Unit.Seconds, false,
        r => r.LeadersMovedSeconds ?? Spread.Of(r.Load?.NodeLosses?.Select(l => l.LeadersMovedSeconds) ?? [])?.Median);

    public static readonly Figure InSync = new(
        "back in sync", Unit.Seconds, false, r => Spread.Of(r.Load?.NodeLosses?.Select(l => l.InSyncSeconds) ?? [])?.Median);

    public static readonly Figure CatchUp = Rate("catch-up, MB/s", Unit.MegabytesPerSecond, r => r.Load?.NodeReturn?.MegabytesPerSecond);
    public static readonly Figure TailP99Before = Time("ack p99 before", r => r.Load?.NodeReturn?.AckP99BeforeMicroseconds);
    public static readonly Figure TailP99During = Time("ack p99 during catch-up", r => r.Load?.NodeReturn?.AckP99DuringMicroseconds);

    public static readonly Figure MovePause = new("pause, median", Unit.Seconds, false, r => Moves(r, m => m.PauseSeconds)?.Median);
    public static readonly Figure MovePauseWorst = new("pause, worst", Unit.Seconds, false, r => Moves(r, m => m.PauseSeconds)?.Max);
    public static readonly Figure MoveTime = new("move, median", Unit.Seconds, false, r => Moves(r, m => m.Seconds)?.Median);
    public static readonly Figure MoveTimeWorst = new("move, worst", Unit.Seconds, false, r => Moves(r, m => m.Seconds)?.Max);

    /// <summary>Of the slowest of several consumer groups.</summary>
    public static readonly Figure SlowestGroupP99 = Time(
        "end to end p99, slowest group", r => r.Load?.GroupP99Microseconds is { Count: > 0 } groups ? groups.Max() : null);

    public static readonly Figure Step = new("time, median", Unit.Seconds, false, r => Steps(r)?.Median);
    public static readonly Figure StepWorst = new("time, worst", Unit.Seconds, false, r => Steps(r)?.Max);
    public static readonly Figure Compacted = Rate("compacted, MB/s", Unit.MegabytesPerSecond, r => r.Load?.Compacted?.MegabytesPerSecond);
    public static readonly Figure Gets = Rate("gets/s", Unit.RecordsPerSecond, r => r.Load?.Gets?.RecordsPerSecond);
    public static readonly Figure GetP50 = Time("get p50", r => r.Load?.GetTime?.P50);
    public static readonly Figure GetP99 = Time("get p99", r => r.Load?.GetTime?.P99);

    public static readonly Figure IdempotentMegabytes = Rate(
        "with idempotence, MB/s", Unit.MegabytesPerSecond, r => Pairs(r, p => p.WithMegabytesPerSecond)?.Median);

    /// <summary>The median over the pairs, not the quotient of the medians.</summary>
    public static readonly Figure IdempotenceShare = new("with / without", Unit.Ratio, true, r => IdempotenceShares(r)?.Median);

    /// <summary>A scenario's headline figure, followed by a fallback in case no system reports it.</summary>
    public static IReadOnlyList<Figure> Headline(Scenario scenario) => scenario.Kind switch
    {
        LoadKind.FixedRate => [EndToEndP99, AckP99],
        LoadKind.Singles => [InRecords],
        LoadKind.Idle => scenario.Restart == RestartKind.None ? [BrokerCpuPercent] : [Restart],
        LoadKind.Failover => [Unavailable],
        LoadKind.Rejoin => [CatchUp],
        LoadKind.Move => [MovePause],
        LoadKind.Rebalance => [Step],
        LoadKind.Compaction => [Compacted],
        LoadKind.TableGet => [Gets],
        LoadKind.Idempotence => [IdempotenceShare],
        LoadKind.CatchUp => scenario.ValueBytes < 512 ? [OutRecords] : [OutMegabytes],
        LoadKind.Ingest or LoadKind.Tail => scenario.ValueBytes < 512 ? [InRecords] : [InMegabytes],
        _ => [InMegabytes],
    };

    /// <summary>With / without idempotence, pair by pair; null for other loads.</summary>
    public static Spread? IdempotenceShares(RunResult run) =>
        Pairs(run, p => p.WithoutMegabytesPerSecond > 0 ? p.WithMegabytesPerSecond / p.WithoutMegabytesPerSecond : null);

    private static Spread? Steps(RunResult run) => Spread.Of(run.Load?.StepSeconds?.Select(s => (double?)s) ?? []);

    private static Spread? Moves(RunResult run, Func<TimedMove, double?> read) => Spread.Of(run.Load?.Moves?.Select(read) ?? []);

    private static Spread? Pairs(RunResult run, Func<IdempotencePair, double?> read) =>
        Spread.Of(run.Load?.IdempotencePairs?.Select(read) ?? []);

    private static Figure Rate(string title, Unit unit, Func<RunResult, double?> read) => new(title, unit, true, read);

    private static Figure Time(string title, Func<RunResult, double?> read) => new(title, Unit.Microseconds, false, read);
}
