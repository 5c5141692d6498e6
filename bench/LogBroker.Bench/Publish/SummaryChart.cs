using LogBroker.Bench.Report;
using LogBroker.Bench.Report.Charts;

namespace LogBroker.Bench.Publish;

/// <summary>The README's chart: a pair of bars for each headline. The bars of a group share one scale from zero.</summary>
internal static class SummaryChart
{
    private const string Footnote = "Bars and numbers are medians of the rounds, and whiskers their range. Kafka's heap has a fixed size.";
    private const double Margin = 20;
    private const double Top = 84;
    private const double HeadingHeight = 10;
    private const double NameEnd = 210;
    private const double BarStart = 218;
    private const double BarWidthMax = 370;
    private const double BarHeight = 14;
    private const double BarStep = 16;
    private const double PairStep = 40;
    private const double GroupGap = 22;

    public static string Draw(IReadOnlyList<HeadlineGroup> groups, string subtitle)
    {
        double bottom = Top + groups.Sum(HeightOf);
        var canvas = new SvgCanvas("At their defaults, where only LogBroker fsyncs", subtitle, (int)bottom + 12);
        double y = Top;
        foreach (HeadlineGroup group in groups)
        {
            DrawGroup(canvas, y, group);
            y += HeightOf(group);
        }

        canvas.Text(Margin, bottom - 4, Footnote, 12, SvgCanvas.Faint);
        return canvas.ToString();
    }

    private static double HeightOf(HeadlineGroup group) => HeadingHeight + (group.Pairs.Count * PairStep) + GroupGap;

    private static void DrawGroup(SvgCanvas canvas, double top, HeadlineGroup group)
    {
        canvas.Line(Margin, top - 19, SvgCanvas.Width - Margin, top - 19, SvgCanvas.Grid);
        canvas.Text(Margin, top, group.Title, 13, SvgCanvas.Ink, isBold: true);
        canvas.Text(SvgCanvas.Width - Margin, top, group.Pairs[0].Ours.Figure.Direction, 12, SvgCanvas.Faint, Anchor.End);

        double largest = group.Pairs.Max(pair => Math.Max(pair.Ours.Spread?.Max ?? 0, pair.Kafka.Spread?.Max ?? 0));
        double y = top + HeadingHeight;
        foreach (Headline pair in group.Pairs)
        {
            canvas.Text(Margin, y + BarStep + 3, pair.Label, 12, SvgCanvas.Ink);
            DrawBar(canvas, y, largest, group, pair.Ours);
            DrawBar(canvas, y + BarStep, largest, group, pair.Kafka);
            y += PairStep;
        }
    }

    private static void DrawBar(SvgCanvas canvas, double y, double largest, HeadlineGroup group, Cell cell)
    {
        double X(double value) => BarStart + (BarWidthMax * value / largest);

        double middle = y + (BarHeight / 2);
        canvas.Text(NameEnd, middle + 4, cell.Contender.SystemTitle, 12, SvgCanvas.Faint, Anchor.End);
        string text = cell.TextWith(value => $"{Quantity.Digits(value / group.Divisor)} {group.Unit}");
        if (cell.Spread is not { } spread)
        {
            canvas.Text(BarStart, middle + 4, text, 12, SvgCanvas.Ink);
            return;
        }

        canvas.Bar(BarStart, y, X(spread.Median) - BarStart, BarHeight, Palette.ColourOf(cell.Contender));
        canvas.Line(X(spread.Min), middle, X(spread.Max), middle, SvgCanvas.Ink, 1.2);
        canvas.Line(X(spread.Min), middle - 3, X(spread.Min), middle + 3, SvgCanvas.Ink, 1.2);
        canvas.Line(X(spread.Max), middle - 3, X(spread.Max), middle + 3, SvgCanvas.Ink, 1.2);
        canvas.Text(X(spread.Max) + 6, middle + 4, text, 12, SvgCanvas.Ink);
    }
}
