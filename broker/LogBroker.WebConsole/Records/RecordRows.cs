using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary>
/// Decodes the records of one call, and turns them into rows. If the registry does not respond, the call's remaining records stay bytes,
/// so that they can still be read while the cluster has no controller. Thread-safe.
/// </summary>
internal sealed class RecordRows(ApiCall call)
{
    /// <summary>Why the call has stopped decoding, or null.</summary>
    public string? Failure { get; private set; }

    public async ValueTask<ShownRecord> DecodeAsync(ShownRecord record)
    {
        try
        {
            return Failure is null ? await call.Decoder.DecodeAsync(call.Session.FastClient, record, call.Cancellation) : record;
        }
        catch (LogBrokerException e)
        {
            Failure = $"the schema could not be fetched: {e.Message}";
            return record;
        }
    }

    public ValueTask<RecordRow> OfAsync(ConsumedRecord record) => OfAsync(ShownRecord.Of(record));

    public async ValueTask<RecordRow> OfAsync(ShownRecord record)
    {
        ShownRecord shown = await DecodeAsync(record);
        return new RecordRow(
            shown.Partition, shown.Offset, shown.TimestampMs, Preview.Of(record.Key, shown.Key), Preview.Of(record.Value, shown.Value));
    }
}
