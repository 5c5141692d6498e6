using System.Text.Json;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Inspection;

/// <summary>
/// Parses a record in the form of <see cref="RecordJson"/>. Fields may be null, and all but the value may be missing; unknown ones are
/// rejected. A value that is a JSON object, array, number or boolean is taken as its text. <c>topic</c> and <c>offset</c> are ignored;
/// <c>timestampMs</c> becomes the record's time. Not thread-safe.
/// </summary>
internal sealed class RecordJsonParser
{
    private const int NameBytesMax = 255;

    /// <summary>The default depth of 64 would refuse values that the broker stores and searches.</summary>
    public static readonly JsonReaderOptions ReaderOptions = new() { MaxDepth = int.MaxValue };

    private static readonly string[] Names =
        ["topic", "partition", "offset", "timestampMs", "key", "keyBase64", "value", "valueBase64", "headers"];

    /// <summary>The key of a record that has none, and the partition and first headers of every record.</summary>
    public ProducerRecord Defaults { get; init; }

    /// <summary>False ignores the field <c>partition</c>.</summary>
    public bool KeepsPartitions { get; init; }

    /// <summary>True if the caller makes every record a tombstone. Otherwise a forgotten value must not delete its key.</summary>
    public bool AllowsMissingValue { get; init; }

    /// <summary>The error for a key that a reader has decoded; null if the caller encodes keys again.</summary>
    public string? DecodedKeyRefusal { get; init; }

    /// <summary>The same for a value.</summary>
    public string? DecodedValueRefusal { get; init; }

    /// <summary>The types that the last record names for its key.</summary>
    public TypeNames KeyTypes { get; private set; }

    /// <summary>The same for its value.</summary>
    public TypeNames ValueTypes { get; private set; }

    /// <summary>Explains a parse error. Invisible causes come first, because the parser's own message is cryptic.</summary>
    public static string Cause(ReadOnlySpan<byte> line, Exception e)
    {
        if (SavedText.HasUtf16Mark(line))
        {
            return "it begins in UTF-16: files in two encodings were joined";
        }

        if (!RecordJson.IsText(line))
        {
            return "it is not UTF-8: the input is compressed, or in another encoding";
        }

        if (line.Contains((byte)0))
        {
            return "it has NUL bytes: the input is UTF-16 without a byte-order mark, or not text";
        }

        if (line.StartsWith("```"u8) || line.StartsWith("//"u8) || line[0] == '#')
        {
            return line[0] == '`' ? "it is a Markdown code fence" : "it is a comment, which JSON does not have";
        }

        if (line[..^1].Contains((byte)'\r'))
        {
            return "there is a \\r in it: lines end in \\n or \\r\\n, not in \\r alone";
        }

        return e is JsonException { BytePositionInLine: { } at } && SavedText.Disguise(line, 0, at) is { } hidden
            ? $"at byte {at + 1} there is {hidden}"
            : e.Message.Split(" LineNumber")[0].Split(" Change the reader")[0].Replace(" which is not supported in this mode", "");
    }

    /// <summary>
    /// The record may refer to the line's memory. Throws a JsonException, FormatException or InvalidOperationException, which
    /// <see cref="Cause"/> explains.
    /// </summary>
    public ProducerRecord Parse(ReadOnlyMemory<byte> line)
    {
        var json = new Utf8JsonReader(line.Span, ReaderOptions);
        ProducerRecord record = Parse(ref json, line);
        Expect(!json.Read(), "expected one object per line");
        return record;
    }

    /// <summary>Parses the first of several records likewise, and leaves the text after it.</summary>
    public ProducerRecord ParseFirst(ref ReadOnlyMemory<byte> text)
    {
        var json = new Utf8JsonReader(text.Span, ReaderOptions);
        ProducerRecord record = Parse(ref json, text);
        text = text[(int)json.BytesConsumed..];
        return record;
    }

    private ProducerRecord Parse(ref Utf8JsonReader json, ReadOnlyMemory<byte> line)
    {
        json.Read();
        Expect(json.TokenType == JsonTokenType.StartObject, "expected {");
        ReadOnlyMemory<byte>? key = null;
        bool hasKey = false;
        ReadOnlyMemory<byte>? value = null;
        bool hasValue = false;
        int? partition = Defaults.Partition;
        long? timestampMs = null;
        bool isKeyDecoded = false;
        bool isValueDecoded = false;
        KeyTypes = ValueTypes = default;
        List<RecordHeader>? headers = Defaults.Headers is { } fixedHeaders ? [.. fixedHeaders] : null;
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            string name = NameOf(ref json);
            json.Read();
            switch (name)
            {
                case "partition" or "timestampMs" or "keySchemaId" or "valueSchemaId" or "keyBranches" or "valueBranches" or "keyBase64"
                    or "valueBase64" when json.TokenType == JsonTokenType.Null:
                case "key" or "keyBase64" when IsUnsetBeside(key, json):
                case "value" or "valueBase64" when IsUnsetBeside(value, json):
                case "topic" or "offset" or "keyError" or "valueError":
                    json.Skip();
                    break;
                case "partition":
                    partition ??= KeepsPartitions ? json.GetInt32() : null;
                    break;
                case "timestampMs":
                    timestampMs = TimestampMs(ref json);
                    break;
                case "keySchemaId":
                    Expect(DecodedKeyRefusal is null, DecodedKeyRefusal);
                    isKeyDecoded = true;
                    break;
                case "valueSchemaId":
                    Expect(DecodedValueRefusal is null, DecodedValueRefusal);
                    isValueDecoded = true;
                    break;
                case "keyMessage":
                    KeyTypes = KeyTypes with { Message = json.GetString() };
                    break;
                case "valueMessage":
                    ValueTypes = ValueTypes with { Message = json.GetString() };
                    break;
                case "keyBranches":
                    KeyTypes = KeyTypes with { Branches = Branches(ref json, name) };
                    break;
                case "valueBranches":
                    ValueTypes = ValueTypes with { Branches = Branches(ref json, name) };
                    break;
                case "key" or "keyBase64":
                    hasKey = true;
                    KeyTypes = KeyTypes with { IsString = name == "key" && !isKeyDecoded && json.TokenType == JsonTokenType.String };
                    key = isKeyDecoded ? RawJson(ref json, line) : Bytes(ref json, line, name == "keyBase64");
                    break;
                case "value" or "valueBase64":
                    hasValue = true;
                    bool isString = name == "value" && !isValueDecoded && json.TokenType == JsonTokenType.String;
                    ValueTypes = ValueTypes with { IsString = isString };
                    value = isValueDecoded ? RawJson(ref json, line) : Bytes(ref json, line, name == "valueBase64");
                    break;
                case "headers":
                    (headers ??= []).AddRange(Headers(ref json, line));
                    break;
                default:
                    string? near = Suggestions.Nearest(name, Names);
                    throw new FormatException($"unknown field '{name}'" + (near is null ? "" : $"; did you mean '{near}'?"));
            }
        }

