using System.Collections.ObjectModel;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// A record's headers, followed by <c>deliver-at</c>, <c>expires-at</c> or both. The times are kept here, so that records without one do
/// not grow by a field.
/// </summary>
internal sealed class JobTimeHeaders : ReadOnlyCollection<RecordHeader>
{
    private JobTimeHeaders(List<RecordHeader> headers, DateTimeOffset? deliverAt, DateTimeOffset? expiresAt)
        : base(headers)
    {
        DeliverAt = deliverAt;
        ExpiresAt = expiresAt;
    }

    public DateTimeOffset? DeliverAt { get; }

    public DateTimeOffset? ExpiresAt { get; }

    /// <summary>Adds the times that are given, in place of any headers with their keys.</summary>
    public static JobTimeHeaders Of(IReadOnlyList<RecordHeader>? others, DateTimeOffset? deliverAt, DateTimeOffset? expiresAt)
    {
        List<RecordHeader> headers = [.. others ?? []];
        if (deliverAt is { } due)
        {
            Replace(headers, DeliverAtHeader.Key, DeliverAtHeader.Format(due));
        }

        if (expiresAt is { } expiry)
        {
            Replace(headers, ExpiresAtHeader.Key, ExpiresAtHeader.Format(expiry));
        }

        var earlier = others as JobTimeHeaders;
        return new JobTimeHeaders(headers, deliverAt ?? earlier?.DeliverAt, expiresAt ?? earlier?.ExpiresAt);
    }

    public JobTimeHeaders WithoutDeliverAt() => new([.. this.Where(static h => h.Key != DeliverAtHeader.Key)], null, ExpiresAt);

    public JobTimeHeaders WithoutExpiresAt() => new([.. this.Where(static h => h.Key != ExpiresAtHeader.Key)], DeliverAt, null);

    private static void Replace(List<RecordHeader> headers, string key, string value)
    {
        headers.RemoveAll(header => header.Key == key);
        headers.Add(new RecordHeader(key, Encoding.ASCII.GetBytes(value)));
    }
}
