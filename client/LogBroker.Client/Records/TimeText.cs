using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Parses and writes the times in positions: a date, a number after <c>@</c>, or a duration ago.</summary>
internal static class TimeText
{
    /// <summary>How far back <c>@-1h</c> may reach.</summary>
    private const long AgoMsMax = 100L * 366 * 86_400_000;

    private static readonly string[] Formats =
    [
        "yyyy-MM-dd",
        "yyyy-MM-dd'T'HH:mm",
        "yyyy-MM-dd'T'HH:mm:ss",
        "yyyy-MM-dd'T'HH:mm:ss.FFFFFFF",
        "yyyy-MM-dd'T'HH:mmK",
        "yyyy-MM-dd'T'HH:mm:ssK",
        "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK",
    ];

    /// <summary>The first and last millisecond that .NET can write as a date.</summary>
    private static readonly long DateMsMin = DateTimeOffset.MinValue.ToUnixTimeMilliseconds();
    private static readonly long DateMsMax = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <summary>Parses the text after <c>@</c>: a date, a number since 1970, or <c>-1h</c>.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, TimeProvider time, out long timestampMs)
    {
        if (text.StartsWith('-') && HumanUnits.TryParseMilliseconds(text[1..], 1_000, out long agoMs) && agoMs is >= 0 and <= AgoMsMax)
        {
            timestampMs = time.GetUtcNow().ToUnixTimeMilliseconds() - agoMs;
            return true;
        }

        return TryParseNumber(text, out timestampMs) || TryParseDate(text, out timestampMs);
    }

    /// <summary>
    /// A date as people and logs write it: ISO 8601, or with a space before the time or the zone, or a comma before the
    /// milliseconds. Without a zone it is UTC.
    /// </summary>
    public static bool TryParseDate(ReadOnlySpan<char> text, out long timestampMs)
    {
        timestampMs = 0;
        if (text.Length is < 10 or > 40)
        {
            return false;
        }

        string iso = text.ToString().ToUpperInvariant();
        if (iso.Length > 11 && iso[10] is ' ' or '\u00a0')
        {
            iso = iso[..10] + "T" + iso[11..];
        }

        iso = iso.Replace(',', '.').Replace(" UTC", "Z", StringComparison.Ordinal).Replace(" GMT", "Z", StringComparison.Ordinal)
            .Replace(" ", "", StringComparison.Ordinal);
        const DateTimeStyles Styles = DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal;
        bool isDate = DateTimeOffset.TryParseExact(iso, Formats, CultureInfo.InvariantCulture, Styles, out DateTimeOffset date);
        timestampMs = isDate ? date.ToUnixTimeMilliseconds() : 0;
        return isDate;
    }

    /// <summary>Writes a date or, outside the range of dates, a number with enough digits to be read back as milliseconds.</summary>
    public static string Format(long timestampMs)
    {
        if (timestampMs < DateMsMin || timestampMs > DateMsMax)
        {
            string digits = Math.Abs((decimal)timestampMs).ToString("00000000000", CultureInfo.InvariantCulture);
            return timestampMs < 0 ? "--" + digits : digits;
        }

        return DateTimeOffset.FromUnixTimeMilliseconds(timestampMs).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
    }

    private static bool TryParseNumber(ReadOnlySpan<char> text, out long timestampMs)
    {
        bool isNegative = text.StartsWith("--");
        ReadOnlySpan<char> digits = isNegative ? text[2..] : text;
        timestampMs = 0;
        if (!decimal.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out decimal number))
        {
            return false;
        }

        decimal ms = (isNegative ? -number : number) * (digits.Length <= 10 ? 1000 : 1);
        if (ms < long.MinValue || ms > long.MaxValue)
        {
            return false;
        }

        timestampMs = (long)ms;
        return true;
    }
}