        Expect(hasValue || AllowsMissingValue, "it has neither value nor valueBase64; to delete its key, write \"value\": null");
        if (headers is { Count: > Limits.HeadersPerRecordMax })
        {
            throw new FormatException($"it has {headers.Count} headers, and at most {Limits.HeadersPerRecordMax} can be written");
        }

        return new ProducerRecord(hasKey ? key : Defaults.Key, value)
        {
            Partition = partition,
            TimestampMs = timestampMs,
            Headers = headers,
        };
    }

    /// <summary>Generated clients write both the text and the Base64 field, and the unset one as null or "".</summary>
    private static bool IsUnsetBeside(ReadOnlyMemory<byte>? given, in Utf8JsonReader json) =>
        given is not null && json is { TokenType: JsonTokenType.Null } or { TokenType: JsonTokenType.String, ValueSpan.IsEmpty: true };

    private static string NameOf(ref Utf8JsonReader json) => json.ValueSpan.Length <= NameBytesMax
        ? json.GetString()!
        : throw new FormatException($"unknown field with a name of {json.ValueSpan.Length} bytes; expected {string.Join(", ", Names)}");

    private static Dictionary<string, string> Branches(ref Utf8JsonReader json, string field)
    {
        string expected = $"{field}: expected paths with the names of their branches, as in {{\"/event\":\"Withdrawal\"}}";
        Expect(json.TokenType == JsonTokenType.StartObject, expected);
        Dictionary<string, string> branches = [];
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            string path = json.GetString()!;
            Expect(path is "" or ['/', ..] && json.Read() && json.TokenType == JsonTokenType.String, expected);
            branches[path] = json.GetString()!;
        }

        return branches;
    }

    private static List<RecordHeader> Headers(ref Utf8JsonReader json, ReadOnlyMemory<byte> line)
    {
        var headers = new List<RecordHeader>();
        if (json.TokenType == JsonTokenType.Null)
        {
            return headers;
        }

        Expect(json.TokenType == JsonTokenType.StartArray, "headers: expected [");
        while (json.Read() && json.TokenType == JsonTokenType.StartObject)
        {
            string? key = null;
            ReadOnlyMemory<byte>? value = null;
            while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
            {
                string name = NameOf(ref json);
                json.Read();
                switch (name)
                {
                    case "key":
                        key = json.GetString();
                        break;
                    case "value" or "valueBase64":
                        value = IsUnsetBeside(value, json) ? value : Bytes(ref json, line, name == "valueBase64");
                        break;
                    default:
                        throw new FormatException($"unknown field '{name}' in headers");
                }
            }

            headers.Add(new RecordHeader(key ?? throw new FormatException("a header has no key"), value));
        }

        return headers;
    }

    private static ReadOnlyMemory<byte>? Bytes(ref Utf8JsonReader json, ReadOnlyMemory<byte> line, bool isBase64)
    {
        switch (json.TokenType)
        {
            case JsonTokenType.Null:
                return null;
            case JsonTokenType.String when isBase64:
                return json.GetBytesFromBase64();
            case JsonTokenType.String:
                byte[] text = new byte[json.ValueSpan.Length];
                return text.AsMemory(0, json.CopyString(text));
            default:
                return RawJson(ref json, line);
        }
    }

    private static ReadOnlyMemory<byte> RawJson(ref Utf8JsonReader json, ReadOnlyMemory<byte> line)
    {
        int start = (int)json.TokenStartIndex;
        json.Skip();
        return line[start..(int)json.BytesConsumed];
    }

    private static long TimestampMs(ref Utf8JsonReader json)
    {
        if (json.TokenType != JsonTokenType.Number || !json.TryGetInt64(out long timestampMs))
        {
            throw new FormatException("timestampMs must be a whole number of 64 bits: milliseconds since 1970");
        }

        return timestampMs;
    }

    private static void Expect(bool condition, string? message)
    {
        if (!condition)
        {
            throw new FormatException(message);
        }
    }
}
