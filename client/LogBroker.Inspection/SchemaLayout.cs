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

    /// <summary>A schema that would need more spaces stays on one line.</summary>
    private const int IndentationMax = 8 * 1024 * 1024;

    private static readonly JsonWriterOptions Indentation =
        new() { Indented = true, NewLine = "\n", MaxDepth = DepthMax, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Returns an equal schema with one property or field on each line, and without a final line end.</summary>
    public static string Indented(SchemaDefinition schema)
    {
        ArgumentNullException.ThrowIfNull(schema);
        if (schema.Format == SchemaFormat.Protobuf || IndentationOf(schema.Text) > IndentationMax)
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

    private static long IndentationOf(string json)
    {
        long spaces = 0;
        for (var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(json), new JsonReaderOptions { MaxDepth = DepthMax }); reader.Read();)
        {
            if (reader.TokenType != JsonTokenType.PropertyName)
            {
                spaces += 2 * reader.CurrentDepth;
            }
        }

        return spaces;
    }
}
