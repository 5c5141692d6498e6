using LogBroker.Bench.Load;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Report;

/// <summary>One figure of one scenario: LogBroker beside one other system or client. Either may be missing.</summary>
/// <param name="Scenario">The load.</param>
/// <param name="Figure">What is compared.</param>
/// <param name="Ours">LogBroker's figure.</param>
/// <param name="Theirs">The other system's.</param>
/// <param name="Ratio">Ours divided by theirs, within each round; null if no round has both.</param>
internal sealed record Comparison(Scenario Scenario, Figure Figure, Score? Ours, Score? Theirs, Spread? Ratio)
{
    /// <summary>The maximum ratio between fsync probe medians within one performance mode of a disk.</summary>
    private const double ModeFactor = 5;

    /// <summary>The comparisons of a workload that runs with and without fsync.</summary>
    private static readonly DurabilityClass[] Classes = [DurabilityClass.Defaults, DurabilityClass.B, DurabilityClass.A];

    /// <summary>The durability at which the two are compared.</summary>
    public DurabilityClass Class { get; init; } = Scenario.Class;

    /// <summary>True if LogBroker's side does not verify its reads, as Kafka's does not.</summary>
    public bool SkipsVerification => Ours?.Contender.SkipsVerification == true;

    /// <summary>What the two sides have in common, such as "both fsync".</summary>
    public string Terms => Promise.WordsOf(Class, SkipsVerification);

    /// <summary>The name of the other side; empty if LogBroker ran alone.</summary>
    public string Rival => Scenario switch
    {
        { ComparesClients: true } => Theirs?.Contender.ClientTitle ?? "",
        { IsSameClient: true } => Contender.TitleOf(Contender.Kafka),
        _ => Contender.TitleOf(Theirs?.Contender.System ?? ""),
    };

    /// <summary>True if LogBroker is worse by the medians or by the ratio. They can disagree when the rounds are close.</summary>
    public bool IsLoss => Ours is not null && Theirs is not null
        && (Figure.IsWorse(Ours.Spread.Median, Theirs.Spread.Median) || (Ratio is not null && Figure.IsWorse(Ratio.Median, than: 1)));

    public static IEnumerable<Comparison> Of(RunSet runs, Scenario scenario, Figure figure)
    {
        IReadOnlyList<Cell> cells = Cell.RowOf(runs, scenario, figure);
        if (cells.Count == 0)
        {
            return [];
        }

        IReadOnlyList<Score> scores = runs.ScoresOf(scenario.Name, figure);
        if (scenario.ComparesClients)
        {
            Score? sdk = ScoreOf(Contender.Ours, LoadProgram.ClientName, scenario.Class);
            return [Pair(runs, scenario, figure, sdk, ScoreOf(Contender.Ours, ConfluentLoad.ClientName, scenario.Class))];
        }

        if (scenario.IsSameClient)
        {
            Comparison[] pairs = scenario.ComparesDurability ? [.. Classes.Select(InClass)] : [InClass(scenario.Class)];
            return scores.FirstOrDefault(score => score.Contender.SkipsVerification) is { } unverified
                ? [.. pairs, Pair(runs, scenario, figure, unverified, pairs[0].Theirs)]
                : pairs;
        }

        return OfBestClients(runs, scenario, figure, scores);

        Comparison InClass(DurabilityClass durability)
        {
            string client = cells[0].Contender.Client;
            Score? ours = ScoreOf(Contender.Ours, client, durability);
            return Pair(runs, scenario, figure, ours, ScoreOf(Contender.Kafka, client, durability)) with { Class = durability };
        }

        Score? ScoreOf(string system, string client, DurabilityClass durability) =>
            scores.FirstOrDefault(score => score.Contender == Contender.Of(system, client, durability));
    }

    /// <summary>Both sides, where one client loads both brokers. Unlike a score, a cell exists if the rate was held in no round.</summary>
    public (Cell Ours, Cell Theirs) CellsOf(RunSet runs)
    {
        string client = runs.ContendersOf(Scenario.Name)[0].Client;
        Contender ours = SkipsVerification ? Contender.Unverified(client) : Contender.Of(Contender.Ours, client, Class);
        return (Cell.Of(runs, Scenario, Figure, ours), Cell.Of(runs, Scenario, Figure, Contender.Of(Contender.Kafka, client, Class)));
    }

    /// <summary>Such as <c>0.50× (0.41–0.62)</c>; empty without a ratio.</summary>
    public string RatioText()
    {
        if (Ratio is null)
        {
            return "";
        }

        string range = Quantity.Range(Ratio, Unit.Ratio);
        return Quantity.Text(Ratio.Median, Unit.Ratio) + (range.Length == 0 ? "" : $" ({range})");
    }

    /// <summary>
    /// One comparison for each other system. Each side counts with the client that has its best median. If the other's client loaded
    /// LogBroker too, that pair is compared as well.
    /// </summary>
    private static IEnumerable<Comparison> OfBestClients(RunSet runs, Scenario scenario, Figure figure, IReadOnlyList<Score> scores)
    {
        Score[] best = [.. scores.GroupBy(s => s.Contender.System).Select(system => Best(system, figure))];
        Score? ours = best.FirstOrDefault(s => s.Contender.IsOurs);
        if (best is [{ Contender.IsOurs: true }])
        {
            yield return Pair(runs, scenario, figure, ours, null);
        }

        foreach (Score theirs in best.Where(s => !s.Contender.IsOurs))
        {
            yield return Pair(runs, scenario, figure, ours, theirs);
            Score? sameClient = scores.FirstOrDefault(s => s.Contender.IsOurs && s.Contender.Client == theirs.Contender.Client);
            if (sameClient is not null && sameClient != ours)
            {
                yield return Pair(runs, scenario, figure, sameClient, theirs);
            }
        }
    }

    private static Comparison Pair(RunSet runs, Scenario scenario, Figure figure, Score? ours, Score? theirs)
    {
        Spread? ratio = ours is null || theirs is null ? null : RatioOf(runs, scenario, figure, ours.Contender, theirs.Contender);
        return new Comparison(scenario, figure, ours, theirs, ratio);
    }

    private static Score Best(IEnumerable<Score> scores, Figure figure) =>
        scores.MinBy(s => figure.IsHigherBetter ? -s.Spread.Median : s.Spread.Median)!;

    /// <summary>
    /// Skips rounds in which one side reads 0, because that is below the tool's resolution, and rounds in which both fsync and the disk
    /// changed its performance mode.
    /// </summary>
    private static Spread? RatioOf(RunSet runs, Scenario scenario, Figure figure, Contender ours, Contender theirs) => Spread.Of(
        from our in runs.Of(scenario.Name, ours)
        join their in runs.Of(scenario.Name, theirs) on our.Round equals their.Round
        where figure.Read(our) > 0 && figure.Read(their) > 0 && (scenario.Class != DurabilityClass.B || AreOfOneMode(our, their))
        select figure.Read(our) / figure.Read(their));

    private static bool AreOfOneMode(params RunResult[] runs)
    {
        Spread? probes = Spread.Of(runs.SelectMany(r => (double?[])[r.FsyncBefore?.P50, r.FsyncAfter?.P50]));
        return probes is null || probes.Max <= probes.Min * ModeFactor;
    }
}
