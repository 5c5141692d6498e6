using System.Text.Json;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>
/// Reads one record per line, in the form of <see cref="RecordJson"/>. Every field is optional, and unknown fields are rejected. A value
/// that is a JSON object, array, number or boolean is taken as its text. <c>topic</c> and <c>offset</c> are ignored, and so is
/// <c>partition</c> without <c>--keep-partitions</c>; <c>timestampMs</c> becomes the record's time. Also reads the output of <c>consume -o
/// json</c>, which has one such line per record.
/// </summary>
internal sealed class JsonlRecordSource(ChunkReader chunks, RecordTemplate template, bool keepsPartitions) : IRecordSource
{
    /// <summary>The longest line allowed. One byte of a record may take six bytes as a JSON escape.</summary>
    public const int LineBytesMax = 6 * Limits.BatchBytesMax;

    private static readonly string[] Names =
        ["topic", "partition", "offset", "timestampMs", "key", "keyBase64", "value", "valueBase64", "headers"];

    private bool _isInDocument;
    private bool _hasWarnedOfSeconds;

    /// <summary>Receives warnings.</summary>
    public Action<string>? OnWarning { get; init; }

    /// <summary>True with <c>--key-schema</c>, which a key that <c>consume --decode</c> wrote needs.</summary>
    public bool EncodesKeys { get; init; }

    /// <summary>True with <c>--schema</c>, which a value that <c>consume --decode</c> wrote needs.</summary>
    public bool EncodesValues { get; init; }

    public long BytesRead => chunks.BytesRead;

    public TypeNames KeyTypes { get; private set; }

    public TypeNames ValueTypes { get; private set; }

    public async ValueTask<ProducerRecord?> ReadAsync(CancellationToken ct)
    {
        while (await chunks.ReadAsync(ct).ConfigureAwait(false) is { } read)
        {
            // Drop a byte-order mark. One may precede the first line, or any line where files were concatenated.
            ReadOnlyMemory<byte> line = read.Span.StartsWith(SavedText.Utf8Mark) ? read[SavedText.Utf8Mark.Length..] : read;
            line = line.TrimEnd(" \t\r\u001a"u8);
            if (line.Span.SequenceEqual(_isInDocument ? "]}"u8 : "{\"records\":["u8))
            {
                _isInDocument = !_isInDocument;
            }
            else if (!line.IsEmpty)
            {
                return Parse(_isInDocument ? line.TrimEnd((byte)',') : line);
            }
        }

        return _isInDocument ? throw CliException.Usage($"the document of consume -o json is truncated after line {chunks.Count}") : null;
    }

    private ProducerRecord Parse(ReadOnlyMemory<byte> line)
    {
        try
        {
            return Record(line.Span);
        }
        catch (Exception e) when (e is JsonException or FormatException or InvalidOperationException)
        {
            string hint = line.Span.StartsWith("{\"records\":["u8) ? "for the document of consume -o json: jq -c '.records[]'"
                : line.Span[0] == '[' ? "for a JSON array: jq -c '.[]'"
                : line.Span.StartsWith(GzipInput.Magic) ? GzipInput.PipeHint
                : "expected one object per line, in the form of consume -o jsonl";
            throw CliException.BadRecord($"line {chunks.Count} is not a record: {Cause(line.Span, e)}", hint);
        }
    }

    /// <summary>Explains a parse error. Invisible causes come first, because the parser's own message is cryptic.</summary>
    private static string Cause(ReadOnlySpan<byte> line, Exception e)
    {
        if (SavedText.Utf16ByMark(line) is not null)
        {
            return "it begins in UTF-16: files in two encodings were joined";
        }

        if (!RecordJson.IsText(line))
        {
            return "it is not UTF-8: the input is compressed, or in another encoding";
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

    private ProducerRecord Record(ReadOnlySpan<byte> line)
    {
        var json = new Utf8JsonReader(line, JsonFields.ReaderOptions);
        json.Read();
        Expect(json.TokenType == JsonTokenType.StartObject, "expected {");
        // A bare `null` would be typed as byte[], and a null array converts to an empty key instead of a null one.
        ReadOnlyMemory<byte>? key = template.Key is { } fixedKey ? fixedKey : default(ReadOnlyMemory<byte>?);
        ReadOnlyMemory<byte>? value = null;
        int? partition = template.Partition;
        long? timestampMs = null;
        bool isKeyDecoded = false;
        bool isValueDecoded = false;
        KeyTypes = ValueTypes = default;
        List<RecordHeader>? headers = template.Headers is { } fixedHeaders ? [.. fixedHeaders] : null;
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            string name = json.GetString()!;
            json.Read();
            switch (name)
            {
                case "topic" or "offset" or "keyError" or "valueError":
                    json.Skip();
                    break;
                case "partition":
                    partition ??= keepsPartitions ? json.GetInt32() : null;
                    break;
                case "timestampMs":
                    timestampMs = TimestampMs(ref json);
                    break;
                case "keySchemaId":
                    Expect(isKeyDecoded = EncodesKeys, "its key was decoded; add --key-schema SUBJECT, or consume without --decode");
                    break;
                case "valueSchemaId":
                    Expect(isValueDecoded = EncodesValues, "its value was decoded; add --schema SUBJECT, or consume without --decode");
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
                    key = isKeyDecoded ? RawJson(ref json, line) : Bytes(ref json, line, name == "keyBase64");
                    break;
                case "value" or "valueBase64":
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

        Expect(!json.Read(), "expected one object per line");
        if (headers is { Count: > Limits.HeadersPerRecordMax })
        {
            throw new FormatException($"it has {headers.Count} headers, and at most {Limits.HeadersPerRecordMax} can be written");
        }

        return new ProducerRecord(key, template.IsTombstone ? null : value)
        {
            Partition = partition,
            TimestampMs = timestampMs,
            Headers = headers,
        };
    }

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

    private static List<RecordHeader> Headers(ref Utf8JsonReader json, ReadOnlySpan<byte> line)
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
                string name = json.GetString()!;
                json.Read();
                switch (name)
                {
                    case "key":
                        key = json.GetString();
                        break;
                    case "value" or "valueBase64":
                        value = Bytes(ref json, line, name == "valueBase64");
                        break;
                    default:
                        throw new FormatException($"unknown field '{name}' in headers");
                }
            }

            headers.Add(new RecordHeader(key ?? throw new FormatException("a header has no key"), value));
        }

        return headers;
    }

    private static ReadOnlyMemory<byte>? Bytes(ref Utf8JsonReader json, ReadOnlySpan<byte> line, bool isBase64)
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

    private static byte[] RawJson(ref Utf8JsonReader json, ReadOnlySpan<byte> line)
    {
        int start = (int)json.TokenStartIndex;
        json.Skip();
        return line[start..(int)json.BytesConsumed].ToArray();
    }

    private long TimestampMs(ref Utf8JsonReader json)
    {
        if (json.TokenType != JsonTokenType.Number || !json.TryGetInt64(out long timestampMs))
        {
            throw new FormatException("timestampMs must be a whole number of 64 bits: milliseconds since 1970");
        }

        if (timestampMs is >= 1_000_000_000 and < 4_000_000_000 && !_hasWarnedOfSeconds)
        {
            _hasWarnedOfSeconds = true;
            OnWarning?.Invoke(
                $"warning: timestampMs {timestampMs} in line {chunks.Count} is {TimestampText.Of(timestampMs)}: is it seconds?");
        }

        return timestampMs;
    }

    private static void Expect(bool condition, string message)
    {
        if (!condition)
        {
            throw new FormatException(message);
        }
    }
}
