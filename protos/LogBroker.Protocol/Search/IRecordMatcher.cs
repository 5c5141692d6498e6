namespace LogBroker.Protocol;

/// <summary>Chooses the records that a <c>BatchFilter</c> keeps.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IRecordMatcher
{
    /// <summary>The size of all that this matcher has decoded, which can be many times that of the records.</summary>
    long DecodedBytes => 0;

    /// <summary>
    /// True if the last <see cref="Matches"/> returned true only because the result depends on a field that cannot be decoded.
    /// </summary>
    bool IsUndecided => false;

    /// <summary>Names the key or value, its schema and the reason if <see cref="IsUndecided"/>; otherwise null.</summary>
    string? DecodingProblem => null;

    /// <summary>A fast prefilter on the bytes of one record or of many. False only when none of them can match.</summary>
    bool MayMatch(ReadOnlySpan<byte> records);

    /// <summary>True when the record matches, or when that cannot be decided.</summary>
    bool Matches(in RecordParts record);

    /// <summary>Tests a record whose key or value cannot be decoded. Null if the result depends on a field of those parts.</summary>
    bool? MatchesWithout(in RecordParts record, SchemaParts undecoded) => Matches(record);
}

/// <summary>The parts of a record that can have a schema.</summary>
[Flags]
[EditorBrowsable(EditorBrowsableState.Never)]
public enum SchemaParts
{
    /// <summary>Neither.</summary>
    None = 0,

    /// <summary>The key.</summary>
    Key = 1,

    /// <summary>The value.</summary>
    Value = 2,
}

/// <summary>Key, value and headers of a record, in place. Lives as long as the bytes of its batch.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly ref struct RecordParts
{
    internal RecordParts(ReadOnlySpan<byte> records, scoped in RecordLayout layout)
    {
        Key = HeaderCursor.PartOf(records, layout.Key);
        Value = HeaderCursor.PartOf(records, layout.Value);
        Headers = new HeaderCursor(records, layout.HeadersAt, layout.HeadersCount);
    }

    internal RecordParts(OptionalBytes key, OptionalBytes value, HeaderCursor headers)
    {
        Key = key;
        Value = value;
        Headers = headers;
    }

    /// <summary>The key.</summary>
    public OptionalBytes Key { get; }

    /// <summary>The value.</summary>
    public OptionalBytes Value { get; }

    /// <summary>A cursor before the first header.</summary>
    public HeaderCursor Headers { get; }

    /// <summary>The value of the last header with this name; empty if there is none.</summary>
    public ReadOnlySpan<byte> LastHeader(scoped ReadOnlySpan<byte> name)
    {
        ReadOnlySpan<byte> value = [];
        for (HeaderCursor headers = Headers; headers.MoveNext();)
        {
            if (headers.Name.SequenceEqual(name))
            {
                value = headers.Value.Span;
            }
        }

        return value;
    }

    /// <summary>The record with another key and value.</summary>
    public RecordParts With(OptionalBytes key, OptionalBytes value) => new(key, value, Headers);

    /// <summary>True if a test holds for any record in the bytes that a matcher's prefilter gets, or if one cannot be read.</summary>
    public static bool Any(ReadOnlySpan<byte> records, Func<RecordParts, bool> test)
    {
        ArgumentNullException.ThrowIfNull(test);
        for (int at = 0; at < records.Length;)
        {
            if (RecordLayout.TryRead(records, at, int.MaxValue, out RecordLayout layout, out _) != RecordFault.None
                || test(new RecordParts(records, layout)))
            {
                return true;
            }

            at = layout.End;
        }

        return false;
    }
}

/// <summary>Walks over the headers of a record without allocating.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public ref struct HeaderCursor
{
    private readonly ReadOnlySpan<byte> _records;
    private int _at;
    private int _left;
    private ByteRange _name;
    private ByteRange _value;

    internal HeaderCursor(ReadOnlySpan<byte> records, int at, int count)
    {
        _records = records;
        _at = at;
        _left = count;
    }

    /// <summary>The name of the current header, as UTF-8.</summary>
    public readonly ReadOnlySpan<byte> Name => PartOf(_records, _name).Span;

    /// <summary>Its value.</summary>
    public readonly OptionalBytes Value => PartOf(_records, _value);

    /// <summary>Advances to the next header; false after the last one.</summary>
    public bool MoveNext() =>
        _left-- > 0 && ByteRange.TryRead(_records, ref _at, out _name) && ByteRange.TryRead(_records, ref _at, out _value);

    internal static OptionalBytes PartOf(ReadOnlySpan<byte> records, ByteRange part) =>
        part.IsNull ? OptionalBytes.Null : records.Slice(part.Start, part.Length);
}
