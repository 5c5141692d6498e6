using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Report.Charts;

/// <summary>Draws the chart of a scenario.</summary>
internal static class ScenarioChart
{
    /// <summary>Latency by percentile for a fixed-rate load, otherwise a bar for each system; null if there are no results.</summary>
    public static string? Draw(RunSet runs, Scenario scenario) => scenario.Kind == LoadKind.FixedRate
        ? Percentiles(runs, scenario, $"{scenario.Name}: latency at {scenario.RecordsPerSecond:#,##0} records/s")
        : Bars(runs, scenario, $"{scenario.Name}: {ResultRow.Of(scenario)?.Words}");

    private static string? Bars(RunSet runs, Scenario scenario, string title)
    {
        Figure? figure = Figures.Headline(scenario).FirstOrDefault(f => runs.Succeeded(scenario.Name).Any(r => f.Read(r.Run) is not null));
        if (figure is null)
        {
            return null;
        }

        Bar[] bars =
        [
            .. runs.ContendersOf(scenario.Name).Select(c => (Contender: c, Spread: Rounds(runs, scenario, c, figure)))
                .Where(b => b.Spread is not null)
                .Select(b => new Bar(b.Contender.ToString(), b.Spread!, Palette.Of(b.Contender, runs.Contenders).Colour)),
        ];
        string legend = scenario.Kind switch
        {
            LoadKind.Failover => "bar: median · whisker: shortest to longest of all ends of a node",
            LoadKind.Move => "bar: median · whisker: shortest to longest of all moves",
            _ => "bar: median · whisker: smallest to largest round",
        };
        string axis = $"{figure.Title} ({(figure.IsHigherBetter ? "more" : "less")} is better)";
        return BarChart.Draw(title, ResultTables.Title(scenario.Class), axis, figure.Unit, bars, legend);
    }

    /// <summary>Each node stop and each reassignment is a separate sample.</summary>
    private static Spread? Rounds(RunSet runs, Scenario scenario, Contender contender, Figure figure)
    {
        IEnumerable<ClientResult> loads = runs.Succeeded(scenario.Name, contender).Select(r => r.Run.Load).OfType<ClientResult>();
        return scenario.Kind switch
        {
            LoadKind.Failover => Spread.Of(loads.SelectMany(l => l.NodeLosses ?? []).Select(l => l.UnavailableSeconds)),
            LoadKind.Move => Spread.Of(loads.SelectMany(l => l.Moves ?? []).Select(m => m.PauseSeconds)),
            _ => runs.SpreadOf(scenario.Name, contender, figure),
        };
    }

    private static string? Percentiles(RunSet runs, Scenario scenario, string title)
    {
        bool isEndToEnd = runs.Succeeded(scenario.Name).Any(r => r.Run.Load?.EndToEnd is not null);
        var series = new List<Series>();
        foreach ((Contender contender, Latency latency) in MedianRounds(runs, scenario, l => isEndToEnd ? l.EndToEnd : l.Ack))
        {
            (string colour, string dashes) = Palette.Of(contender, runs.Contenders);
            bool isCurve = latency.Curve.Count >= 10;
            IEnumerable<CurvePoint> points = isCurve ? latency.Curve : FewPoints(latency);
            double deepest = Nines(100 - (100.0 / Math.Max(latency.Count, 2)));
            (double, double)[] places = [.. points.Select(p => (Math.Min(Nines(p.Percentile), deepest), p.Microseconds))];
            series.Add(new Series(contender.ToString(), colour, dashes, places, HasDots: !isCurve));
        }

        if (series.Count == 0)
        {
            return null;
        }

        double last = series.SelectMany(s => s.Points).Max(p => p.X);
        (double X, string Label)[] ticks =
        [
            .. ((double[])[0, 50, 90, 99, 99.9, 99.99, 99.999, 99.9999]).Select(p => (Nines(p), p.ToString()))
                .Where(t => t.Item1 <= Math.Max(last, 2) + 0.01),
        ];
        return LineChart.Draw(
            title, ResultTables.Title(scenario.Class), "percentile (each step is a nine more) of the round with the median p99",
            $"{(isEndToEnd ? "end to end" : "acknowledgement")} (log scale)", ticks, series);
    }

    /// <summary>Distributions of different rounds are not averaged: the round with the median p99 represents a contender.</summary>
    private static IEnumerable<(Contender Contender, Latency Latency)> MedianRounds(
        RunSet runs, Scenario scenario, Func<ClientResult, Latency?> read)
    {
        foreach (Contender contender in runs.ContendersOf(scenario.Name))
        {
            Latency[] rounds =
            [
                .. runs.Succeeded(scenario.Name, contender).Select(r => r.Run.Load is { } load ? read(load) : null).OfType<Latency>()
                    .OrderBy(l => l.P99),
            ];
            if (rounds.Length > 0)
            {
                yield return (contender, rounds[(rounds.Length - 1) / 2]);
            }
        }
    }

    private static IEnumerable<CurvePoint> FewPoints(Latency latency) =>
    [
        new(50, latency.P50),
        .. Point(90, latency.P90), new(99, latency.P99), .. Point(99.9, latency.P999), .. Point(99.99, latency.P9999),
        new(100, latency.Max),
    ];

    private static CurvePoint[] Point(double percentile, double? microseconds) =>
        microseconds is { } value ? [new CurvePoint(percentile, value)] : [];

    /// <summary>90 is 1, 99 is 2, 99.9 is 3.</summary>
    private static double Nines(double percentile) => -Math.Log10(Math.Max(1 - (percentile / 100), 1e-9));
}
