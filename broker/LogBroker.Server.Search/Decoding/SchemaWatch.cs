using LogBroker.Protocol;

namespace LogBroker.Server.Search;

/// <summary>
/// Matches as another matcher does, and finds out whether the first batch of a step has records with a schema (I14). Testing all would
/// cost a scan its pre-check. Not thread-safe.
/// </summary>
public sealed class SchemaWatch(IRecordMatcher matcher, SchemaDecoders schemas) : IRecordMatcher
{
    /// <summary>Null before the first batch.</summary>
    public bool? HasSchemas { get; private set; }

    public long DecodedBytes => matcher.DecodedBytes;

    public bool IsUndecided => matcher.IsUndecided;

    public string? DecodingProblem => matcher.DecodingProblem;

    public bool MayMatch(ReadOnlySpan<byte> records)
    {
        if (HasSchemas is null)
        {
            using var decoding = new DecodingMatcher(matcher, schemas, SchemaParts.None);
            HasSchemas = decoding.AnyNeedsDecoding(records);
        }

        return matcher.MayMatch(records);
    }

    public bool Matches(in RecordParts record) => matcher.Matches(record);
}
