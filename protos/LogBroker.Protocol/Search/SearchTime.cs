using System.Globalization;

namespace LogBroker.Protocol;

/// <summary>
/// Reads the times that conditions compare: <c>2026-01-15</c>, <c>2026-01-15T08:30Z</c> or <c>2026-01-15 08:30:00.123+01:00</c>. A time
/// without a zone is in UTC, and a date is its midnight. Pure, and allocates nothing.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SearchTime
{
    /// <summary>The length of a date without a time of day.</summary>
    public const int DateBytes = 10;

    private const int FractionDigits = 9;
    private const long NanosecondsPerSecond = 1_000_000_000;

    /// <summary>Returns the nanoseconds since the year 1; null unless all of the text is one time.</summary>
    public static Int128? Parse(ReadOnlySpan<byte> text)
    {
        if (!TryRead(ref text, "", 4, 9999, out int year) || !TryRead(ref text, "-", 2, 12, out int month)
            || !TryRead(ref text, "-", 2, 31, out int day)
            || year == 0 || month == 0 || day == 0 || day > DateTime.DaysInMonth(year, month))
        {
            return null;
        }

        long seconds = new DateOnly(year, month, day).DayNumber * TimeSpan.SecondsPerDay;
        long nanoseconds = 0;
        if (TryRead(ref text, "Tt ", 2, 23, out int hour))
        {
            if (!TryRead(ref text, ":", 2, 59, out int minute))
            {
                return null;
            }

            if (TryRead(ref text, ":", 2, 60, out int second))
            {
                nanoseconds = ReadFraction(ref text);
            }

            seconds += (hour * 3600) + (minute * 60) + second - ReadZoneSeconds(ref text);
        }

        return text.IsEmpty ? ((Int128)seconds * NanosecondsPerSecond) + nanoseconds : null;
    }

    /// <summary>Reads one of the separators, if there are any, and a number. Moves on only if both are there.</summary>
    private static bool TryRead(ref ReadOnlySpan<byte> text, string separators, int digits, int max, out int number)
    {
        int start = Math.Min(separators.Length, 1);
        if (text.Length < start + digits || (start > 0 && !separators.Contains((char)text[0], StringComparison.Ordinal))
            || !int.TryParse(text.Slice(start, digits), NumberStyles.None, CultureInfo.InvariantCulture, out number) || number > max)
        {
            number = 0;
            return false;
        }

        text = text[(start + digits)..];
        return true;
    }

    private static long ReadFraction(ref ReadOnlySpan<byte> text)
    {
        if (text is not [(byte)'.' or (byte)',', >= (byte)'0' and <= (byte)'9', ..])
        {
            return 0;
        }

        text = text[1..];
        long nanoseconds = 0;
        for (int place = 0; place < FractionDigits; place++)
        {
            _ = TryRead(ref text, "", 1, 9, out int digit);
            nanoseconds = (10 * nanoseconds) + digit;
        }

        return nanoseconds;
    }

    private static int ReadZoneSeconds(ref ReadOnlySpan<byte> text)
    {
        if (text is [(byte)'Z' or (byte)'z'])
        {
            text = [];
            return 0;
        }

        int sign = text is [(byte)'-', ..] ? -1 : 1;
        if (!TryRead(ref text, "+-", 2, 23, out int hours))
        {
            return 0;
        }

        _ = TryRead(ref text, text is [(byte)':', ..] ? ":" : "", 2, 59, out int minutes);
        return sign * ((hours * 3600) + (minutes * 60));
    }
}
