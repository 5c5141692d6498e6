using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Report;

/// <summary>One contender's figure, with the rounds that lack it because the contender did not hold a fixed rate.</summary>
internal sealed record Cell(Contender Contender, Figure Figure, Spread? Spread, int RoundsNotHeld)
{
    public const string NotHeld = "rate not held";

    public int Rounds => (Spread?.Count ?? 0) + RoundsNotHeld;

    /// <summary>Empty if the contender did not run.</summary>
    public string Text => TextWith(Figure.Text);

    public string TextWith(Func<double, string> format) => (Spread, RoundsNotHeld) switch
    {
        (null, 0) => "",
        (null, _) => NotHeld,
        ({ } all, 0) => format(all.Median),
        ({ } held, _) => $"{format(held.Median)} (held {held.Count} of {Rounds})",
    };

    public static Cell Of(RunSet runs, Scenario scenario, Figure figure, Contender contender)
    {
        IReadOnlyList<RunResult> rounds = runs.Of(scenario.Name, contender);
        int notHeld = rounds.Count(run => run.IsOverloaded && figure.Read(run) is null);
        return new Cell(contender, figure, Spread.Of(rounds.Select(figure.Read)), notHeld);
    }

    /// <summary>The cells of all contenders that have something to show.</summary>
    public static IReadOnlyList<Cell> RowOf(RunSet runs, Scenario scenario, Figure figure) =>
        [.. runs.ContendersOf(scenario.Name).Select(contender => Of(runs, scenario, figure, contender)).Where(cell => cell.Rounds > 0)];
}
