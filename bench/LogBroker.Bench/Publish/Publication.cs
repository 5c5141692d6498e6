using System.Text.RegularExpressions;
using LogBroker.Bench.Load;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Report;
using LogBroker.Bench.Results;
using LogBroker.Bench.Run;
using LogBroker.Bench.Systems;

namespace LogBroker.Bench.Publish;

/// <summary>
/// The files of a checkout that come from the published run. In the page's template, the text between
/// <c>&lt;!-- NAME --&gt;</c> and <c>&lt;!-- /NAME --&gt;</c> becomes one of the <see cref="PageParts"/>.
/// </summary>
internal static partial class Publication
{
    public const string Results = "bench/published.json";
    public const string Template = "bench/benchmarks.template";
    public const string Page = "docs/reference/benchmarks.md";
    public const string Chart = "docs/reference/benchmarks.svg";

    /// <summary>The text that each file must have, by its path below <paramref name="root"/>.</summary>
    /// <exception cref="BenchException">The run is not fit to be published, or the template has the wrong markers.</exception>
    public static IReadOnlyDictionary<string, string> Files(ResultFile results, string root)
    {
        RequireFit(results);
        var runs = new RunSet(results);
        IReadOnlyDictionary<string, string> parts = PageParts.Of(runs);
        string? version = results.Runs.FirstOrDefault(r => r.System == Contender.Kafka && r.Version is not null)?.Version;
        string subtitle = $"Kafka {version}; brokers and clients share {results.Machine.Cores} cores; records of 1 KiB";
        return new Dictionary<string, string>
        {
            [Results] = ResultFileJson.Serialize(results),
            [Page] = FillTemplate(root, parts),
            [Chart] = SummaryChart.Draw(Headlines.Of(runs), subtitle),
        };
    }

    private static void RequireFit(ResultFile results)
    {
        string[] arguments = results.Arguments.Split(' ');
        HashSet<string> needWarmup = [.. results.Scenarios.Where(s => s.BrokerWarmup > TimeSpan.Zero).Select(s => s.Name)];
        RunResult? cold = results.Runs.FirstOrDefault(r => r.Failure is null && !r.IsWarm && needWarmup.Contains(r.Scenario));
        string? why = results switch
        {
            _ when !arguments.Contains("--full") => "it was not made with --full",
            { IsOfGivenClusters: true } => "it measured running clusters, whose commit and machines are unknown",
            _ when arguments.Contains("--logbroker-server") => "it measured another build than that of its commit",
            _ when results.Commit == CommitReader.Unknown || results.Commit.EndsWith("-dirty", StringComparison.Ordinal) =>
                $"its commit is {results.Commit}; measure a clean checkout",
            _ when results.Runs.Count < results.RunsPlanned =>
                $"it has {results.Runs.Count} of {results.RunsPlanned} runs; finish it with --resume",
            _ when cold is not null => $"{cold.Scenario} measured a broker without its warm-up; run without --keep-data",
            _ => results.Scenarios.Select(scenario => WhyUnfit(new RunSet(results), scenario)).FirstOrDefault(line => line is not null),
        };
        if (why is not null)
        {
            throw new BenchException($"this run cannot be published: {why}");
        }
    }

    private static string? WhyUnfit(RunSet runs, Scenario scenario)
    {
        foreach ((string name, Func<Contender, bool> isColumn) in ColumnsOf(scenario))
        {
            int rounds = runs.Of(scenario.Name).Select(Contender.Of).Count(isColumn);
            if (rounds < RunPlan.FullRounds)
            {
                return $"{scenario.Name} measured {name} in {rounds} rounds, and needs {RunPlan.FullRounds}; "
                    + "repeat failed runs with --resume";
            }
        }

        return Circumstances.CellsAtEasyRate(runs, scenario)
            .Where(cell => cell.Spread?.Median > Circumstances.OverloadedMicroseconds)
            .Select(cell => $"{cell.Contender.System} was cold or overloaded in {scenario.Name}, with a p50 of {cell.Text}, "
                + $"above {Figures.EndToEndP50.Text(Circumstances.OverloadedMicroseconds)}; use a faster or quieter machine")
            .FirstOrDefault();
    }

    private static IEnumerable<(string Name, Func<Contender, bool> IsColumn)> ColumnsOf(Scenario scenario)
    {
        if (scenario.ComparesClients)
        {
            yield return ("the SDK", contender => contender.Client == LoadProgram.ClientName);
            yield return ("Confluent.Kafka", contender => contender.Client == ConfluentLoad.ClientName);
        }
        else if (scenario.IsSameClient)
        {
            bool IsRun(Contender column) =>
                column.HasDefaults || (column.SkipsVerification ? scenario.ComparesVerification : scenario.ComparesDurability);

            foreach (Contender column in Contender.ColumnsOf("").Where(IsRun))
            {
                yield return (column.SystemTitle, contender => contender.SystemTitle == column.SystemTitle);
            }
        }
    }

    private static string FillTemplate(string root, IReadOnlyDictionary<string, string> parts)
    {
        string page = File.ReadAllText(Path.Combine(root, Template)).ReplaceLineEndings("\n");
        string[] marked = [.. Part().Matches(page).Select(part => part.Groups[1].Value)];
        if (marked.Except(parts.Keys).FirstOrDefault() is { } unknown)
        {
            throw new BenchException($"{Template}: there is no part '{unknown}', only {string.Join(", ", parts.Keys)}");
        }

        if (parts.Keys.Except(marked).FirstOrDefault() is { } missing)
        {
            throw new BenchException($"{Template}: add the lines <!-- {missing} --> and <!-- /{missing} -->");
        }

        return Part().Replace(page, part =>
        {
            string name = part.Groups[1].Value;
            return $"<!-- {name} -->\n\n{parts[name].TrimEnd('\n')}\n\n<!-- /{name} -->";
        });
    }

    [GeneratedRegex(@"<!-- (\w+) -->\n.*?<!-- /\1 -->", RegexOptions.Singleline)]
    private static partial Regex Part();
}
