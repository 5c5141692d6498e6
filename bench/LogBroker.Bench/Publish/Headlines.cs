using LogBroker.Bench.Plan;
using LogBroker.Bench.Report;
using LogBroker.Bench.Run;
using LogBroker.Bench.Systems;

namespace LogBroker.Bench.Publish;

/// <summary>One figure of both brokers at their defaults: a pair of bars in the README's chart.</summary>
internal sealed record Headline(string Label, Cell Ours, Cell Kafka);

/// <summary>The pairs that share a unit, and therefore a scale. <paramref name="Divisor"/> converts their figures to that unit.</summary>
internal sealed record HeadlineGroup(string Title, string Unit, double Divisor, IReadOnlyList<Headline> Pairs);

/// <summary>The contents of the README's chart. They do not depend on which broker wins.</summary>
internal static class Headlines
{
    private const string OneNode = "one node";
    private const string ThreeNodes = "three nodes";

    /// <exception cref="BenchException">A pair lacks rounds.</exception>
    public static IReadOnlyList<HeadlineGroup> Of(RunSet runs) =>
    [
        Latency(runs),
        new("One producer at full speed, in a burst", "MB/s", 1,
        [
            Pair(runs, ThreeNodes, DefaultsScenarios.WriteOnThreeNodes, Figures.Burst),
            Pair(runs, OneNode, DefaultsScenarios.Write, Figures.Burst),
        ]),
        new(DefaultsScenarios.OneAtATime.Title, "records/s", 1,
        [
            Pair(runs, ThreeNodes, DefaultsScenarios.OneAtATimeOnThreeNodes, Figures.InRecords),
            Pair(runs, OneNode, DefaultsScenarios.OneAtATime, Figures.InRecords),
        ]),
        new("Longest wait of a record when a node is killed", "s", 1,
            [Pair(runs, ThreeNodes, DefaultsScenarios.LeaderKilled, Figures.Pause)]),
        new($"Memory at {DefaultsScenarios.KeyedOnThreeNodes.Title}", "MB", 1e6,
            [Pair(runs, ThreeNodes, DefaultsScenarios.KeyedOnThreeNodes, Figures.Memory)]),
    ];

    /// <summary>Under the heaviest load that both brokers held.</summary>
    private static HeadlineGroup Latency(RunSet runs)
    {
        Scenario ladder = DefaultsScenarios.LadderOnThreeNodes;
        if (CommonRate.Of(runs.Of(ladder.Name)) is { } rate)
        {
            return Group($"Latency at {rate.Text}, the highest round rate that both hold", ladder, rate.P50, rate.P99);
        }

        Scenario light = DefaultsScenarios.KeyedOnThreeNodes;
        return Group($"Latency at {light.Title}", light, Figures.EndToEndP50, Figures.EndToEndP99);

        HeadlineGroup Group(string title, Scenario scenario, Figure p50, Figure p99) =>
            new(title, "ms", 1e3, [Pair(runs, $"{ThreeNodes}, p50", scenario, p50), Pair(runs, $"{ThreeNodes}, p99", scenario, p99)]);
    }

    private static Headline Pair(RunSet runs, string label, Scenario scenario, Figure figure)
    {
        IEnumerable<Cell> cells = Cell.RowOf(runs, scenario, figure)
            .Where(cell => cell.Contender.HasDefaults && cell.Rounds >= RunPlan.FullRounds);
        if (cells.ToArray() is not [var ours, var kafka])
        {
            throw new BenchException(
                $"the README needs '{figure.Title}' of both brokers in {RunPlan.FullRounds} rounds of {scenario.Name}; "
                + "run with Kafka and kgo-bench, and repeat failed runs with --resume");
        }

        return new Headline(label, ours, kafka);
    }
}
