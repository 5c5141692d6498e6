using LogBroker.Bench.Plan;
using LogBroker.Bench.Report;
using LogBroker.Bench.Run;
using LogBroker.Bench.Systems;

namespace LogBroker.Bench.Publish;

/// <summary>One figure of a workload in the README's chart, with a cell for each column that ran.</summary>
internal sealed record Headline(string Title, Figure Figure, IReadOnlyList<Cell> Cells);

/// <summary>The rows of the README's chart, all of three nodes. They are chosen before any run.</summary>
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
    public static IReadOnlyList<Headline> Of(RunSet runs)
    {
        var rows = new List<Headline>();
        foreach ((Scenario scenario, Figure figure) in All)
        {
            IReadOnlyList<Cell> cells = Cell.RowOf(runs, scenario, figure);
            if (cells.Count(cell => cell.Contender.HasDefaults && cell.Rounds >= RunPlan.FullRounds) < 2)
            {
                throw new BenchException(
                    $"the README needs '{figure.Title}' of both brokers in {RunPlan.FullRounds} rounds of {scenario.Name}; "
                    + "run with Kafka and kgo-bench, and repeat failed runs with --resume");
            }

            rows.Add(new Headline(scenario.Title, figure, cells));
        }

        return rows;
    }
}
