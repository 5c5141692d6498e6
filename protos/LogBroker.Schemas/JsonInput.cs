using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using LogBroker.Protocol;

namespace LogBroker.Schemas;

/// <summary>Reads the JSON of schemas and of values to encode. Every string of the result is valid Unicode.</summary>
internal static class JsonInput
{
    public static JsonWriterOptions Compact => new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <exception cref="SchemaMismatchException">The text is not JSON.</exception>
    public static JsonDocument Parse(ReadOnlySpan<byte> json)
    {
        var options = new JsonDocumentOptions { MaxDepth = SchemaLimits.RecordDepthMax };
        try
        {
            // The document checks neither UTF-8 nor that escaped surrogates come in pairs.
            bool hasPlainStrings = Utf8.IsValid(json) && json.IndexOf("\\u"u8) < 0;
            if (hasPlainStrings || Problem(json, options) is null)
            {
                return JsonDocument.Parse(json.ToArray(), options);
            }
        }
        catch (JsonException)
        {
            // The second reading finds the words for it.
        }

        throw new SchemaMismatchException("the value " + Problem(json, options));
    }

    /// <summary>Parses a schema. It skips comments, as the Java parsers do.</summary>
    /// <exception cref="InvalidSchemaException">The text is not JSON.</exception>
    public static JsonElement ParseSchema(string text)
    {
        byte[] json = Encoding.UTF8.GetBytes(text);
        var options = new JsonDocumentOptions { MaxDepth = SchemaLimits.NestingMax, CommentHandling = JsonCommentHandling.Skip };
        return Problem(json, options) is { } problem
            ? throw new InvalidSchemaException("the schema " + problem)
            : JsonElement.Parse(json, options);
    }

    /// <summary>Returns a schema's JSON without spaces and comments.</summary>
    /// <exception cref="InvalidSchemaException">Escaping made it larger than the limit, so that it could not be parsed again.</exception>
    public static string StoredText(JsonElement schema)
    {
        byte[] text = Write(schema.WriteTo);
        return text.Length <= SchemaLimits.TextBytesMax ? Encoding.UTF8.GetString(text) : throw new InvalidSchemaException(
            $"the schema has {text.Length} bytes with its characters escaped, but the limit is {SchemaLimits.TextBytesMax}");
    }

    public static byte[] Write(Action<Utf8JsonWriter> write)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(bytes, Compact))
        {
            write(writer);
        }

        return bytes.WrittenSpan.ToArray();
    }

    /// <summary>Returns an object's properties by name. The last of two with one name wins.</summary>
    public static Dictionary<string, JsonElement> Properties(JsonElement value)
    {
        Dictionary<string, JsonElement> properties = [];
        foreach (JsonProperty property in value.EnumerateObject())
        {
            properties[property.Name] = property.Value;
        }

        return properties;
    }

    /// <summary>Returns a string as UTF-8. It allocates only for one with escapes.</summary>
    public static ReadOnlySpan<byte> Utf8Of(JsonElement text)
    {
        ReadOnlySpan<byte> written = JsonMarshal.GetRawUtf8Value(text)[1..^1];
        return written.Contains((byte)'\\') ? Encoding.UTF8.GetBytes(text.GetString()!) : written;
    }

    /// <summary>Returns a property that is a string; null for anything else.</summary>
    public static string? TextOf(JsonElement value, string name) => value.ValueKind == JsonValueKind.Object
        && value.TryGetProperty(name, out JsonElement text) && text.ValueKind == JsonValueKind.String
            ? text.GetString()
            : null;

    /// <summary>Writes a value with the keys of all its objects in order.</summary>
    public static void WriteSorted(JsonElement value, Utf8JsonWriter writer)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                writer.WriteStartObject();
                WriteSorted(Properties(value), writer);
                writer.WriteEndObject();
                break;
            case JsonValueKind.Array:
                writer.WriteStartArray();
                foreach (JsonElement item in value.EnumerateArray())
                {
                    WriteSorted(item, writer);
                }

                writer.WriteEndArray();
                break;
            case JsonValueKind.Number when value.TryGetDecimal(out decimal number) && (double)number == value.GetDouble():
                // Libraries print the same default as 0, 0.0 or 0.00.
                writer.WriteNumberValue(number / 1.0000000000000000000000000000m);
                break;
            default:
                value.WriteTo(writer);
                break;
        }
    }

    /// <summary>Writes properties into an open object, in order of name.</summary>
    public static void WriteSorted(IEnumerable<KeyValuePair<string, JsonElement>> properties, Utf8JsonWriter writer)
    {
        foreach ((string name, JsonElement value) in properties.OrderBy(p => p.Key, StringComparer.Ordinal))
        {
            writer.WritePropertyName(name);
            WriteSorted(value, writer);
        }
    }

    private static string? Problem(ReadOnlySpan<byte> json, JsonDocumentOptions options)
    {
        if (!Utf8.IsValid(json))
        {
            return "is not UTF-8";
        }

        var reader = new Utf8JsonReader(json, new() { MaxDepth = options.MaxDepth + 1, CommentHandling = options.CommentHandling });
        try
        {
            while (reader.Read())
            {
                if (reader.CurrentDepth >= options.MaxDepth && reader.TokenType is JsonTokenType.StartArray or JsonTokenType.StartObject)
                {
                    return $"nests deeper than the limit of {options.MaxDepth}";
                }

                if (reader.ValueIsEscaped)
                {
                    reader.GetString();
                }
            }

            return null;
        }
        catch (JsonException e)
        {
            string problem = SavedText.Disguise(json, e.LineNumber ?? 0, e.BytePositionInLine ?? 0)
                ?? MessageText.Short(e.Message.Split(" LineNumber:")[0].Split(". ")[0].TrimEnd('.'));
            return $"is not JSON at line {e.LineNumber + 1}, byte {e.BytePositionInLine + 1}: {problem}";
        }
        catch (InvalidOperationException)
        {
            return $"has half of a surrogate pair in the string at byte {reader.TokenStartIndex + 1}";
        }
    }
}
