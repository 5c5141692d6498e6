using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>Reads one record in full, looks up table keys, and produces a record.</summary>
internal static class RecordApi
{
    private const int TableRowsMax = 200;
    private const int ProduceBytesMax = 8 * 1024 * 1024;

    /// <summary>All bytes of one record, in Base64.</summary>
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
                return new { record.Partition, record.Offset, Time = record.TimestampMs, record.Key, record.Value, record.Headers };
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
        static RecordRow RowOf(TableEntry<byte[]?, byte[]?> entry) => new(
            entry.Partition, entry.Offset, entry.Timestamp?.ToUnixTimeMilliseconds() ?? -1, Preview.Of(entry.Key), Preview.Of(entry.Value));

        List<RecordRow> rows = call.Text("exact") is not null && key.Length > 0
            ? [.. (await table.GetManyAsync([key], cancellationToken: call.Cancellation)).Where(entry => entry.HasValue).Select(RowOf)]
            : await table.ScanAsync(key, cancellationToken: call.Cancellation).Take(TableRowsMax + 1).Select(RowOf)
                .ToListAsync(call.Cancellation);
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

    private sealed record NewRecord(byte[]? Key, byte[]? Value, int? Partition, NewHeader[] Headers);

    private sealed record NewHeader(string Key, byte[]? Value);
}
