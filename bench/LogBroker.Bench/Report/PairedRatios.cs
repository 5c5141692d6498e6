using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Report;

/// <summary>A comparison target: one client, or all clients of a system, taking the best for each round and figure.</summary>
internal sealed record Rival(string System, string? Client)
{
    public static readonly Rival Kafka = new("kafka", null);

    public static Rival Of(Contender contender) => new(contender.System, contender.Client);

    public bool Matches(Contender contender) => contender.System == System && (Client is null || contender.Client == Client);
}

/// <summary>Our figure divided by a rival's, within each round in which both have it.</summary>
internal static class PairedRatios
{
    /// <summary>The maximum ratio between fsync probe medians within one performance mode of a disk.</summary>
    public const double ModeFactor = 5;

    /// <summary>
    /// Null when no pair is left. Skips pairs in which one side reads 0, because that is below the tool's resolution, and class B pairs
    /// between which the disk changed its performance mode.
    /// </summary>
    public static Spread? Of(RunSet runs, Scenario scenario, Figure figure, Rival rival) =>
        Spread.Of(runs.Succeeded(scenario.Name).GroupBy(r => r.Pair).Select(round =>
            Best(round.Where(r => r.Contender.IsOurs && IsComparable(scenario, rival, r.Contender)), figure) is { Value: > 0 } ours
            && Best(round.Where(r => rival.Matches(r.Contender)), figure) is { Value: > 0 } theirs
            && (scenario.Class != DurabilityClass.B || AreOfOneMode(ours.Run, theirs.Run))
                ? (double?)(ours.Value / theirs.Value)
                : null));

    /// <summary>Whether all fsync probes beside the runs lie within <see cref="ModeFactor"/>; true when there are none.</summary>
    public static bool AreOfOneMode(params RunResult[] runs)
    {
        Spread? probes = Spread.Of(runs.SelectMany(r => (double?[])[r.FsyncBefore?.P50, r.FsyncAfter?.P50]));
        return probes is null || probes.Max <= probes.Min * ModeFactor;
    }

    /// <summary>Where the same clients run against both, one of them is compared with itself.</summary>
    private static bool IsComparable(Scenario scenario, Rival rival, Contender ours) =>
        !scenario.IsSameClient || rival.Client is null || rival.Client == ours.Client;

    private static (RunResult Run, double Value)? Best(IEnumerable<MeasuredRun> runs, Figure figure)
    {
        (RunResult Run, double Value)[] there =
            [.. runs.Where(r => figure.Read(r.Run) is not null).Select(r => (r.Run, figure.Read(r.Run)!.Value))];
        return there.Length == 0 ? null : figure.IsHigherBetter ? there.MaxBy(r => r.Value) : there.MinBy(r => r.Value);
    }
}
