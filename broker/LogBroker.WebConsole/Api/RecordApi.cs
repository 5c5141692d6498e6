using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>Reads one record in full, looks up table keys, and produces a record.</summary>
internal static class RecordApi
{
    private const int TableRowsMax = 200;
    private const int ProduceBytesMax = 8 * 1024 * 1024;

    /// <summary>All bytes of one record in Base64, and the JSON of a key or value that has a schema.</summary>
    public static async Task<object> ReadAsync(ApiCall call)
    {
        int[] partition = call.Partitions ?? throw new ArgumentException("the parameter partition is missing");
        long offset = call.Number("offset") ?? throw new ArgumentException("the parameter offset is missing");
        long end = (await call.Client.ListOffsetsAsync(call.Topic, Position.End, partition, call.Cancellation))[0].Offset;
        if (offset < end)
        {
            await foreach (ConsumedRecord found in call.Client.ReadAsync(
                call.Topic, Position.At(offset), Position.At(offset + 1), partition, PartitionPager.Options, call.Cancellation))
            {
                ConsumedRecord record = found.Copy();
                var rows = new RecordRows(call);
                ShownRecord shown = await rows.DecodeAsync(ShownRecord.Of(record));
                return new
                {
                    record.Partition,
                    record.Offset,
                    Time = record.TimestampMs,
                    record.Key,
                    record.Value,
                    record.Headers,
                    DecodedKey = Decoded.Of(shown.KeyDecoding),
                    DecodedValue = rows.Failure is { } failure ? new Decoded(null, null, failure) : Decoded.Of(shown.ValueDecoding),
                };
            }
        }

        throw new LogBrokerException(ErrorCode.OffsetOutOfRange, $"{call.Topic}/{partition[0]} has no record at offset {offset}: "
            + (offset < end ? "it was compacted away, aborted, or is a transaction marker" : $"the partition ends at {end}"));
    }

    /// <summary>The newest record of one key, or of the first keys with a prefix.</summary>
    public static async Task<object> TableAsync(ApiCall call)
    {
        await using var table = call.Client.OpenTable(call.Topic, Serde.Bytes, Serde.Bytes);
        byte[] key = Encoding.UTF8.GetBytes(call.Text("key") ?? "");
        var decoded = new RecordRows(call);
        ValueTask<RecordRow> RowOfAsync(TableEntry<byte[]?, byte[]?> entry, CancellationToken _) => decoded.OfAsync(
            new ShownRecord(call.Topic, entry.Partition, entry.Offset, entry.Timestamp?.ToUnixTimeMilliseconds() ?? -1)
            {
                Key = entry.Key,
                Value = entry.Value,
            });

        IAsyncEnumerable<TableEntry<byte[]?, byte[]?>> entries = call.Text("exact") is not null && key.Length > 0
            ? (await table.GetManyAsync([key], cancellationToken: call.Cancellation)).Where(entry => entry.HasValue).ToAsyncEnumerable()
            : table.ScanAsync(key, cancellationToken: call.Cancellation).Take(TableRowsMax + 1);
        List<RecordRow> rows = await entries.Select(RowOfAsync).ToListAsync(call.Cancellation);
        return new
        {
            Rows = rows.Take(TableRowsMax).OrderBy(row => row.Key!.Text, StringComparer.Ordinal),
            HasMore = rows.Count > TableRowsMax,
        };
    }

    public static async Task<object> ProduceAsync(ApiCall call)
    {
        NewRecord input = await call.Exchange.ReadAsync<NewRecord>(ProduceBytesMax);
        var record = new ProducerRecord(input.Key, input.Value)
        {
            Partition = input.Partition,
            Headers = [.. input.Headers.Select(h => new RecordHeader(h?.Key ?? throw new ArgumentException("a header is null"), h.Value))],
        };
        await using Producer producer = call.Client.CreateProducer(new() { DeliveryTimeout = call.Client.Options.RequestTimeout });

        // Not cancelled, because only the producer's own result distinguishes "not written" from "outcome unknown".
        return await producer.ProduceAsync(call.Topic, record, CancellationToken.None);
    }

    private sealed record Decoded(string? Schema, byte[]? Json, string? Failure)
    {
        public static Decoded? Of(Decoding? decoding) =>
            decoding is null ? null : new(decoding.Id.ToString(), decoding.Json, decoding.Failure);
    }

    private sealed record NewRecord(byte[]? Key, byte[]? Value, int? Partition, NewHeader[] Headers);

    private sealed record NewHeader(string Key, byte[]? Value);
}
