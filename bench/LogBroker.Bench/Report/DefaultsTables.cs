using System.Text;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Systems.LogBroker;

namespace LogBroker.Bench.Report;

/// <summary>The results of the <see cref="DefaultsScenarios"/> in Markdown.</summary>
internal static class DefaultsTables
{
    private const string Keyed = "KEYED-100-partitions-4-producers";
    private const string KeyedOnThree = Keyed + "-3-nodes";

    private static readonly Side Kafka = new(Rival.Kafka.System, "Kafka");
    private static readonly Side Memory = new(LogBrokerVariant.MemoryName, "`durability=memory`");
    private static readonly Side Earlier = new(LogBrokerVariant.EarlierName, "an earlier build");
    private static readonly Side Nats = new("nats", "NATS");

    private static readonly Row[] Goals =
    [
        new("FSYNC-100-partitions", "100 partitions, p50", Figures.EndToEndP50, Memory, 2),
        new("FSYNC-1000-partitions", "1,000 partitions, p50", Figures.EndToEndP50, Memory, 2),
        new(Keyed, "100 partitions, p50", Figures.EndToEndP50, Kafka, 0.5),
        new(Keyed, "100 partitions, p99", Figures.EndToEndP99, Kafka, 0.5),
        new(KeyedOnThree, "100 partitions on three nodes, p50", Figures.EndToEndP50, Kafka, 0.5),
        new(KeyedOnThree, "100 partitions on three nodes, p99", Figures.EndToEndP99, Kafka, 0.5),
        new(Keyed + "-max", "100 partitions, most records a second", Figures.InRecords, Kafka, 2),
        new("RETENTION-10-partitions", "p99 while retention deletes", Figures.EndToEndP99, Kafka, 0.5),
        new("BACKLOG-100-partitions", "p99 while a consumer drains a cold backlog", Figures.EndToEndP99, Kafka, 0.5),
        new("FSYNC-100-partitions", "100 partitions, disk writes", Figures.DiskWrites, Earlier, 0.25),
        new("FSYNC-100-partitions", "100 partitions, bytes written to the disk", Figures.DiskBytes, Earlier, null),
        new("W6-A", "one record at a time without fsync, records/s", Figures.InRecords, Nats, 1),
    ];

    /// <summary>Each scenario of a goal with each system that the goal compares: the runs of <c>--goals</c>.</summary>
    public static IReadOnlySet<(string Scenario, string System)> GoalRuns { get; } =
        Goals.SelectMany(goal => new[] { (goal.Scenario, Contender.Ours), (goal.Scenario, goal.Against.System) }).ToHashSet();

    /// <summary>Whether the runs are of these scenarios.</summary>
    public static bool AreFor(RunSet runs) => runs.Scenarios.Any(s => s.Class == DurabilityClass.Defaults);

    /// <summary>A line for each goal that was measured, and for every other scenario. A ratio that misses its goal is bold.</summary>
    public static string Of(RunSet runs)
    {
        IEnumerable<Row> others = runs.Scenarios
            .Where(s => s.Class == DurabilityClass.Defaults && Goals.All(goal => goal.Scenario != s.Name))
            .SelectMany(RowsOf);
        var table = new MarkdownTable("scenario", "what", "against", "LogBroker", "the other", "goal", "measured") { WordColumns = 3 };
        foreach (Row row in Goals.Concat(others))
        {
            if (RatioOf(runs, row) is not { } ratio)
            {
                continue;
            }

            string goal = row.Goal is null ? "" : FormattableString.Invariant($"{(row.Figure.IsHigherBetter ? '≥' : '≤')} {row.Goal}×");
            string measured = Quantity.Text(ratio, Unit.Ratio);
            bool isMissed = row.Figure.IsWorse(ratio.Median / (row.Goal ?? 1));
            table.Add(
                row.Scenario, row.Words, row.Against.Title, ValueOf(runs, row, Contender.Ours), ValueOf(runs, row, row.Against.System),
                goal, isMissed ? $"**{measured}**" : measured);
        }

        return TextOf(table) + UnsteadyKafka(runs);
    }

    /// <summary>The goals against Kafka, without their ratios: the table of the README.</summary>
    public static string Summary(RunSet runs)
    {
        string? version = runs.All.Where(r => r.Run.System == Kafka.System).Select(r => r.Run.Version).FirstOrDefault(v => v is not null);
        var table = new MarkdownTable("keyed records of 1 KiB, both at their defaults", "LogBroker (fsync)", $"Kafka {version} (no fsync)");
        foreach (Row row in Goals.Where(row => row.Against == Kafka && RatioOf(runs, row) is not null))
        {
            int rate = runs.Scenarios.First(s => s.Name == row.Scenario).RecordsPerSecond;
            string words = rate == 0 ? row.Words : FormattableString.Invariant($"{rate:N0} a second, {row.Words}");
            table.Add(words, ValueOf(runs, row, Contender.Ours), ValueOf(runs, row, Kafka.System));
        }

        return TextOf(table);
    }

    /// <summary>A Kafka that still gets faster is measured below its speed, and the reader must know.</summary>
    private static string UnsteadyKafka(RunSet runs)
    {
        bool[] areSteady = [.. runs.All.Where(r => r.Run.System == Kafka.System).Select(r => r.Run.Load?.IsWarmupSteady).OfType<bool>()];
        int unsteady = areSteady.Count(isSteady => !isSteady);
        return unsteady == 0 ? "" : $"\nIn {unsteady} of {areSteady.Length} runs, Kafka's rate still grew at the limit of its warm-up.\n";
    }

    private static IEnumerable<Row> RowsOf(Scenario scenario)
    {
        Figure[] figures = scenario.RecordsPerSecond == 0 ? [Figures.InRecords] : [Figures.EndToEndP50, Figures.EndToEndP99];
        return figures.Select(figure => new Row(scenario.Name, figure.Title, figure, Kafka, null));
    }

    private static Spread? RatioOf(RunSet runs, Row row) => runs.Scenarios.FirstOrDefault(s => s.Name == row.Scenario) is { } scenario
        ? PairedRatios.Of(runs, scenario, row.Figure, new Rival(row.Against.System, null))
        : null;

    private static string ValueOf(RunSet runs, Row row, string system) =>
        Quantity.Text(runs.SpreadOf(row.Scenario, system, row.Figure)!.Median, row.Figure.Unit);

    private static string TextOf(MarkdownTable table)
    {
        var text = new StringBuilder();
        table.WriteTo(text);
        return text.ToString().TrimEnd('\n') + "\n";
    }

    private sealed record Side(string System, string Title);

    private sealed record Row(string Scenario, string Words, Figure Figure, Side Against, double? Goal);
}
