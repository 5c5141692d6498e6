using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using LogBroker.Protocol;

namespace LogBroker.Schemas;

/// <summary>A JSON Schema. Its payloads are JSON already: decoding checks the syntax, and encoding checks the schema.</summary>
internal sealed class JsonSchema : ParsedSchema
{
    private static readonly SearchValues<byte> SpaceOrQuote = SearchValues.Create(" \t\r\n\""u8);

    private readonly JsonSchemaFile _file;
    private readonly string? _title;

    /// <summary>Rules include those of all references, and are far larger than the text. So they are kept only to check values.</summary>
    private JsonRules? _rules;

    /// <summary>Whether this schema can read an earlier one. Each pair is compared once, when a value first needs it.</summary>
    private ConditionalWeakTable<JsonSchema, Lazy<bool>>? _reads;

    private PayloadType? _payloadType;

    public JsonSchema(string text, SchemaReference[] references)
        : base(references)
    {
        _file = new JsonSchemaFile(JsonInput.ParseSchema(text), [.. references.Select(r => (r.Name, ((JsonSchema)r.Schema)._file))]);
        _ = JsonRulesParser.Parse(_file);
        Text = JsonInput.StoredText(_file.Root);
        if (_file.Root.ValueKind == JsonValueKind.Object
            && _file.Root.TryGetProperty("title", out JsonElement title)
            && title.ValueKind == JsonValueKind.String)
        {
            _title = title.GetString();
        }
    }

    public override SchemaFormat Type => SchemaFormat.Json;

    public override string Text { get; }

    public override string? RecordNameOf(in SchemaFrame frame) => _title;

    public override PayloadType TypeOf(in SchemaFrame frame) => _payloadType ?? DescribePayload();

    public override string? FindFault()
    {
        try
        {
            _ = JsonRulesParser.ParseForValues(_file);
            foreach (JsonPattern pattern in JsonRulesParser.PatternsOf(_file))
            {
                pattern.Compile();
            }

            return null;
        }
        catch (SchemaMismatchException e)
        {
            return e.Message;
        }
    }

    public override string? CheckWithoutId(ReadOnlySpan<byte> payload, IEnumerable<ParsedSchema> earlier)
    {
        try
        {
            using JsonDocument document = JsonInput.Parse(WithoutByteOrderMark(payload));
            return FindMismatchWithoutId(document.RootElement, earlier);
        }
        catch (SchemaMismatchException e)
        {
            return new Mismatch(e.Message).ToLine();
        }
    }

    private protected override byte[] CanonicalForm(bool normalize) =>
        normalize ? JsonInput.Write(writer => JsonInput.WriteSorted(_file.Root, writer)) : Encoding.UTF8.GetBytes(Text);

    private protected override void FindConflicts(ParsedSchema writer, Conflicts conflicts)
    {
        var deadline = new Deadline(TimeProvider.System);
        new JsonCompatibility(conflicts, deadline)
            .Check(JsonRulesParser.Parse(_file, deadline), JsonRulesParser.Parse(((JsonSchema)writer)._file, deadline));
    }

    private protected override string? Decode(ReadOnlySpan<byte> payload, ReadOnlySpan<byte> indexes, bool isInHeader, ref JsonOutput json)
    {
        payload = WithoutByteOrderMark(payload);
        if (!IsJson(payload))
        {
            return "the payload is not JSON in UTF-8, or nests deeper than the limit of 64";
        }

        if (payload.ContainsAny("\t\r\n"u8))
        {
            WriteWithoutSpaces(payload, ref json);
        }
        else
        {
            json.Write(payload);
        }

        return null;
    }

    private protected override void Encode(
        JsonElement value, string? messageName, IReadOnlyDictionary<string, string>? branches, ArrayBufferWriter<byte> payload)
    {
        if (Validate(value) is { } mismatch)
        {
            throw mismatch.ToException();
        }

        payload.Write(JsonMarshal.GetRawUtf8Value(value));
    }

    private protected override Mismatch? FindMismatch(ReadOnlySpan<byte> payload, ReadOnlySpan<byte> indexes, bool isInHeader)
    {
        try
        {
            using JsonDocument document = JsonInput.Parse(WithoutByteOrderMark(payload));
            return Validate(document.RootElement);
        }
        catch (SchemaMismatchException e)
        {
            return new Mismatch(e.Message);
        }
    }

    private static ReadOnlySpan<byte> WithoutByteOrderMark(ReadOnlySpan<byte> payload) =>
        payload.StartsWith(Encoding.UTF8.Preamble) ? payload[3..] : payload;

    private static JsonValidator ValidatorOf(JsonElement value) => new(1_000_000 + (50L * JsonMarshal.GetRawUtf8Value(value).Length));

    private PayloadType DescribePayload() => LazyInitializer.EnsureInitialized(
        ref _payloadType, () => new PayloadType(_title, new JsonDecodedTypes().Describe(JsonRulesParser.Parse(_file))));

    /// <exception cref="SchemaMismatchException">The check exceeds a limit.</exception>
    private Mismatch? Validate(JsonElement value) => Validate(value, ValidatorOf(value));

    private Mismatch? Validate(JsonElement value, JsonValidator validator)
    {
        _rules ??= JsonRulesParser.ParseForValues(_file);
        return validator.CheckAnew(_rules, value);
    }

    /// <summary>A schema that cannot be applied, such as one with an invalid pattern, does not end the search among the others.</summary>
    private Mismatch? TryValidate(JsonElement value, JsonValidator validator)
    {
        try
        {
            return Validate(value, validator);
        }
        catch (SchemaMismatchException e)
        {
            return new Mismatch(e.Message);
        }
    }

    private string? FindMismatchWithoutId(JsonElement value, IEnumerable<ParsedSchema> earlier)
    {
        JsonValidator validator = ValidatorOf(value);
        if (TryValidate(value, validator) is not { } mismatch)
        {
            return null;
        }

        foreach (JsonSchema version in earlier.OfType<JsonSchema>())
        {
            if (validator.IsExhausted)
            {
                return $"{mismatch.ToLine()} (the check reached its limit before all earlier versions were tried)";
            }

            if (version.TryValidate(value, validator) is null && Reads(version))
            {
                return null;
            }
        }

        return mismatch.ToLine();
    }

    private bool Reads(JsonSchema writer) =>
        LazyInitializer.EnsureInitialized(ref _reads).GetValue(writer, key => new Lazy<bool>(() => CheckReads(key).Count == 0)).Value;

    /// <summary>The reader reports malformed text only by an exception, so this allocates for such a record.</summary>
    private static bool IsJson(ReadOnlySpan<byte> payload)
    {
        if (!Utf8.IsValid(payload))
        {
            return false;
        }

        var reader = new Utf8JsonReader(payload, new JsonReaderOptions { MaxDepth = SchemaLimits.RecordDepthMax });
        try
        {
            return reader.Read() && reader.TrySkip() && !reader.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private static void WriteWithoutSpaces(ReadOnlySpan<byte> valid, ref JsonOutput json)
    {
        while (valid.IndexOfAny(SpaceOrQuote) is >= 0 and var at)
        {
            int end = at + 1;
            if (valid[at] == '"')
            {
                while (valid[end] != '"')
                {
                    end += valid[end] == '\\' ? 2 : 1;
                }

                at = ++end;
            }

            json.Write(valid[..at]);
            valid = valid[end..];
        }

        json.Write(valid);
    }
}
