using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using LogBroker.Protocol;

namespace LogBroker.Inspection;

/// <summary>Lays out a schema for people. The registry stores Avro and JSON Schema on one line.</summary>
public static class SchemaLayout
{
    private const int DepthMax = 1000;

    private static readonly JsonWriterOptions Indentation =
        new() { Indented = true, NewLine = "\n", MaxDepth = DepthMax, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Returns an equal schema with one property or field on each line, and without a final line end.</summary>
    public static string Indented(SchemaDefinition schema)
    {
        ArgumentNullException.ThrowIfNull(schema);
        if (schema.Format == SchemaFormat.Protobuf)
        {
            return schema.Text.TrimEnd();
        }

        using var document = JsonDocument.Parse(schema.Text, new JsonDocumentOptions { MaxDepth = DepthMax });
        var text = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(text, Indentation))
        {
            document.WriteTo(writer);
        }

        return Encoding.UTF8.GetString(text.WrittenSpan);
    }
}
