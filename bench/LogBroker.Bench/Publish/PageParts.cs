using System.Text;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Report;
using LogBroker.Bench.Systems.Kafka;

namespace LogBroker.Bench.Publish;

/// <summary>The generated Markdown of the page of benchmarks. Each table compares two columns.</summary>
internal static class PageParts
{
    /// <summary>The text of each part, by the name in its markers.</summary>
    public static IReadOnlyDictionary<string, string> Of(RunSet runs)
    {
        IReadOnlyList<Section> sections = Section.AllOf(runs);
        Section[] brokers = [.. sections.Where(s => s.Kind is SectionKind.Brokers or SectionKind.Costs)];
        return new Dictionary<string, string>
        {
            ["machine"] = Machine(runs),
            ["defaults"] = AtDefaults(runs, brokers),
            ["both_fsync"] = AtEqualDurability(runs, brokers, DurabilityClass.B),
            ["neither_fsyncs"] = AtEqualDurability(runs, brokers, DurabilityClass.A),
            ["clients"] = Clients(sections.Where(s => s.Kind == SectionKind.Clients)),
        };
    }

    private static string Machine(RunSet runs) =>
        $"{Circumstances.Machine(runs.File)} The command was `{Circumstances.Command(runs.File)}`.\n\n"
        + string.Concat(Circumstances.Caveats(runs.File).Select(line => $"- {line}\n"));

    private static string AtDefaults(RunSet runs, IEnumerable<Section> sections)
    {
        var text = new StringBuilder();
        foreach (Section section in sections)
        {
            Comparison[] defaults = [.. section.Comparisons.Where(row => row.Class == DurabilityClass.Defaults && !row.SkipsVerification)];
            text.Append($"### {section.Title}\n\n{section.Text}\n\n{BrokersTable(runs, section.Kind, defaults)}");

            Comparison[] unverified = [.. section.Comparisons.Where(row => row.SkipsVerification)];
            if (unverified.Length > 0)
            {
                text.Append($"When neither broker verifies what it sends:\n\n{BrokersTable(runs, section.Kind, unverified)}");
            }
        }

        return text.ToString();
    }

    private static string AtEqualDurability(RunSet runs, IEnumerable<Section> sections, DurabilityClass durability)
    {
        var text = new StringBuilder();
        foreach (Section section in sections)
        {
            Comparison[] rows = [.. section.Comparisons.Where(row => row.Class == durability)];
            if (rows.Length > 0)
            {
                text.Append($"### {section.Title} ({Promise.WordsOf(durability)})\n\n{BrokersTable(runs, section.Kind, rows)}");
            }
        }

        return text.ToString();
    }

    private static string Clients(IEnumerable<Section> sections) =>
        string.Concat(sections.Select(section => $"## {section.Title}\n\n{section.Text}\n\n{ClientsTable(section)}"));

    /// <summary>All rows must compare the same two columns.</summary>
    private static MarkdownTable BrokersTable(RunSet runs, SectionKind kind, Comparison[] rows)
    {
        (Contender ourColumn, Contender theirColumn) = ColumnsOf(runs, rows[0]);
        var table = new MarkdownTable("workload", "figure", ourColumn.SystemTitle, theirColumn.SystemTitle, "ratio") { WordColumns = 2 };
        Scenario? above = null;
        foreach (Comparison row in rows)
        {
            (Contender ours, Contender theirs) = ColumnsOf(runs, row);
            table.Add(
                row.Scenario == above ? "" : WorkloadText(runs, kind, row.Scenario, ours),
                row.Figure.Title,
                CellText(Cell.Of(runs, row.Scenario, row.Figure, ours)),
                CellText(Cell.Of(runs, row.Scenario, row.Figure, theirs)),
                RatioText(row));
            above = row.Scenario;
        }

        return table;
    }

    /// <summary>A column that held its rate in no round has no score, so the comparison does not name it.</summary>
    private static (Contender Ours, Contender Theirs) ColumnsOf(RunSet runs, Comparison row)
    {
        string client = runs.ContendersOf(row.Scenario.Name)[0].Client;
        Contender ours = row.SkipsVerification ? Contender.Unverified(client) : Contender.Of(Contender.Ours, client, row.Class);
        return (ours, Contender.Of(Contender.Kafka, client, row.Class));
    }

    private static string WorkloadText(RunSet runs, SectionKind kind, Scenario scenario, Contender contender)
    {
        string nodes = kind == SectionKind.Costs && scenario.Nodes > 1 ? ", three nodes" : "";
        string client = contender.Client == KgoLoads.Client ? "" : $" ({contender.ClientTitle})";
        return runs.TitleOf(scenario) + nodes + client;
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

    private static string RatioText(Comparison pair) =>
        pair is { Ratio: not null, IsLoss: true } ? $"**{pair.RatioText()}**" : pair.RatioText();
}
