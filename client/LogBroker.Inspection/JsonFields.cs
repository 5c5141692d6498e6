using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Inspection;

/// <summary>
/// Extracts a set of fields from a JSON object, in a time that does not depend on how many there are. A path is first read as plain names
/// with dots, so that a column such as <c>Price [EUR]</c> needs no quotes, and then in the path syntax of <c>search --where</c>. Not
/// thread-safe.
/// </summary>
internal sealed class JsonFields
{
    private const string Prefix = "value";

    private readonly JsonPathTree _dotted = new();
    private readonly JsonPathTree _exact = new();

    /// <summary>The paths that begin with <c>value.</c>, minus that prefix. Used only for objects without a field named "value".</summary>
    private readonly JsonPathTree _prefixed = new();
    private readonly List<(JsonTokenType Kind, Range Text)> _found = [];
    private readonly ArrayBufferWriter<byte> _text = new();
    private readonly ArrayBufferWriter<char> _name = new();
    private bool _hasValueField;

    /// <summary>The names of an object's own fields.</summary>
    /// <exception cref="JsonException">It is not a JSON object.</exception>
    public static List<string> NamesOf(ReadOnlySpan<byte> document)
    {
        var names = new List<string>();
        var buffer = new ArrayBufferWriter<char>();
        Utf8JsonReader json = Open(document);
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            names.Add(NameOf(ref json, 0, buffer).ToString());
            json.Skip();
        }

        return names;
    }

    /// <summary>Adds a field by its path, and returns its number.</summary>
    /// <exception cref="LogBrokerException">The path names several elements of an array.</exception>
    public int AddPath(string path, string option)
    {
        int field = _found.Count;
        _found.Add(default);
        _dotted.AddDotted(path, field);
        if (Parse(path) is not { } steps)
        {
            return field;
        }

        if (steps.Contains(default))
        {
            // HTML form fields have names such as tags[].
            return !path.Contains("[*]", StringComparison.Ordinal) ? field : throw new LogBrokerException(
                ErrorCode.InvalidArgument, $"{option}: {ShownValue.Of(path)} names every element of an array; name one, such as [0]");
        }

        if (path.AsSpan().ContainsAny('"', '\'', '['))
        {
            _exact.Add(steps, field);
        }

        if (steps is [{ Name: Prefix }, _, ..] && path.StartsWith(Prefix, StringComparison.Ordinal))
        {
            _prefixed.Add(steps.Skip(1), field);
        }

        return field;
    }

    /// <summary>Adds a field of the object itself by its exact name, and returns its number.</summary>
    public int AddName(string name)
    {
        _exact.Add([new SearchStep(name, null)], _found.Count);
        _found.Add(default);
        return _found.Count - 1;
    }

    /// <summary>The kind of a field in the last object; <see cref="JsonTokenType.None"/> when it was not there.</summary>
    public JsonTokenType KindOf(int field) => _found[field].Kind;

    /// <summary>Returns a field's text: a string unquoted and unescaped, empty for null, and anything else as raw JSON.</summary>
    public ReadOnlyMemory<byte> TextOf(int field) => _text.WrittenMemory[_found[field].Text];

    /// <summary>Extracts all fields from a document.</summary>
    /// <exception cref="JsonException">It is not exactly one JSON object. Fields before the error may have been found.</exception>
    public void Read(ReadOnlySpan<byte> document)
    {
        _text.ResetWrittenCount();
        _hasValueField = false;
        for (int field = 0; field < _found.Count; field++)
        {
            _found[field] = default;
        }

        Read(document, _dotted);
        Read(document, _exact);
        if (!_hasValueField)
        {
            Read(document, _prefixed);
        }
    }

    private static IReadOnlyList<SearchStep>? Parse(string path)
    {
        try
        {
            return SearchCondition.ParsePath(path);
        }
        catch (SearchSyntaxException)
        {
            return null;
        }
    }

    private static Utf8JsonReader Open(ReadOnlySpan<byte> document)
    {
        var json = new Utf8JsonReader(document, RecordJsonParser.ReaderOptions);
        return json.Read() && json.TokenType == JsonTokenType.StartObject ? json : throw new JsonException("expected {");
    }

    /// <summary>The name of the member at the reader, or else the index of the element.</summary>
    private static ReadOnlySpan<char> NameOf(scoped ref Utf8JsonReader json, int index, ArrayBufferWriter<char> buffer)
    {
        if (json.TokenType != JsonTokenType.PropertyName)
        {
            Span<char> digits = buffer.GetSpan(10);
            return index.TryFormat(digits, out int count, provider: CultureInfo.InvariantCulture) ? digits[..count] : [];
        }

        try
        {
            Span<char> name = buffer.GetSpan(json.ValueSpan.Length);
            return name[..(json.ValueIsEscaped ? json.CopyString(name) : Encoding.UTF8.GetChars(json.ValueSpan, name))];
        }
        catch (InvalidOperationException e)
        {
            throw new JsonException("a name is not UTF-8", e);
        }
    }

    private void Read(ReadOnlySpan<byte> document, JsonPathTree paths)
    {
        if (paths.HasChildren)
        {
            Utf8JsonReader json = Open(document);
            VisitChildren(ref json, document, paths);
            json.Read(); // throws when anything follows the object
        }
    }

    /// <summary>Moves from the beginning of an object or array to its end.</summary>
    private void VisitChildren(ref Utf8JsonReader json, ReadOnlySpan<byte> document, JsonPathTree paths)
    {
        for (int index = 0; json.Read() && json.TokenType is not (JsonTokenType.EndObject or JsonTokenType.EndArray); index++)
        {
            ReadOnlySpan<char> name = NameOf(ref json, index, _name);
            _hasValueField |= json.CurrentDepth == 1 && name is Prefix;
            JsonPathTree? child = paths.Find(name);
            if (json.TokenType == JsonTokenType.PropertyName)
            {
                json.Read();
            }

            JsonTokenType kind = json.TokenType;
            int start = (int)json.TokenStartIndex;
            if (child is { HasChildren: true } && kind is JsonTokenType.StartObject or JsonTokenType.StartArray)
            {
                VisitChildren(ref json, document, child);
            }

            json.Skip();
            if (child is { Fields.Count: > 0 })
            {
                StoreValue(ref json, kind, document[start..(int)json.BytesConsumed], child.Fields);
            }
        }
    }

    private void StoreValue(ref Utf8JsonReader json, JsonTokenType kind, ReadOnlySpan<byte> raw, List<int> fields)
    {
        int start = _text.WrittenCount;
        try
        {
            if (kind == JsonTokenType.String)
            {
                _text.Advance(json.CopyString(_text.GetSpan(raw.Length)));
            }
            else if (kind != JsonTokenType.Null)
            {
                _text.Write(raw);
            }
        }
        catch (InvalidOperationException e)
        {
            throw new JsonException("a string is not UTF-8", e);
        }

        foreach (int field in fields)
        {
            if (KindOf(field) == JsonTokenType.None)
            {
                _found[field] = (kind, start.._text.WrittenCount);
            }
        }
    }
}
