using System.Buffers;
using System.Text;
using System.Text.Json;
using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary>Encodes the JSON that a table shows for a key with a schema, so that the key can be looked up.</summary>
internal static class SchemaKeys
{
    /// <summary>A key that names its schema begins with this byte.</summary>
    private static readonly byte[] Magic = [0];

    /// <summary>
    /// Returns the key's bytes under each schema that fits it, among those that the table's first keys name. Topics need not follow a rule
    /// for the names of their subjects, so the keys are the only sure source.
    /// </summary>
    public static async Task<List<byte[]>> EncodeAsync(ApiCall call, Table<byte[]?, byte[]?> table, string text, int scannedMax)
    {
        byte[] json = Encoding.UTF8.GetBytes(text);
        byte[] quoted = JsonSerializer.SerializeToUtf8Bytes(text);
        var rows = new RecordRows(call);
        List<byte[]> keys = [];
        HashSet<(int SchemaId, string? Message)> tried = [];
        await foreach (var entry in table.ScanAsync(Magic, cancellationToken: call.Cancellation).Take(scannedMax))
        {
            ShownRecord shown = await rows.DecodeAsync(new ShownRecord(call.Topic, entry.Partition, entry.Offset, -1) { Key = entry.Key });
            if (shown.KeyDecoding is not { Json: { } listed } decoding)
            {
                continue;
            }

            // JSON does not name the branch of a union, so encoding it may give other bytes than the listed key has.
            if (listed.AsSpan().SequenceEqual(json))
            {
                keys.Add(entry.Key!);
            }

            string? message = decoding.FindTypes?.Invoke()?.Message;
            if (decoding.Id.Guid is null && tried.Add((decoding.Id.Number, message)))
            {
                var schema = new LoadedSchema(await call.Client.Schemas.GetAsync(decoding.Id.Number, call.Cancellation));
                var framed = new ArrayBufferWriter<byte>();
                if (schema.Encode(json, new(message), framed) is null || schema.Encode(quoted, new(message), framed) is null)
                {
                    keys.Add(framed.WrittenSpan.ToArray());
                }
            }
        }

        return keys;
    }
}
