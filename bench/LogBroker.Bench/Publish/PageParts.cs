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
            ["defaults"] = Tables(runs, sections, SectionKind.Defaults),
            ["costs"] = Tables(runs, sections, SectionKind.Costs),
            ["equal"] = Tables(runs, sections, SectionKind.EqualDurability),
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
            AppendTables(text, section.Comparisons, row => WorkloadOf(row.Scenario));
        }

        return text.ToString();

        string WorkloadOf(Scenario scenario) =>
            runs.TitleOf(scenario) + (kind == SectionKind.Costs && scenario.Nodes > 1 ? ", three nodes" : "");
    }

    /// <summary>One table for each other system, and one for what LogBroker ran alone.</summary>
    private static void AppendTables(StringBuilder text, IEnumerable<Comparison> rows, Func<Comparison, string> workloadOf)
    {
        foreach (IGrouping<string, Comparison> rival in rows.GroupBy(row => row.Theirs?.Contender.SystemTitle ?? ""))
        {
            var table = new MarkdownTable("workload", "figure", "clients", "LogBroker", rival.Key, $"LogBroker / {rival.Key}")
            {
                WordColumns = 3,
            };
            string? above = null;
            foreach (Comparison row in rival)
            {
                Score[] scores = [.. new[] { row.Ours, row.Theirs }.OfType<Score>()];
                string workload = workloadOf(row);
                string ratio = row.RatioText();
                table.Add(
                    workload == above ? "" : workload, row.Figure.Title,
                    string.Join(" / ", scores.Select(s => s.Contender.ClientTitle).Distinct()),
                    Cell(row, row.Ours), Cell(row, row.Theirs), row.IsLoss && ratio.Length > 0 ? $"**{ratio}**" : ratio);
                above = workload;
            }

            text.Append(table);
        }
    }

    private static string Cell(Comparison row, Score? score) => score is null ? "" : row.Figure.Text(score.Spread.Median);
}
