using System.Globalization;

namespace LogBroker.Schemas;

/// <summary>Writes counts since 1970 as ISO 8601 text. A unit is given as decimal places of a second: 3, 6 or 9.</summary>
internal static class IsoTime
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
}
