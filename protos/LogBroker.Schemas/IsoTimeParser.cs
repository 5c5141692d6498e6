namespace LogBroker.Schemas;

/// <summary>Reads ISO 8601 text as counts since 1970, without allocating. Each method returns null for malformed text.</summary>
public static class IsoTimeParser
{
    private const long NanosPerSecond = 1_000_000_000;
    private const int PlacesMax = 9;
    private const int DateChars = 10;

    private static readonly int UnixEpochDay = DateOnly.FromDateTime(DateTime.UnixEpoch).DayNumber;

    /// <summary>Reads <c>2024-01-31</c>.</summary>
    public static long? ParseDays(ReadOnlySpan<char> text) =>
        text is [_, _, _, _, '-', _, _, '-', _, _]
        && Digits(text[..4]) is >= 1 and int year
        && Digits(text[5..7]) is >= 1 and <= 12 and int month
        && Digits(text[8..]) is >= 1 and int day
        && day <= DateTime.DaysInMonth(year, month)
            ? new DateOnly(year, month, day).DayNumber - UnixEpochDay
            : null;

    /// <summary>Reads <c>14:30</c>, <c>14:30:00</c> or <c>14:30:00.5</c> as the nanoseconds since midnight.</summary>
    public static long? ParseTime(ReadOnlySpan<char> text)
    {
        if (text is not [_, _, ':', _, _, .. var rest])
        {
            return null;
        }

        long? nanoseconds = rest switch
        {
            [] => 0,
            [':', < '6', _] => Digits(rest[1..]) * NanosPerSecond,
            [':', < '6', _, '.', .. var places] => (Digits(rest[1..3]) * NanosPerSecond) + Fraction(places),
            _ => null,
        };
        return (Minutes(text[..2], text[3..5]) * 60 * NanosPerSecond) + nanoseconds;
    }

    /// <summary>Returns the nanoseconds since 1970. An instant must have a zone, and a local time must not.</summary>
    public static Int128? ParseTimestamp(ReadOnlySpan<char> text, bool isUtc)
    {
        if (text.Length <= DateChars || text[DateChars] is not ('T' or 't' or ' '))
        {
            return null;
        }

        ReadOnlySpan<char> time = text[(DateChars + 1)..];
        long? zoneMinutes = 0;
        if (isUtc)
        {
            int zone = time.IndexOfAny("Zz+-");
            if (zone < 0)
            {
                return null;
            }

            zoneMinutes = ZoneMinutes(time[zone..]);
            time = time[..zone];
        }

        long? seconds = (ParseDays(text[..DateChars]) * IsoTime.SecondsPerDay) - (zoneMinutes * 60);
        return ((Int128?)seconds * NanosPerSecond) + ParseTime(time);
    }

    private static long? ZoneMinutes(ReadOnlySpan<char> zone) => zone switch
    {
        ['Z' or 'z'] => 0,
        ['+', _, _, ':', _, _] or ['+', _, _, _, _] => Minutes(zone[1..3], zone[^2..]),
        ['-', _, _, ':', _, _] or ['-', _, _, _, _] => -Minutes(zone[1..3], zone[^2..]),
        _ => null,
    };

    private static long? Minutes(ReadOnlySpan<char> hourText, ReadOnlySpan<char> minuteText) =>
        Digits(hourText) is < 24 and int hour && Digits(minuteText) is < 60 and int minute ? (hour * 60) + minute : null;

    private static int? Fraction(ReadOnlySpan<char> places)
    {
        int? nanoseconds = places.Length is >= 1 and <= PlacesMax ? Digits(places) : null;
        for (int i = places.Length; i < PlacesMax; i++)
        {
            nanoseconds *= 10;
        }

        return nanoseconds;
    }

    private static int? Digits(ReadOnlySpan<char> text)
    {
        int number = 0;
        foreach (char digit in text)
        {
            if (!char.IsAsciiDigit(digit))
            {
                return null;
            }

            number = (number * 10) + (digit - '0');
        }

        return number;
    }
}
