using LogBroker.Bench.Results;
using Spectre.Console;

namespace LogBroker.Bench.Report;

/// <summary>Prints the medians of a run, one table for each section.</summary>
public static class ConsoleSummary
{
    private const int ColumnsWithoutTerminal = 160;

    /// <summary>Writes the tables; a ratio is red where LogBroker is worse.</summary>
    public static void Write(IAnsiConsole console, ResultFile result)
    {
        if (!console.Profile.Out.IsTerminal)
        {
            console.Profile.Width = Math.Max(console.Profile.Width, ColumnsWithoutTerminal);
        }

        foreach (Section section in Section.AllOf(new RunSet(result)).Where(s => s.Kind != SectionKind.Costs))
        {
            foreach (var rival in section.Comparisons.GroupBy(c => c.Rival))
            {
                var table = new Table { Border = TableBorder.Simple };
                table.AddColumn(Markup.Escape(section.Title));
                foreach (string head in (string[])["LogBroker", rival.Key, "ratio"])
                {
                    table.AddColumn(new TableColumn(Markup.Escape(head)).RightAligned().NoWrap());
                }

                foreach (Comparison row in rival)
                {
                    string ratio = row.Ratio is null ? "" : Quantity.Text(row.Ratio.Median, Unit.Ratio);
                    table.AddRow(
                        Markup.Escape($"{row.Scenario.Title}: {row.Figure.Title} ({row.Terms})"),
                        Cell(row, row.Ours), Cell(row, row.Theirs),
                        row.IsLoss ? $"[red]{ratio}[/]" : ratio);
                }

                console.Write(table);
            }
        }
    }

    private static string Cell(Comparison row, Score? score) =>
        score is null ? "" : Markup.Escape($"{row.Figure.Text(score.Spread.Median)} ({score.Contender.ClientTitle})");
}
