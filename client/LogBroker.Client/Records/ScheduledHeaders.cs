using System.Collections.ObjectModel;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// A record's headers, followed by <c>deliver-at</c>. The time is kept here, so that records without one do not grow by a field.
/// </summary>
internal sealed class ScheduledHeaders(IReadOnlyList<RecordHeader>? others, DateTimeOffset at)
    : ReadOnlyCollection<RecordHeader>([.. Unscheduled(others), HeaderOf(at)])
{
    public DateTimeOffset At { get; } = at;

    public static RecordHeader[] Unscheduled(IReadOnlyList<RecordHeader>? headers) =>
        [.. headers?.Where(static h => h.Key != DeliverAtHeader.Key) ?? []];

    private static RecordHeader HeaderOf(DateTimeOffset time) =>
        new(DeliverAtHeader.Key, Encoding.ASCII.GetBytes(DeliverAtHeader.Format(time)));
}
