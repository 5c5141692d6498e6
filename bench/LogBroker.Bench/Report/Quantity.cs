namespace LogBroker.Bench.Report;

/// <summary>What a figure is counted in.</summary>
public enum Unit
{
    Microseconds,
    PercentOfCore,
    Bytes,
    Count,
    Seconds,
    Ratio,

    /// <summary>A number whose figure names its unit.</summary>
    Plain,
}

/// <summary>Writes numbers for people: two digits, and a unit that fits the size. Bytes are decimal (1 MB = 10^6).</summary>
internal static class Quantity
{
    /// <summary>One value with its unit.</summary>
    public static string Text(double value, Unit unit)
    {
        (double scale, string suffix) = Scale(value, unit);
        return Digits(value / scale) + suffix;
    }

    /// <summary>The range in the unit of the median, such as <c>3.1–3.9</c>; empty if all values are equal.</summary>
    public static string Range(Spread spread, Unit unit)
    {
        double scale = Scale(spread.Median, unit).Scale;
        return spread.Min == spread.Max ? "" : $"{Digits(spread.Min / scale)}–{Digits(spread.Max / scale)}";
    }

    /// <summary>Two significant digits, which is all that a few rounds can show; thousands with commas.</summary>
    public static string Digits(double value)
    {
        double rounded = double.Parse(value.ToString("G2"));
        return Math.Abs(rounded) switch
        {
            0 => "0",
            >= 10 => rounded.ToString("#,##0"),
            >= 1 => rounded.ToString("0.0"),
            >= 0.1 => rounded.ToString("0.00"),
            >= 0.001 => rounded.ToString("0.000#"),
            _ => rounded.ToString("0.0e0"),
        };
    }

    private static (double Scale, string Suffix) Scale(double value, Unit unit) => unit switch
    {
        Unit.Microseconds => value < 995 ? (1, " µs") : value < 995_000 ? (1e3, " ms") : (1e6, " s"),
        Unit.Count => value < 9_950 ? (1, "") : value < 995_000 ? (1e3, " k") : (1e6, " M"),
        Unit.Bytes => value < 995 ? (1, " B") : value < 995_000 ? (1e3, " kB") : value < 995e6 ? (1e6, " MB") : (1e9, " GB"),
        Unit.Seconds => value < 0.995 ? (1e-3, " ms") : (1, " s"),
        Unit.PercentOfCore => (1, " %"),
        Unit.Ratio => (1, "×"),
        Unit.Plain => (1, ""),
        _ => throw new ArgumentOutOfRangeException(nameof(unit), unit, "unknown unit"),
    };
}
