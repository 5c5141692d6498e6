using LogBroker.Bench.Report;
using LogBroker.Bench.Report.Charts;

namespace LogBroker.Bench.Publish;

/// <summary>The README's chart: a pair of bars for each headline, in two columns, each pair on its own scale from zero.</summary>
internal static class SummaryChart
{
    private const double Margin = 20;
    private const double Top = 84;
    private const double ColumnWidth = 350;
    private const double RowHeight = 92;
    private const double NameWidth = 70;
    private const double BarWidthMax = 150;
    private const double BarHeight = 16;

    public static string Draw(IReadOnlyList<Comparison> rows, string subtitle)
    {
        double bottom = Top + ((rows.Count + 1) / 2 * RowHeight);
        var canvas = new SvgCanvas("Three nodes at their defaults: LogBroker fsyncs, Kafka does not", subtitle, (int)bottom + 12);
        for (int i = 0; i < rows.Count; i++)
        {
            Comparison row = rows[i];
            double x = Margin + (i % 2 * ColumnWidth);
            double y = Top + (i / 2 * RowHeight);
            double top = Math.Max(row.Ours!.Spread.Max, row.Theirs!.Spread.Max);
            canvas.Text(x, y, row.Scenario.Title, 12, SvgCanvas.Ink);
            canvas.Text(x, y + 16, $"{row.Figure.Title} ({row.Figure.Direction})", 12, SvgCanvas.Faint);
            DrawBar(canvas, x, y + 24, top, row.Figure, row.Ours);
            DrawBar(canvas, x, y + 44, top, row.Figure, row.Theirs);
        }

        canvas.Text(Margin, bottom - 4, "Bars are medians of the rounds; whiskers are their range.", 12, SvgCanvas.Faint);
        return canvas.ToString();
    }

    private static void DrawBar(SvgCanvas canvas, double x, double y, double top, Figure figure, Score score)
    {
        double X(double value) => x + NameWidth + (BarWidthMax * value / top);

        (Contender contender, Spread spread) = score;
        double middle = y + (BarHeight / 2);
        canvas.Text(x, middle + 4, contender.SystemTitle, 12, SvgCanvas.Ink);
        canvas.Bar(X(0), y, X(spread.Median) - X(0), BarHeight, Palette.ColourOf(contender));
        canvas.Line(X(spread.Min), middle, X(spread.Max), middle, SvgCanvas.Ink, 1.2);
        canvas.Line(X(spread.Min), middle - 3, X(spread.Min), middle + 3, SvgCanvas.Ink, 1.2);
        canvas.Line(X(spread.Max), middle - 3, X(spread.Max), middle + 3, SvgCanvas.Ink, 1.2);
        canvas.Text(X(spread.Max) + 6, middle + 4, figure.Text(spread.Median), 12, SvgCanvas.Ink, isBold: true);
    }
}
