using LogBroker.Bench.Plan;
using LogBroker.Bench.Report;
using LogBroker.Bench.Run;
using LogBroker.Bench.Systems;

namespace LogBroker.Bench.Publish;

/// <summary>The rows of the README's chart: three nodes, defaults against defaults. They are chosen before any run.</summary>
internal static class Headlines
{
    public static IReadOnlyList<(Scenario Scenario, Figure Figure)> All { get; } =
    [
        (DefaultsScenarios.KeyedOnThreeNodes, Figures.EndToEndP50),
        (DefaultsScenarios.KeyedOnThreeNodes, Figures.EndToEndP99),
        (DefaultsScenarios.WriteOnThreeNodes, Figures.Burst),
        (DefaultsScenarios.WriteOnThreeNodes, Figures.UntilOnDisk),
        (DefaultsScenarios.OneAtATimeOnThreeNodes, Figures.InRecords),
        (DefaultsScenarios.LeaderKilled, Figures.Pause),
    ];

    /// <exception cref="BenchException">A row lacks rounds.</exception>
    public static IReadOnlyList<Comparison> Of(RunSet runs)
    {
        var rows = new List<Comparison>();
        foreach ((Scenario scenario, Figure figure) in All)
        {
            Comparison? row = runs.File.Scenarios.Where(s => s.Name == scenario.Name).SelectMany(s => Comparison.Of(runs, s, figure))
                .FirstOrDefault(c => c.Theirs?.Contender.System == Contender.Kafka);
            if (row?.Ratio is not { Count: >= RunPlan.FullRounds })
            {
                throw new BenchException(
                    $"{scenario.Name} has '{figure.Title}' of both brokers in {row?.Ratio?.Count ?? 0} rounds, and the README needs "
                    + $"{RunPlan.FullRounds}; run with Kafka and kgo-bench, and repeat failed runs with --resume");
            }

            rows.Add(row);
        }

        return rows;
    }
}
