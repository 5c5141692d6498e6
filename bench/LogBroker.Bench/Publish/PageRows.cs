using LogBroker.Bench.Plan;
using LogBroker.Bench.Report;

namespace LogBroker.Bench.Publish;

/// <summary>One figure of one scenario, with its comparison at each durability at which the scenario ran.</summary>
internal sealed record PageRow(Scenario Scenario, Figure Figure, IReadOnlyList<Comparison> Comparisons)
{
    public bool IsCost => Figures.CostsOf(Scenario).Contains(Figure);

    public Comparison At(DurabilityClass durability) => Comparisons.Single(comparison => comparison.Class == durability);
}

/// <summary>
/// The rows of the page's two tables of brokers: the main workloads whoever wins them, and LogBroker's greatest loss of each kind.
/// The report has all rows.
/// </summary>
internal sealed record PageRows(IReadOnlyList<PageRow> AtDefaults, IReadOnlyList<PageRow> AtEqualDurability)
{
    public static PageRows Of(RunSet runs, IEnumerable<Comparison> comparisons)
    {
        PageRow[] all =
        [
            .. comparisons.GroupBy(comparison => (comparison.Scenario, comparison.Figure))
                .Select(row => new PageRow(row.Key.Scenario, row.Key.Figure, [.. row]))
                .GroupBy(row => row.Scenario)
                .SelectMany(rowsOfScenario => rowsOfScenario),
        ];
        PageRow[] comparable = [.. all.Where(row => row.Scenario.ComparesDurability)];
        HashSet<PageRow> equal =
        [
            .. comparable.Where(IsMain),
            .. GreatestLosses(runs, comparable, DurabilityClass.B),
            .. GreatestLosses(runs, comparable, DurabilityClass.A),
        ];

        // One side of each ratio at equal durability is a figure of the defaults, so those rows are needed there too.
        HashSet<PageRow> defaults =
        [
            .. all.Where(row => IsMain(row) || IsMemoryOfChart(row)), .. GreatestLosses(runs, all, DurabilityClass.Defaults), .. equal,
        ];
        return new PageRows([.. all.Where(defaults.Contains)], [.. all.Where(equal.Contains)]);
    }

    /// <summary>Losses of one kind differ only in the disk or the number of nodes. A cost is one kind in all workloads.</summary>
    public static string KindOfLoss(Scenario scenario, Figure figure) =>
        Figures.CostsOf(scenario).Contains(figure) ? figure.Title : $"{scenario.Title}: {figure.Title}";

    private static bool IsMain(PageRow row) => !row.IsCost && row.Scenario switch
    {
        { HasToolDefaults: true } or { Kind: LoadKind.Tail } => false,
        { IsOnCloudVolume: true, IsRoundRobin: true } => false,
        _ => true,
    };

    private static bool IsMemoryOfChart(PageRow row) =>
        row.Figure == Figures.Memory && row.Scenario.Name == DefaultsScenarios.KeyedOnThreeNodes.Name;

    private static IEnumerable<PageRow> GreatestLosses(RunSet runs, IEnumerable<PageRow> rows, DurabilityClass durability) => rows
        .Select(row => (Row: row, Factor: LossFactor(runs, row.At(durability))))
        .Where(loss => loss.Factor is not null)
        .GroupBy(loss => KindOfLoss(loss.Row.Scenario, loss.Row.Figure))
        .Select(kind => kind.MaxBy(loss => loss.Factor).Row);

    /// <summary>How many times worse LogBroker is; null if it is not. A rate that it did not hold is the greatest loss.</summary>
    private static double? LossFactor(RunSet runs, Comparison comparison)
    {
        if (comparison.CellsOf(runs).Ours.RoundsNotHeld > 0)
        {
            return double.PositiveInfinity;
        }

        if (!comparison.IsLoss)
        {
            return null;
        }

        if (comparison.Ratio is not { Median: var ratio })
        {
            return double.PositiveInfinity;
        }

        return comparison.Figure.IsHigherBetter ? 1 / ratio : ratio;
    }
}
