using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace LogBroker.Protocol;

/// <summary>Converts the header that schedules a record in a queue (Q14 in docs/internals/queues.md). Pure.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static partial class DeliverAtHeader
{
    /// <summary>The key of the header.</summary>
    public const string Key = "deliver-at";

    /// <summary>The values that <see cref="TryParse"/> reads, in words.</summary>
    public const string Allowed = "milliseconds or seconds since 1970, or an ISO 8601 time with an offset, such as 2030-01-31T09:00:00Z";

    /// <summary>September 2001 in seconds. A smaller number is more likely a delay than a time.</summary>
    private const long SecondsMin = 1_000_000_000;

    /// <summary>March 1973 in milliseconds, and the year 5138 in seconds.</summary>
    private const long MsMin = 100_000_000_000;

    /// <summary>The end of the year 9999.</summary>
    private const long MsMax = 253_402_300_799_999;

    private const int DateCharsMax = 64;

    /// <summary>The key as UTF-8.</summary>
    public static ReadOnlySpan<byte> KeyUtf8 => "deliver-at"u8;

    /// <summary>
    /// Reads milliseconds or seconds since 1970, which may have a fraction or an exponent, or an ISO 8601 time with an offset; 0 means at
    /// once. Rounds up to a millisecond, so that the record is never early.
    /// </summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out long dueMs)
    {
        if (!decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal number)
            || number is not (0 or (>= SecondsMin and <= MsMax)))
        {
            return TryParseDate(text, out dueMs);
        }

        dueMs = (long)Math.Ceiling(number < MsMin ? number * 1_000 : number);
        return true;
    }

    /// <summary>The text for a time, rounded up to a millisecond. A time so early that it would not be read as milliseconds is 0.</summary>
    public static string Format(DateTimeOffset time)
    {
        long ms = RoundedUp(time);
        return (ms < MsMin ? 0 : ms).ToString(CultureInfo.InvariantCulture);
    }

    private static long RoundedUp(DateTimeOffset time) =>
        Math.Clamp(time.ToUnixTimeMilliseconds() + (time.UtcTicks % TimeSpan.TicksPerMillisecond == 0 ? 0 : 1), 0, MsMax);

    private static bool TryParseDate(ReadOnlySpan<byte> text, out long dueMs)
    {
        Span<char> chars = stackalloc char[DateCharsMax];
        if (Encoding.UTF8.TryGetChars(text, chars, out int length) && DateWithOffset().IsMatch(chars[..length])
            && DateTimeOffset.TryParse(chars[..length], CultureInfo.InvariantCulture, out DateTimeOffset time))
        {
            dueMs = RoundedUp(time);
            return true;
        }

        dueMs = 0;
        return false;
    }

    /// <summary>By itself, the library would also take a time without an offset, and a date such as 1/2/2030.</summary>
    [GeneratedRegex(@"^\s*\d{4}-\d\d-\d\d[Tt ]\d\d:\d\d(:\d\d([.,]\d+)?)?([Zz]|[+-]\d\d(:?\d\d)?)\s*$", RegexOptions.ExplicitCapture)]
    private static partial Regex DateWithOffset();
}
