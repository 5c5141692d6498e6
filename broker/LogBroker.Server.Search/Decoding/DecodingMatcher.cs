using System.Text;
using System.Text.Json;
using LogBroker.Protocol;
using LogBroker.Rpc;

namespace LogBroker.Server.Search;

/// <summary>
/// Gives a matcher the JSON of keys and values that have a schema. What cannot be decoded stays as it is stored, and its fields are unknown
/// (I15). Allocates nothing per record. Not thread-safe.
/// </summary>
public sealed class DecodingMatcher : IRecordMatcher, IDisposable
{
    private const string UnknownSchema = "the registry has no such schema";

    private readonly IRecordMatcher _matcher;
    private readonly SchemaDecoders _schemas;
    private readonly Func<RecordParts, bool> _needsDecoding;
    private readonly Part _key;
    private readonly Part _value;

    /// <param name="matcher">Tests the decoded records.</param>
    /// <param name="schemas">Finds their decoders.</param>
    /// <param name="withFields">The parts whose JSON fields the matcher tests.</param>
    public DecodingMatcher(IRecordMatcher matcher, SchemaDecoders schemas, SchemaParts withFields)
    {
        _matcher = matcher;
        _schemas = schemas;
        _needsDecoding = NeedsDecoding;
        _key = new Part("key", withFields & SchemaParts.Key);
        _value = new Part("value", withFields & SchemaParts.Value);
    }

    /// <summary>Gets the schema ids that records name, with their fingerprints; an empty one for an unknown id.</summary>
    internal Action<SchemaId, Guid>? OnLookup { get; init; }

    public long DecodedBytes { get; private set; }

    /// <summary>True once a key or value was decoded.</summary>
    internal bool HasDecoded { get; private set; }

    /// <summary>The parts whose fields were unknown in any record so far.</summary>
    internal SchemaParts EverUndecoded { get; private set; }

    public bool IsUndecided { get; private set; }

    public string? DecodingProblem => IsUndecided ? string.Join("; ", ((string?[])[_key.Problem, _value.Problem]).OfType<string>()) : null;

    /// <summary>The parts of a record whose JSON fields these conditions test.</summary>
    internal static SchemaParts PartsOf(IEnumerable<SearchCondition> conditions) =>
        conditions.Aggregate(SchemaParts.None, static (parts, condition) => parts | condition.DecodedPart);

    /// <summary>Never rules out a record with a schema: its numbers, enums and field names are not in its bytes as text.</summary>
    public bool MayMatch(ReadOnlySpan<byte> records) => _matcher.MayMatch(records) || AnyNeedsDecoding(records);

    /// <summary>True if a key or value has a schema of the registry, or names any schema and the matcher tests its fields.</summary>
    internal bool AnyNeedsDecoding(ReadOnlySpan<byte> records) => RecordParts.Any(records, _needsDecoding);

    public bool Matches(in RecordParts record)
    {
        RecordParts decoded = record.With(
            Decode(record.Key, record.LastHeader("__key_schema_id"u8), _key),
            Decode(record.Value, record.LastHeader("__value_schema_id"u8), _value));
        SchemaParts undecoded = _key.Undecoded | _value.Undecoded;
        EverUndecoded |= undecoded;
        bool? matches = undecoded == SchemaParts.None ? _matcher.Matches(decoded) : _matcher.MatchesWithout(decoded, undecoded);
        IsUndecided = matches is null;
        return matches ?? true;
    }

    public void Dispose()
    {
        _key.Json.Dispose();
        _value.Json.Dispose();
    }

    /// <summary>True for a JSON object or array that <see cref="JsonWalk"/> reads in place, and so needs no schema.</summary>
    private static bool HasPlainFields(in SchemaFrame frame)
    {
        ReadOnlySpan<byte> json = frame.Payload[Ascii.Trim(frame.Payload)];
        bool isAfterGuid = !frame.IsInHeader && frame.Id.Guid is not null;
        if (isAfterGuid || json is not ([(byte)'{', .., (byte)'}'] or [(byte)'[', .., (byte)']']))
        {
            return false;
        }

        try
        {
            var reader = new Utf8JsonReader(json);
            return reader.Read() && reader.TrySkip() && reader.BytesConsumed == json.Length;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private bool NeedsDecoding(RecordParts record) =>
        NeedsDecoding(record.Value, record.LastHeader("__value_schema_id"u8), _value)
        || NeedsDecoding(record.Key, record.LastHeader("__key_schema_id"u8), _key);

    private bool NeedsDecoding(OptionalBytes bytes, ReadOnlySpan<byte> header, Part part) =>
        TryFindSchema(bytes, header, part, out _) && (part.Decoder is not null || part.AreFieldsTested);

    private OptionalBytes Decode(OptionalBytes bytes, ReadOnlySpan<byte> header, Part part)
    {
        part.Json.Truncate(0);
        part.Failure = null;
        if (!TryFindSchema(bytes, header, part, out SchemaFrame frame))
        {
            return bytes;
        }

        if (part.Decoder is null)
        {
            if (part.AreFieldsTested && !HasPlainFields(frame))
            {
                part.Failure = UnknownSchema;
            }

            return bytes;
        }

        part.Failure = part.Decoder.Decode(frame, part.Json, out int discardedBytes);
        if (part.Failure is not null)
        {
            DecodedBytes += discardedBytes;
            return bytes;
        }

        HasDecoded = true;
        DecodedBytes += part.Json.Length;
        return part.Json.Written.Span;
    }

    /// <summary>False if the bytes name no schema. Otherwise it sets the part's decoder.</summary>
    private bool TryFindSchema(OptionalBytes bytes, ReadOnlySpan<byte> header, Part part, out SchemaFrame frame)
    {
        if (!SchemaFrame.TryRead(bytes.Span, header, out frame) || bytes.IsNull)
        {
            return false;
        }

        if (frame.Id != part.LastId)
        {
            part.LastId = frame.Id;
            part.Decoder = _schemas.Find(frame.Id);
            OnLookup?.Invoke(frame.Id, part.Decoder?.Fingerprint ?? Guid.Empty);
        }

        return true;
    }

    /// <summary>The state for keys, or for values. Neighbouring records nearly always have the same schema.</summary>
    /// <param name="name">The part's name in messages.</param>
    /// <param name="tested">The part if the matcher tests its fields; otherwise none.</param>
    private sealed class Part(string name, SchemaParts tested)
    {
        public PooledBuffer Json { get; } = new();

        public SchemaId LastId { get; set; }

        /// <summary>Null if the registry has no schema with <see cref="LastId"/>.</summary>
        public SchemaDecoder? Decoder { get; set; }

        /// <summary>Why this part of the last record was not decoded.</summary>
        public string? Failure { get; set; }

        public bool AreFieldsTested => tested != SchemaParts.None;

        public SchemaParts Undecoded => Failure is null ? SchemaParts.None : tested;

        public string? Problem =>
            Undecoded == SchemaParts.None ? null : $"the {name} names schema {LastId} and cannot be decoded: {Failure}";
    }
}
