using LogBroker.Bench.Results;

namespace LogBroker.Bench.Report;

/// <summary>The highest rate of a ladder that every run held, so that each broker has a latency there in each round.</summary>
internal sealed record CommonRate(int RecordsPerSecond)
{
    public string Text => $"{RecordsPerSecond:#,##0} records/s";

    public Figure P50 => LatencyOf("p50", step => step.P50);

    public Figure P99 => LatencyOf("p99", step => step.P99);

    /// <summary>Null if the runs held no rate in common.</summary>
    public static CommonRate? Of(IReadOnlyList<RunResult> runs) => runs
        .SelectMany(run => run.Load?.Ladder ?? [])
        .Where(step => step.IsHeld)
        .CountBy(step => step.RecordsPerSecond)
        .Where(held => held.Value == runs.Count)
        .Select(held => new CommonRate(held.Key))
        .MaxBy(rate => rate.RecordsPerSecond);

    /// <summary>Kafka's own tools measure only to the acknowledgement, so their runs lack this figure.</summary>
    private Figure LatencyOf(string percentile, Func<LadderStep, double> read)
    {
        return new Figure($"latency at {Text}, {percentile}", Unit.Microseconds, IsHigherBetter: false, Read);

        double? Read(RunResult run)
        {
            LadderStep? step = run.Load?.Ladder?.FirstOrDefault(s => s.RecordsPerSecond == RecordsPerSecond);
            return step is { IsEndToEnd: true } ? read(step) : null;
        }
    }
}
