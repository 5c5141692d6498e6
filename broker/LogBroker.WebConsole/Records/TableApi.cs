using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary>Reads a compacted topic by key.</summary>
internal static class TableApi
{
    private const int RowsMax = 200;

    /// <summary>The newest record of each key that a text stands for; for text and hex, also of the first keys with that prefix.</summary>
    public static async Task<object> FindAsync(ApiCall call)
    {
        await using var table = call.Client.OpenTable(call.Topic, Serde.Bytes, Serde.Bytes);
        KeyType chosen = TypedKeys.TypeOf(call);
        string? text = call.Text("key");
        (KeyType Type, byte[] Bytes)[] keys = text is null ? [(KeyType.Text, [])] : TypedKeys.Parse(text, chosen);
        if (text is not null && chosen == KeyType.Auto)
        {
            keys = [.. keys, .. (await SchemaKeys.EncodeAsync(call, table, text, RowsMax + 1)).Select(key => (KeyType.Auto, key))];
        }

        bool isExact = text is not null && call.Text("exact") is not null;
        var decoded = new RecordRows(call);
        var rows = new List<RecordRow>();
        foreach ((KeyType type, byte[] key) in keys.DistinctBy(key => Convert.ToHexString(key.Bytes)))
        {
            IAsyncEnumerable<TableEntry<byte[]?, byte[]?>> entries = !isExact && type is KeyType.Text or KeyType.Hex
                ? table.ScanAsync(key, cancellationToken: call.Cancellation).Take(RowsMax + 1)
                : (await table.GetManyAsync([key], cancellationToken: call.Cancellation)).Where(e => e.HasValue).ToAsyncEnumerable();
            var found = new List<(string Order, RecordRow Row)>();
            await foreach (TableEntry<byte[]?, byte[]?> entry in entries)
            {
                var record = new ShownRecord(call.Topic, entry.Partition, entry.Offset, entry.Timestamp?.ToUnixTimeMilliseconds() ?? -1)
                {
                    Key = entry.Key,
                    Value = entry.Value,
                };
                string order = Convert.ToHexString(entry.Key.AsSpan(0, Math.Min(entry.Key!.Length, 400)));
                found.Add((order, await decoded.OfAsync(record, type == KeyType.Text ? chosen : type)));
            }

            // A number comes before the many texts that may begin with its digits.
            rows.InsertRange(0, found.OrderBy(one => one.Order, StringComparer.Ordinal).Select(one => one.Row));
        }

        return new { Rows = rows.Take(RowsMax), HasMore = rows.Count > RowsMax, decoded.Layout };
    }
}
