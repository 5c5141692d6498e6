using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Makes each record expire a fixed time after it is due: when it is read, or at its <c>deliver-at</c> if that is later.</summary>
internal sealed class ExpiringSource(IRecordSource source, TimeSpan ttl, TimeProvider time) : IRecordSource
{
    public long BytesRead => source.BytesRead;

    public async ValueTask<ProducerRecord?> ReadAsync(CancellationToken ct) =>
        await source.ReadAsync(ct).ConfigureAwait(false) is { } record ? record with { ExpiresAt = ExpiryOf(record) } : null;

    private DateTimeOffset ExpiryOf(in ProducerRecord record)
    {
        long dueMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        ReadOnlyMemory<byte>? deliverAt = record.Headers?.LastOrDefault(header => header.Key == DeliverAtHeader.Key).Value;
        if (deliverAt is { } text && DeliverAtHeader.TryParse(text.Span, out long scheduledMs))
        {
            dueMs = Math.Max(dueMs, scheduledMs);
        }

        long expiresMs = dueMs + (long)ttl.TotalMilliseconds;
        return DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(expiresMs, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));
    }
}
