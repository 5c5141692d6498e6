using System.Globalization;
using System.Text.RegularExpressions;

namespace LogBroker.Schemas;

/// <summary>Converts between ISO 8601 text and counts since 1970. A unit is given as decimal places of a second: 3, 6 or 9.</summary>
internal static partial class IsoTime
{
    public const int SecondsPerDay = 86_400;

    private const long SecondsMin = -62_135_596_800;
    private const long SecondsMax = 253_402_300_799;

    public static long PerSecond(int places) => places == 3 ? 1000 : places == 6 ? 1_000_000 : 1_000_000_000;

    /// <summary>True for the years 1 to 9999.</summary>
    public static bool IsInRange(long seconds) => seconds is >= SecondsMin and <= SecondsMax;

    public static void WriteDate(long days, ref JsonOutput json)
    {
        json.Write('"');
        json.WriteFormatted(DateOnly.FromDayNumber((int)(days - (SecondsMin / SecondsPerDay))), "O");
        json.Write('"');
    }

    public static void WriteTime(long seconds, long fraction, int places, ref JsonOutput json)
    {
        Span<byte> text = stackalloc byte[19];
        new DateTime(seconds * TimeSpan.TicksPerSecond).TryFormat(text, out _, "s", CultureInfo.InvariantCulture);
        json.Write('"');
        json.Write(text[11..]);
        WriteFraction(fraction, places, ref json);
        json.Write('"');
    }

    public static void WriteTimestamp(long seconds, long fraction, int places, bool isUtc, ref JsonOutput json)
    {
        json.Write('"');
        json.WriteFormatted(new DateTime((seconds - SecondsMin) * TimeSpan.TicksPerSecond), "s");
        WriteFraction(fraction, places, ref json);
        json.Write(isUtc ? "Z\""u8 : "\""u8);
    }

    public static void WriteFraction(long fraction, int places, ref JsonOutput json)
    {
        if (places > 0)
        {
            json.Write('.');
            json.WriteFormatted(fraction, places == 3 ? "D3" : places == 6 ? "D6" : "D9");
        }
    }

    public static long? ParseDays(string text) =>
        DateOnly.TryParseExact(text, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out DateOnly date)
            ? date.DayNumber + (SecondsMin / SecondsPerDay)
            : null;

    /// <summary>Returns the nanoseconds since midnight.</summary>
    public static long? ParseTime(string text)
    {
        Match time = Time().Match(text);
        return time.Success
            ? (((Number(time, 1) * 3600) + (Number(time, 2) * 60) + Number(time, 3)) * PerSecond(9))
                + long.Parse(time.Groups[4].Value.PadRight(9, '0'), CultureInfo.InvariantCulture)
            : null;
    }

    /// <summary>Returns the nanoseconds since 1970. An instant must have a zone, and a local time must not.</summary>
    public static Int128? ParseTimestamp(string text, bool isUtc)
    {
        Match parts = Timestamp().Match(text);
        if (!parts.Success || parts.Groups[3].Success != isUtc
            || ParseDays(parts.Groups[1].Value) is not { } days || ParseTime(parts.Groups[2].Value) is not { } nanoseconds)
        {
            return null;
        }

        long offset = ((Number(parts, 4) * 3600) + (Number(parts, 5) * 60)) * (parts.Groups[3].Value.StartsWith('-') ? -1 : 1);
        return ((Int128)((days * SecondsPerDay) - offset) * PerSecond(9)) + nanoseconds;
    }

    private static long Number(Match match, int group) =>
        match.Groups[group].Success ? long.Parse(match.Groups[group].ValueSpan, CultureInfo.InvariantCulture) : 0;

    [GeneratedRegex(@"^([01][0-9]|2[0-3]):([0-5][0-9])(?::([0-5][0-9])(?:\.([0-9]{1,9}))?)?\z")]
    private static partial Regex Time();

    [GeneratedRegex(@"^([0-9-]{10})[Tt ]([0-9:.]+)([Zz]|[+-]([01][0-9]|2[0-3]):?([0-5][0-9]))?\z")]
    private static partial Regex Timestamp();
}
