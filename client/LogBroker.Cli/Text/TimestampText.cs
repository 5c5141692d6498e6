using System.Globalization;

namespace LogBroker.Cli;

/// <summary>Milliseconds since 1970-01-01 as ISO 8601 in UTC.</summary>
internal static class TimestampText
{
    private static readonly long MsMin = DateTimeOffset.MinValue.ToUnixTimeMilliseconds();
    private static readonly long MsMax = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <summary>For example <c>2026-02-14T08:30:00.000Z</c>; the raw number when out of range, <c>-</c> for none.</summary>
    public static string Of(long timestampMs)
    {
        if (timestampMs == -1)
        {
            return "-";
        }

        return timestampMs < MsMin || timestampMs > MsMax
            ? timestampMs.ToString(CultureInfo.InvariantCulture)
            : DateTimeOffset.FromUnixTimeMilliseconds(timestampMs).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
    }
}
