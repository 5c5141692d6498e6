using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>Writes one record, whose key and value may be JSON that is encoded by the topic's schemas.</summary>
internal static class ProduceApi
{
    private const int RecordBytesMax = 8 * 1024 * 1024;

    /// <summary>The latest versions of the subjects TOPIC-key and TOPIC-value; null for one that does not exist.</summary>
    public static async Task<object> SchemasAsync(ApiCall call)
    {
        object?[] schemas = await Task.WhenAll(LatestAsync(call, "key"), LatestAsync(call, "value"));
        return new { Key = schemas[0], Value = schemas[1] };
    }

    /// <summary>Encodes the record without writing it, and returns its sizes.</summary>
    public static async Task<object> PlanAsync(ApiCall call)
    {
        ProducerRecord record = await ReadAsync(call);
        return new { KeyBytes = record.Key?.Length, ValueBytes = record.Value?.Length };
    }

    public static async Task<object> ProduceAsync(ApiCall call) => await SingleRecord.WriteAsync(call, call.Topic, await ReadAsync(call));

    private static async Task<object?> LatestAsync(ApiCall call, string part)
    {
        try
        {
            SchemaVersionDescription found = await VersionAsync(call, part, SchemaVersion.Latest);
            return new { found.Version.Subject, found.Version.Version, found.Resolved.Schema.Definition.Format };
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownSubject)
        {
            return null;
        }
    }

    private static Task<SchemaVersionDescription> VersionAsync(ApiCall call, string part, int version) =>
        call.Client.Schemas.GetVersionAsync($"{call.Topic}-{part}", version, cancellationToken: call.Cancellation);

    private static async Task<ProducerRecord> ReadAsync(ApiCall call)
    {
        NewRecord input = await call.Exchange.ReadAsync<NewRecord>(RecordBytesMax);
        byte[]? key = await EncodeAsync(call, "key", input.Key, input.KeyVersion);
        byte[]? value = await EncodeAsync(call, "value", input.Value, input.ValueVersion);
        var record = new ProducerRecord(key, value)
        {
            Partition = input.Partition,
            Headers = [.. input.Headers.Select(h => new RecordHeader(h?.Key ?? throw new ArgumentException("a header is null"), h.Value))],
        };
        return SchemaEncoder.WithoutSchemaHeaders(record, ofKey: input.KeyVersion is not null, ofValue: input.ValueVersion is not null);
    }

    /// <summary>Without a version, the bytes stay as they are.</summary>
    private static async Task<byte[]?> EncodeAsync(ApiCall call, string part, byte[]? json, int? version)
    {
        if (json is null || version is null)
        {
            return json;
        }

        SchemaVersionDescription found = await VersionAsync(call, part, version.Value);
        var encoder = new SchemaEncoder(new LoadedSchema(found.Resolved), found.Version, messageName: null);
        string? problem = part == "key" ? encoder.EncodeJsonOrText(json) : encoder.Encode(json, default);
        return problem is null ? encoder.Bytes.ToArray() : throw new ArgumentException($"the {part} {problem}");
    }

    private sealed record NewRecord(
        byte[]? Key, byte[]? Value, int? Partition, NewHeader[] Headers, int? KeyVersion = null, int? ValueVersion = null);

    private sealed record NewHeader(string Key, byte[]? Value);
}
