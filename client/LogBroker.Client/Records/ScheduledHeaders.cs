using System.Collections.ObjectModel;
using System.Globalization;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// A record's headers, followed by <c>deliver-at</c>. The time is kept here, so that records without one do not grow by a field.
/// </summary>
internal sealed class ScheduledHeaders(IReadOnlyList<RecordHeader>? others, DateTimeOffset at)
    : ReadOnlyCollection<RecordHeader>([.. Unscheduled(others), HeaderOf(at)])
{
    private const string Key = "deliver-at";

    public DateTimeOffset At { get; } = at;

    public static RecordHeader[] Unscheduled(IReadOnlyList<RecordHeader>? headers) => [.. headers?.Where(static h => h.Key != Key) ?? []];

    /// <summary>Rounds up to a millisecond, so that the record is never early.</summary>
    private static RecordHeader HeaderOf(DateTimeOffset time)
    {
        long ms = time.ToUnixTimeMilliseconds() + (time.UtcTicks % TimeSpan.TicksPerMillisecond == 0 ? 0 : 1);
        return new RecordHeader(Key, Encoding.ASCII.GetBytes(Math.Max(ms, 0).ToString(CultureInfo.InvariantCulture)));
    }
}
