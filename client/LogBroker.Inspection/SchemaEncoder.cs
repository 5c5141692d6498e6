using System.Buffers;
using System.Text.Json;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Inspection;

/// <summary>Writes JSON with a version of a subject, as Confluent's serializers would. Its bytes are valid until the next call.</summary>
internal sealed class SchemaEncoder(LoadedSchema schema, SchemaVersion version, string? messageName)
{
    private readonly ArrayBufferWriter<byte> _framed = new();

    public ReadOnlyMemory<byte> Bytes => _framed.WrittenMemory;

    public int Version => version.Version;

    /// <summary>Removes the header that names a schema, because readers would prefer its id to the one just written.</summary>
    public static ProducerRecord WithoutSchemaHeaders(ProducerRecord record, bool ofKey, bool ofValue)
    {
        bool IsReplaced(RecordHeader header) =>
            (ofKey && header.Key == SchemaFrame.KeyHeader) || (ofValue && header.Key == SchemaFrame.ValueHeader);
        return record.Headers?.Any(IsReplaced) == true ? record with { Headers = [.. record.Headers.Where(h => !IsReplaced(h))] } : record;
    }

    /// <summary>Sets <see cref="Bytes"/> and returns null, or returns why the JSON does not fit. The option's message wins.</summary>
    public string? Encode(ReadOnlyMemory<byte> json, TypeNames types) =>
        types.IsString && TryEncodeText(json, types) ? null : EncodeJson(json, types);

    /// <summary>As <see cref="Encode"/>, but a string needs no quotes.</summary>
    public string? EncodeJsonOrText(ReadOnlyMemory<byte> text, TypeNames types = default) =>
        Encode(text, types) is { } problem && !TryEncodeText(text, types) ? problem : null;

    private bool TryEncodeText(ReadOnlyMemory<byte> text, TypeNames types) => RecordJson.IsText(text.Span)
        && EncodeJson((byte[])[(byte)'"', .. JsonEncodedText.Encode(text.Span).EncodedUtf8Bytes, (byte)'"'], types) is null;

    private string? EncodeJson(ReadOnlyMemory<byte> json, TypeNames types) =>
        schema.Encode(json, types with { Message = messageName ?? types.Message }, _framed) is { } problem
            ? $"does not fit version {version.Version} of {ShownValue.Of(version.Subject)}: {ControlChars.Escape(problem)}"
            : null;
}
