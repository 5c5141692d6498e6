using System.Text;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Report;

namespace LogBroker.Bench.Publish;

/// <summary>The generated Markdown of the page of benchmarks.</summary>
internal static class PageParts
{
    /// <summary>The text of each part, by the name in its markers.</summary>
    public static IReadOnlyDictionary<string, string> Of(RunSet runs)
    {
        IReadOnlyList<Section> sections = Section.AllOf(runs);
        return new Dictionary<string, string>
        {
            ["machine"] = Machine(runs),
            ["brokers"] = Tables(runs, sections, SectionKind.Brokers),
            ["costs"] = Tables(runs, sections, SectionKind.Costs),
            ["clients"] = Tables(runs, sections, SectionKind.Clients),
        };
    }

    private static string Machine(RunSet runs) =>
        $"{Circumstances.Machine(runs.File)} The command was `{Circumstances.Command(runs.File)}`.\n\n"
        + string.Concat(Circumstances.Caveats(runs.File).Select(line => $"- {line}\n"));

    private static string Tables(RunSet runs, IReadOnlyList<Section> sections, SectionKind kind)
    {
        var text = new StringBuilder();
        foreach (Section section in sections.Where(s => s.Kind == kind))
        {
            text.Append($"### {section.Title}\n\n{section.Text}\n\n");
            text.Append(kind == SectionKind.Clients ? ClientsTable(section) : BrokersTable(runs, section));
        }

        return text.ToString();
    }

    private static MarkdownTable BrokersTable(RunSet runs, Section section)
    {
        string[] ratios = [.. Comparison.Classes.Select(Promise.WordsOf), Promise.NeitherVerifies];
        string[] headers =
        [
            "workload", "figure", "client", .. Contender.ColumnsOf("").Select(column => column.SystemTitle),
            .. ratios.Select(terms => $"ratio, {terms}"),
        ];
        var table = new MarkdownTable(headers) { WordColumns = 3 };
        Scenario? above = null;
        foreach (var row in section.Comparisons.GroupBy(pair => (pair.Scenario, pair.Figure)))
        {
            (Scenario scenario, Figure figure) = row.Key;
            string workload = runs.TitleOf(scenario) + (section.Kind == SectionKind.Costs && scenario.Nodes > 1 ? ", three nodes" : "");
            Contender first = runs.ContendersOf(scenario.Name)[0];
            table.Add(
            [
                scenario == above ? "" : workload, figure.Title, first.ClientTitle,
                .. Contender.ColumnsOf(first.Client).Select(column => CellText(Cell.Of(runs, scenario, figure, column))),
                .. ratios.Select(terms => RatioText(row.FirstOrDefault(pair => pair.Terms == terms))),
            ]);
            above = scenario;
        }

        return table;
    }

    private static MarkdownTable ClientsTable(Section section)
    {
        var table = new MarkdownTable("workload", "figure", "SDK", "Confluent.Kafka", "ratio") { WordColumns = 2 };
        Scenario? above = null;
        foreach (Comparison row in section.Comparisons)
        {
            string workload = row.Scenario == above ? "" : row.Scenario.Title;
            table.Add(workload, row.Figure.Title, ScoreText(row, row.Ours), ScoreText(row, row.Theirs), RatioText(row));
            above = row.Scenario;
        }

        return table;
    }

    private static string ScoreText(Comparison row, Score? score) => score is null ? "" : row.Figure.Text(score.Spread.Median);

    /// <summary>A round whose rate LogBroker did not hold has no ratio, so the cell itself marks the loss.</summary>
    private static string CellText(Cell cell) => cell.Contender.IsOurs && cell.RoundsNotHeld > 0 ? $"**{cell.Text}**" : cell.Text;

    private static string RatioText(Comparison? pair) => pair switch
    {
        null or { Ratio: null } => "",
        { IsLoss: true } => $"**{pair.RatioText()}**",
        _ => pair.RatioText(),
    };
}
