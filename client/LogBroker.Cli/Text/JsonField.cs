using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;

namespace LogBroker.Cli;

/// <summary>
/// A field of a JSON object, by a path such as <c>customer.id</c> or <c>items.0.sku</c>. A name that has dots itself is found too.
/// Not thread-safe.
/// </summary>
internal sealed class JsonField(string path)
{
    private readonly byte[] _path = Encoding.UTF8.GetBytes(path);
    private readonly ArrayBufferWriter<byte> _text = new();

    /// <summary>As it was typed.</summary>
    public string Path => path;

    /// <summary>What was found last: a string without its quotes and escapes, anything else as it stands in the JSON.</summary>
    public ReadOnlyMemory<byte> Text => _text.WrittenMemory;

    /// <summary>The names of an object's own fields.</summary>
    /// <exception cref="JsonException">It is no JSON object.</exception>
    public static List<string> NamesOf(ReadOnlySpan<byte> document)
    {
        var names = new List<string>();
        Utf8JsonReader json = Open(document);
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            names.Add(Encoding.UTF8.GetString(Unescaped(ref json, new ArrayBufferWriter<byte>())));
            json.Skip();
        }

        return names;
    }

    /// <summary>Looks for it, and says what it is; <see cref="JsonTokenType.None"/> when it is not there.</summary>
    /// <exception cref="JsonException">It is no JSON object.</exception>
    public JsonTokenType Find(ReadOnlySpan<byte> document)
    {
        _text.ResetWrittenCount();
        Utf8JsonReader json = Open(document);
        if (!Enter(ref json, _path))
        {
            return JsonTokenType.None;
        }

        JsonTokenType kind = json.TokenType;
        if (kind == JsonTokenType.String)
        {
            Unescaped(ref json, _text);
        }
        else if (kind != JsonTokenType.Null)
        {
            int start = (int)json.TokenStartIndex;
            json.Skip();
            _text.Write(document[start..(int)json.BytesConsumed]);
        }

        return kind;
    }

    private static Utf8JsonReader Open(ReadOnlySpan<byte> document)
    {
        var json = new Utf8JsonReader(document);
        return json.Read() && json.TokenType == JsonTokenType.StartObject ? json : throw new JsonException("expected {");
    }

    private static ReadOnlySpan<byte> Unescaped(ref Utf8JsonReader json, ArrayBufferWriter<byte> text)
    {
        try
        {
            text.Advance(json.CopyString(text.GetSpan(json.ValueSpan.Length)));
            return text.WrittenSpan;
        }
        catch (InvalidOperationException e)
        {
            throw new JsonException("a string is no UTF-8", e);
        }
    }

    /// <summary>Moves from the beginning of an object or array to the value of a path in it, or else to its end.</summary>
    private static bool Enter(ref Utf8JsonReader json, ReadOnlySpan<byte> path)
    {
        for (int index = 0; json.Read() && json.TokenType is not (JsonTokenType.EndObject or JsonTokenType.EndArray); index++)
        {
            int length = NameLength(ref json, path, index);
            if (json.TokenType == JsonTokenType.PropertyName)
            {
                json.Read();
            }

            bool goesOn = length >= 0 && json.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray;
            if (length == path.Length || (goesOn && Enter(ref json, path[(length + 1)..])))
            {
                return true;
            }

            json.Skip();
        }

        return false;
    }

    /// <summary>How much of the path names this field or element; -1 for nothing.</summary>
    private static int NameLength(ref Utf8JsonReader json, ReadOnlySpan<byte> path, int index)
    {
        foreach (Range part in path.Split((byte)'.'))
        {
            ReadOnlySpan<byte> name = path[..part.End];
            if (json.TokenType == JsonTokenType.PropertyName
                ? json.ValueTextEquals(name)
                : int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number == index)
            {
                return name.Length;
            }
        }

        return -1;
    }
}
