namespace LogBroker.Bench.Report.Charts;

/// <summary>One bar: the median, with a whisker from the smallest to the largest round.</summary>
internal sealed record Bar(string Name, Spread Spread, string Colour);

/// <summary>Horizontal bars with whiskers.</summary>
internal static class BarChart
{
    private const double Left = 190;
    private const double Right = 600;
    private const double Top = 72;
    private const double BarHeight = 20;
    private const double Gap = 12;

    /// <param name="title">Above.</param>
    /// <param name="subtitle">Below that.</param>
    /// <param name="axis">Below the axis.</param>
    /// <param name="unit">Of all bars.</param>
    /// <param name="bars">At least one.</param>
    /// <param name="legend">What bars and whiskers are.</param>
    public static string Draw(string title, string subtitle, string axis, Unit unit, IReadOnlyList<Bar> bars, string legend)
    {
        double bottom = Top + (bars.Count * (BarHeight + Gap)) - Gap + 10;
        var canvas = new SvgCanvas(title, subtitle, (int)bottom + 62);
        double step = NiceStep(bars.Max(b => b.Spread.Max));
        double top = Math.Ceiling(bars.Max(b => b.Spread.Max) / step) * step;
        for (double tick = 0; tick <= top * 1.0001; tick += step)
        {
            double x = X(tick, top);
            canvas.Line(x, Top - 8, x, bottom, SvgCanvas.Grid);
            canvas.Text(x, bottom + 16, TickText(tick, unit), 12, SvgCanvas.Faint, Anchor.Middle);
        }

        for (int i = 0; i < bars.Count; i++)
        {
            DrawBar(canvas, bars[i], Top + (i * (BarHeight + Gap)), top, unit);
        }

        canvas.Line(Left, Top - 8, Left, bottom, SvgCanvas.Faint);
        canvas.Text((Left + Right) / 2, bottom + 36, axis, 12.5, SvgCanvas.Ink, Anchor.Middle);
        canvas.Text(
            (Left + Right) / 2, bottom + 56, bars.Any(b => b.Spread.Count > 1) ? legend : "one round", 12, SvgCanvas.Faint, Anchor.Middle);
        return canvas.ToString();
    }

    /// <summary>A quarter, a half or a whole power of ten, so that there are four to ten steps up to the value.</summary>
    internal static double NiceStep(double max)
    {
        double power = Math.Pow(10, Math.Floor(Math.Log10(max > 0 ? max : 1)));
        return (max / power) switch { < 2 => power / 4, < 5 => power / 2, _ => power };
    }

    private static void DrawBar(SvgCanvas canvas, Bar bar, double y, double top, Unit unit)
    {
        double middle = y + (BarHeight / 2);
        canvas.Text(Left - 10, middle + 4.5, bar.Name, 13, SvgCanvas.Ink, Anchor.End);
        canvas.Bar(Left, y, X(bar.Spread.Median, top) - Left, BarHeight, bar.Colour);
        if (bar.Spread.Count > 1)
        {
            canvas.Line(X(bar.Spread.Min, top), middle, X(bar.Spread.Max, top), middle, SvgCanvas.Ink, 1.4);
            canvas.Line(X(bar.Spread.Min, top), middle - 5, X(bar.Spread.Min, top), middle + 5, SvgCanvas.Ink, 1.4);
            canvas.Line(X(bar.Spread.Max, top), middle - 5, X(bar.Spread.Max, top), middle + 5, SvgCanvas.Ink, 1.4);
        }

        canvas.Text(X(bar.Spread.Max, top) + 8, middle + 4.5, Quantity.Text(bar.Spread.Median, unit), 12.5, SvgCanvas.Ink);
    }

    private static string TickText(double value, Unit unit)
    {
        string[] parts = Quantity.Text(value, unit).Split(' ');
        parts[0] = parts[0].Contains('.') ? parts[0].TrimEnd('0').TrimEnd('.') : parts[0];
        return string.Join(' ', parts);
    }

    private static double X(double value, double top) => Left + ((Right - Left) * value / (top > 0 ? top : 1));
}
