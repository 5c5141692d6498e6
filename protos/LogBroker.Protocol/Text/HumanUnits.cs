using System.Globalization;

namespace LogBroker.Protocol;

/// <summary>
/// Sizes and lengths of time as people write them, the same throughout the product: <c>1048576</c>, <c>1MiB</c>, <c>64kb</c>; <c>250ms</c>,
/// <c>1.5h</c>, <c>7d</c>, <c>1h 30m</c>, <c>00:00:45</c>. KiB, MiB, GiB, TiB are powers of 1024, kB, MB, GB, TB of 1000; case does not
/// matter, and the units of time have their long names too. Everything that this class formats, it can parse. Pure.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class HumanUnits
{
    /// <summary>The units of time in the order in which help and errors name them.</summary>
    public const string DurationUnitNames = "ms s m h d w";

    private static readonly (string Unit, decimal Factor)[] SizeUnits =
    [
        ("kib", 1L << 10), ("mib", 1L << 20), ("gib", 1L << 30), ("tib", 1L << 40), ("pib", 1L << 50),
        ("kb", 1_000), ("mb", 1_000_000), ("gb", 1_000_000_000), ("tb", 1_000_000_000_000),
        ("k", 1L << 10), ("m", 1L << 20), ("g", 1L << 30), ("t", 1L << 40),
        ("b", 1),
    ];

    private static readonly (string Unit, decimal Factor)[] DurationUnits =
    [
        ("ms", 1), ("s", 1_000), ("m", 60_000), ("h", 3_600_000), ("d", 86_400_000), ("w", 604_800_000),
        ("millisecond", 1), ("sec", 1_000), ("second", 1_000), ("min", 60_000), ("minute", 60_000), ("hour", 3_600_000),
        ("day", 86_400_000), ("week", 604_800_000),
    ];

    private static readonly (string Unit, long Factor)[] SizesWritten =
        [("TiB", 1L << 40), ("GiB", 1L << 30), ("MiB", 1L << 20), ("KiB", 1L << 10)];

    private static readonly (string Unit, long Factor)[] DurationsWritten =
        [("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1_000), ("ms", 1)];

    /// <summary>Bytes, or false when it is no size or does not fit into 63 bits.</summary>
    public static bool TryParseBytes(ReadOnlySpan<char> text, out long bytes) =>
        TryReadQuantity(text.Trim(), SizeUnits, 1, out bytes, out ReadOnlySpan<char> rest, out _) && rest.IsEmpty;

    /// <summary>Parses a duration; a bare number is milliseconds. False when it is invalid or does not fit into 63 bits.</summary>
    public static bool TryParseMilliseconds(ReadOnlySpan<char> text, out long milliseconds) =>
        TryParseMilliseconds(text, 1, out milliseconds);

    /// <summary>Parses a duration. A bare number is multiplied by <paramref name="bareUnitMs"/>, which is 1,000 in the CLI.</summary>
    public static bool TryParseMilliseconds(ReadOnlySpan<char> text, int bareUnitMs, out long milliseconds)
    {
        ReadOnlySpan<char> rest = text.Trim();
        if (TryParseTimeSpan(rest, out milliseconds))
        {
            return true;
        }

        decimal sum = 0;
        for (int parts = 1; ; parts++)
        {
            if (!TryReadQuantity(rest, DurationUnits, bareUnitMs, out long part, out rest, out bool hasUnit)
                || ((parts > 1 || !rest.IsEmpty) && (!hasUnit || part < 0)))
            {
                return false;
            }

            sum += part;
            if (rest.IsEmpty)
            {
                milliseconds = sum <= long.MaxValue ? (long)sum : 0;
                return sum <= long.MaxValue;
            }
        }
    }

    /// <summary>Bytes in the shortest exact form, such as <c>64KiB</c>.</summary>
    public static string OfBytes(long bytes) => Of(bytes, SizesWritten);

    /// <summary>Milliseconds in the shortest exact form, such as <c>7d</c>.</summary>
    public static string OfMilliseconds(long milliseconds) => Of(milliseconds, DurationsWritten);

    private static string Of(long number, (string Unit, long Factor)[] units)
    {
        foreach ((string unit, long factor) in units)
        {
            if (number > 0 && number % factor == 0)
            {
                return (number / factor).ToString(CultureInfo.InvariantCulture) + unit;
            }
        }

        return number.ToString(CultureInfo.InvariantCulture);
    }

    /// <summary>Parses .NET's TimeSpan format: <c>00:00:45</c>, <c>1.02:00:00</c>.</summary>
    private static bool TryParseTimeSpan(ReadOnlySpan<char> text, out long milliseconds)
    {
        bool isClock = text.Count(':') == 2 & TimeSpan.TryParseExact(text, "c", CultureInfo.InvariantCulture, out TimeSpan span);
        milliseconds = isClock ? (long)span.TotalMilliseconds : 0;
        return isClock;
    }

    /// <summary>Reads a number with its unit from the front; fractions of the smallest unit are invalid.</summary>
    private static bool TryReadQuantity(
        ReadOnlySpan<char> text,
        (string Unit, decimal Factor)[] units,
        int bareFactor,
        out long value,
        out ReadOnlySpan<char> rest,
        out bool hasUnit)
    {
        value = 0;
        int digits = 0;
        while (digits < text.Length && (char.IsAsciiDigit(text[digits]) || text[digits] is '.' or '-' or '_'))
        {
            digits++;
        }

        ReadOnlySpan<char> unit = text[digits..].TrimStart();
        int letters = 0;
        while (letters < unit.Length && char.IsAsciiLetter(unit[letters]))
        {
            letters++;
        }

        rest = unit[letters..].TrimStart();
        hasUnit = letters > 0;
        decimal factor = hasUnit ? FactorOf(unit[..letters], units) : bareFactor;
        string number = text[..digits].ToString().Replace("_", "", StringComparison.Ordinal);
        const NumberStyles Style = NumberStyles.AllowDecimalPoint | NumberStyles.AllowLeadingSign;
        if (factor == 0 || number.Length > 25 || !decimal.TryParse(number, Style, CultureInfo.InvariantCulture, out decimal count)
            || Math.Abs(count) > long.MaxValue / factor || (factor == 1 && count != decimal.Truncate(count)))
        {
            return false;
        }

        value = (long)decimal.Round(count * factor);
        return true;
    }

    private static decimal FactorOf(ReadOnlySpan<char> unit, (string Unit, decimal Factor)[] units)
    {
        foreach ((string known, decimal factor) in units)
        {
            bool isPlural = known.Length > 2 && unit.Length == known.Length + 1 && unit[^1] is 's' or 'S';
            if (unit.Equals(known, StringComparison.OrdinalIgnoreCase)
                || (isPlural && unit[..^1].Equals(known, StringComparison.OrdinalIgnoreCase)))
            {
                return factor;
            }
        }

        return 0;
    }
}
