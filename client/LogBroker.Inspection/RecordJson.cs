using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using LogBroker.Protocol;

namespace LogBroker.Inspection;

/// <summary>
/// A record as one JSON object, which <c>produce</c> reads back to the same record: <c>topic partition offset
/// timestampMs key value headers</c>. Bytes that are UTF-8 are a string, others go in <c>keyBase64</c> or <c>valueBase64</c>
/// instead; null stays null, which is not the same as empty; headers are a list, because keys may repeat.
/// A decoded value is JSON itself, and follows <c>valueSchemaId</c>; one that failed follows <c>valueError</c>. So does a key.
/// <c>valueMessage</c> and <c>valueBranches</c> hold its <see cref="TypeNames"/>.
/// </summary>
internal static class RecordJson
{
    /// <summary>The options of every writer of records.</summary>
    public static readonly JsonWriterOptions Options =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };

    private static readonly PartNames KeyNames = new("key");
    private static readonly PartNames ValueNames = new("value");

    /// <summary>Writes the object.</summary>
    public static void Write(Utf8JsonWriter json, in ShownRecord record)
    {
        json.WriteStartObject();
        json.WriteString("topic"u8, record.Topic);
        json.WriteNumber("partition"u8, record.Partition);
        json.WriteNumber("offset"u8, record.Offset);
        json.WriteNumber("timestampMs"u8, record.TimestampMs);
        WritePart(json, KeyNames, record.Key, record.KeyDecoding);
        WritePart(json, ValueNames, record.Value, record.ValueDecoding);
        if (record.Headers.Count > 0)
        {
            json.WriteStartArray("headers"u8);
            foreach (RecordHeader header in record.Headers)
            {
                json.WriteStartObject();
                json.WriteString("key"u8, header.Key);
                WriteBytes(json, ValueNames, header.Value);
                json.WriteEndObject();
            }

            json.WriteEndArray();
        }

        json.WriteEndObject();
    }

    /// <summary>Writes bytes as a JSON value: a string when they are UTF-8, else base64; null as null.</summary>
    public static void WriteValue(Utf8JsonWriter json, ReadOnlyMemory<byte>? bytes)
    {
        if (bytes is not { } value)
        {
            json.WriteNullValue();
        }
        else if (IsText(value.Span))
        {
            json.WriteStringValue(value.Span);
        }
        else
        {
            json.WriteBase64StringValue(value.Span);
        }
    }

    /// <summary>True for well-formed UTF-8.</summary>
    public static bool IsText(ReadOnlySpan<byte> bytes) => Utf8.IsValid(bytes);

    private static void WritePart(Utf8JsonWriter json, PartNames names, ReadOnlyMemory<byte>? bytes, Decoding? decoding)
    {
        if (decoding is null)
        {
            WriteBytes(json, names, bytes);
        }
        else if (decoding.FindTypes?.Invoke() is { } types)
        {
            json.WriteNumber(names.SchemaId, decoding.Id.Number);
            json.WritePropertyName(names.Text);
            json.WriteRawValue(decoding.Json!, skipInputValidation: true);
            WriteTypes(json, names, types);
        }
        else
        {
            json.WriteString(names.Error, decoding.Failure ?? "naming the branches of its unions takes too many steps");
            WriteBytes(json, names, decoding.Stored);
        }
    }

    private static void WriteTypes(Utf8JsonWriter json, PartNames names, TypeNames types)
    {
        if (types.Message is not null)
        {
            json.WriteString(names.Message, types.Message);
        }

        if (types.Branches is not null)
        {
            json.WriteStartObject(names.Branches);
            foreach ((string path, string branch) in types.Branches)
            {
                json.WriteString(path, branch);
            }

            json.WriteEndObject();
        }
    }

    private static void WriteBytes(Utf8JsonWriter json, PartNames names, ReadOnlyMemory<byte>? bytes)
    {
        if (bytes is { } value && !IsText(value.Span))
        {
            json.WriteBase64String(names.Base64, value.Span);
        }
        else if (bytes is { } text)
        {
            json.WriteString(names.Text, text.Span);
        }
        else
        {
            json.WriteNull(names.Text);
        }
    }

    /// <summary>The names of the fields of a key or value.</summary>
    private sealed class PartNames(string part)
    {
        public JsonEncodedText Text { get; } = JsonEncodedText.Encode(part);

        public JsonEncodedText Base64 { get; } = JsonEncodedText.Encode(part + "Base64");

        public JsonEncodedText SchemaId { get; } = JsonEncodedText.Encode(part + "SchemaId");

        public JsonEncodedText Error { get; } = JsonEncodedText.Encode(part + "Error");

        public JsonEncodedText Message { get; } = JsonEncodedText.Encode(part + "Message");

        public JsonEncodedText Branches { get; } = JsonEncodedText.Encode(part + "Branches");
    }
}
