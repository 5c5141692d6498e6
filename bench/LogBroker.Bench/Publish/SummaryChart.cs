using LogBroker.Bench.Report;
using LogBroker.Bench.Report.Charts;

namespace LogBroker.Bench.Publish;

/// <summary>The README's chart: a group of bars for each headline, in two columns, each group on its own scale from zero.</summary>
internal static class SummaryChart
{
    private const double Margin = 20;
    private const double Top = 84;
    private const double ColumnWidth = 350;
    private const double HeadingHeight = 52;
    private const double NameWidth = 126;
    private const double BarWidthMax = 100;
    private const double BarHeight = 16;
    private const double BarStep = 20;

    public static string Draw(IReadOnlyList<Headline> rows, string subtitle)
    {
        double rowHeight = HeadingHeight + (BarStep * rows.Max(row => row.Cells.Count));
        double bottom = Top + ((rows.Count + 1) / 2 * rowHeight);
        var canvas = new SvgCanvas("Three nodes, with and without fsync; the defaults are bold", subtitle, (int)bottom + 12);
        for (int i = 0; i < rows.Count; i++)
        {
            Headline row = rows[i];
            double x = Margin + (i % 2 * ColumnWidth);
            double y = Top + (i / 2 * rowHeight);
            double top = row.Cells.Max(cell => cell.Spread?.Max ?? 0);
            canvas.Text(x, y, row.Title, 12, SvgCanvas.Ink);
            canvas.Text(x, y + 16, $"{row.Figure.Title} ({row.Figure.Direction})", 12, SvgCanvas.Faint);
            for (int bar = 0; bar < row.Cells.Count; bar++)
            {
                DrawBar(canvas, x, y + 24 + (bar * BarStep), top, row.Cells[bar]);
            }
        }

        canvas.Text(Margin, bottom - 4, "Bars are medians of the rounds; whiskers are their range.", 12, SvgCanvas.Faint);
        return canvas.ToString();
    }

    private static void DrawBar(SvgCanvas canvas, double x, double y, double top, Cell cell)
    {
        double X(double value) => x + NameWidth + (BarWidthMax * value / top);

        Contender contender = cell.Contender;
        double middle = y + (BarHeight / 2);
        string name = $"{Contender.TitleOf(contender.System)}, {(contender.Fsyncs ? "fsync" : "no fsync")}";
        canvas.Text(x, middle + 4, name, 12, SvgCanvas.Ink, isBold: contender.HasDefaults);
        if (cell.Spread is not { } spread)
        {
            canvas.Text(X(0), middle + 4, cell.Text, 12, SvgCanvas.Ink, isBold: contender.HasDefaults);
            return;
        }

        canvas.Bar(X(0), y, X(spread.Median) - X(0), BarHeight, Palette.ColourOf(contender));
        canvas.Line(X(spread.Min), middle, X(spread.Max), middle, SvgCanvas.Ink, 1.2);
        canvas.Line(X(spread.Min), middle - 3, X(spread.Min), middle + 3, SvgCanvas.Ink, 1.2);
        canvas.Line(X(spread.Max), middle - 3, X(spread.Max), middle + 3, SvgCanvas.Ink, 1.2);
        canvas.Text(X(spread.Max) + 6, middle + 4, cell.Text, 12, SvgCanvas.Ink, isBold: contender.HasDefaults);
    }
}
