using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>Sets each record's delivery time when it is read, so that a delay also works for input without an end.</summary>
internal sealed class ScheduledSource(IRecordSource source, Func<DateTimeOffset> deliverAt) : IRecordSource
{
    public long BytesRead => source.BytesRead;

    public async ValueTask<ProducerRecord?> ReadAsync(CancellationToken ct) =>
        await source.ReadAsync(ct).ConfigureAwait(false) is { } record ? record with { DeliverAt = deliverAt() } : null;
}
