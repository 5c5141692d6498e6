using System.Runtime.CompilerServices;

namespace LogBroker.Protocol;

/// <summary>One record of a batch: a view of the batch's bytes, valid as long as they are. Thread-safe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly struct LogRecord
{
    private readonly ReadOnlyMemory<byte> _records;
    private readonly ByteRange _key;
    private readonly ByteRange _value;
    private readonly int _headersAt;
    private readonly int _headersCount;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal LogRecord(ReadOnlyMemory<byte> records, in RecordLayout layout, Offset offset, long timestampMs)
    {
        _records = records[..layout.End];
        _key = new ByteRange(layout.Key.Start, layout.Key.Length);
        _value = new ByteRange(layout.Value.Start, layout.Value.Length);
        _headersAt = layout.HeadersAt;
        _headersCount = layout.HeadersCount;
        Offset = offset;
        TimestampMs = timestampMs;
    }

    private LogRecord(in LogRecord original)
    {
        this = original;
        int start = _key.Start;
        _records = _records[start..].ToArray();
        _key = _key with { Start = 0 };
        _value = _value with { Start = _value.Start - start };
        _headersAt -= start;
    }

    /// <summary>The record's offset in its partition.</summary>
    public Offset Offset { get; }

    /// <summary>Milliseconds since 1970-01-01, by the clock that the batch's <see cref="TimestampType"/> names.</summary>
    public long TimestampMs { get; }

    /// <summary>The key, or null; an empty key is not null.</summary>
    public ReadOnlyMemory<byte>? Key => _key.In(_records);

    /// <summary>The value, or null for a tombstone; an empty value is not null.</summary>
    public ReadOnlyMemory<byte>? Value => _value.In(_records);

    /// <summary>True when the value is null: the key is deleted.</summary>
    public bool IsTombstone => _value.IsNull;

    /// <summary>The headers, parsed on demand.</summary>
    public RecordHeaders Headers => new(_records, _headersAt, _headersCount);

    /// <summary>Key, value and headers, as an <see cref="IRecordMatcher"/> takes them.</summary>
    public RecordParts ToParts()
    {
        ReadOnlySpan<byte> records = _records.Span;
        return new RecordParts(
            HeaderCursor.PartOf(records, _key), HeaderCursor.PartOf(records, _value), new HeaderCursor(records, _headersAt, _headersCount));
    }

    /// <summary>A copy of the record that outlives the bytes of its batch.</summary>
    public LogRecord Copy() => new(this);
}
