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
            ["warmups"] = Warmups(runs),
            ["defaults"] = Tables(runs, sections, SectionKind.Defaults),
            ["ladder"] = Ladders(runs),
            ["costs"] = Tables(runs, sections, SectionKind.Costs),
            ["equal"] = Tables(runs, sections, SectionKind.EqualDurability),
            ["features"] = Tables(runs, sections, SectionKind.Feature),
            ["losses"] = Losses(runs, sections),
        };
    }

    private static string Warmups(RunSet runs)
    {
        var table = new MarkdownTable("system", "setup", Circumstances.WarmupHeading) { WordColumns = 3 };
        foreach ((string system, string setup, string medians) in Circumstances.Warmups(runs.File))
        {
            table.Add(system, setup, medians);
        }

        return table.ToString();
    }

    private static string Machine(RunSet runs)
    {
        var table = new MarkdownTable("system", "durability", "settings") { WordColumns = 3 };
        foreach ((string system, string durability, string settings) in Circumstances.Settings(runs.File))
        {
            table.Add(system, durability, settings);
        }

        return $"{Circumstances.Machine(runs.File)} The command was `{Circumstances.Command(runs.File)}`.\n\n{table}"
            + string.Concat(Circumstances.Caveats(runs.File).Select(line => $"- {line}\n"));
    }

    private static string Tables(RunSet runs, IReadOnlyList<Section> sections, SectionKind kind)
    {
        var text = new StringBuilder();
        foreach (Section section in sections.Where(s => s.Kind == kind))
        {
            bool isOneOfSeveral = kind is SectionKind.EqualDurability or SectionKind.Feature;
            text.Append(isOneOfSeveral ? $"### {section.Title}\n\n" : "").Append($"{section.Text}\n\n");
            AppendTables(text, section.Comparisons, row => runs.TitleOf(row.Scenario));
        }

        return text.ToString();
    }

    private static string Losses(RunSet runs, IReadOnlyList<Section> sections)
    {
        Comparison[] losses = [.. sections.SelectMany(s => s.Comparisons).Where(c => c.IsLoss)];
        var text = new StringBuilder(losses.Length == 0 ? "In none of the figures above." : "");
        AppendTables(text, losses, row => $"{runs.TitleOf(row.Scenario)} ({Promise.Of(row.Scenario.Class).Words})");
        return text.ToString();
    }

    /// <summary>One table for each other system, and one for what LogBroker ran alone.</summary>
    private static void AppendTables(StringBuilder text, IEnumerable<Comparison> rows, Func<Comparison, string> workloadOf)
    {
        foreach (IGrouping<string, Comparison> rival in rows.GroupBy(row => row.Theirs?.Contender.SystemTitle ?? ""))
        {
            var table = new MarkdownTable("workload", "figure", "clients", "rounds", "LogBroker", rival.Key, $"LogBroker / {rival.Key}")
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
                    string.Join(" / ", scores.Select(s => s.Contender.ClientTitle).Distinct()), $"{scores.Min(s => s.Spread.Count)}",
                    Cell(row, row.Ours), Cell(row, row.Theirs), row.IsLoss && ratio.Length > 0 ? $"**{ratio}**" : ratio);
                above = workload;
            }

            text.Append(table);
        }
    }

    private static string Cell(Comparison row, Score? score) => score is null ? "" : row.Figure.Text(score.Spread.Median);

    private static string Ladders(RunSet runs)
    {
        var text = new StringBuilder();
        foreach (Scenario scenario in runs.File.Scenarios.Where(s => s.Kind == LoadKind.Ladder))
        {
            IReadOnlyList<Contender> contenders = runs.ContendersOf(scenario.Name);
            IReadOnlyList<LadderPoint>[] ladders = [.. contenders.Select(c => LadderPoint.AllOf(runs.Of(scenario.Name, c)))];
            var table = new MarkdownTable(["records/s", .. contenders.Select(c => $"{c.SystemTitle}, p50 / p99")]) { WordColumns = 0 };
            foreach (int rate in ladders.SelectMany(ladder => ladder).Select(p => p.RecordsPerSecond).Distinct().Order())
            {
                table.Add([$"{rate:N0}", .. ladders.Select(ladder => Latencies(ladder.FirstOrDefault(p => p.RecordsPerSecond == rate)))]);
            }

            text.Append(table);
        }

        return text.ToString();
    }

    private static string Latencies(LadderPoint? point) =>
        point is null ? "" : $"{Quantity.Text(point.P50, Unit.Microseconds)} / {Quantity.Text(point.P99, Unit.Microseconds)}";
}
