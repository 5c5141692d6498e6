using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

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

    private LogRecord(ReadOnlyMemory<byte> content, in CopyHead head)
    {
        _records = content;
        _key = head.Key;
        _value = head.Value;
        _headersAt = head.HeadersAt;
        _headersCount = head.HeadersCount;
        Offset = head.Offset;
        TimestampMs = head.TimestampMs;
    }

    /// <summary>The size of what <see cref="CopyTo"/> writes.</summary>
    public int CopyBytes => Unsafe.SizeOf<CopyHead>() + Content.Length;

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

    internal OptionalBytes KeyBytes => HeaderCursor.PartOf(_records.Span, _key);

    internal OptionalBytes ValueBytes => HeaderCursor.PartOf(_records.Span, _value);

    internal bool HasHeaders => _headersCount > 0;

    /// <summary>The bytes from the key on.</summary>
    private ReadOnlyMemory<byte> Content => _records[_key.Start..];

    private CopyHead Head => new(
        Offset, TimestampMs, _key with { Start = 0 }, _value with { Start = _value.Start - _key.Start }, _headersAt - _key.Start,
        _headersCount, Content.Length);

    /// <summary>Returns a view of the copy that <see cref="CopyTo"/> wrote at the start of some memory.</summary>
    public static LogRecord FromCopy(ReadOnlyMemory<byte> memory)
    {
        var head = MemoryMarshal.Read<CopyHead>(memory.Span);
        return new LogRecord(memory.Slice(Unsafe.SizeOf<CopyHead>(), head.ContentBytes), head);
    }

    /// <summary>Key, value and headers, as an <see cref="IRecordMatcher"/> takes them.</summary>
    public RecordParts ToParts()
    {
        ReadOnlySpan<byte> records = _records.Span;
        return new RecordParts(
            HeaderCursor.PartOf(records, _key), HeaderCursor.PartOf(records, _value), new HeaderCursor(records, _headersAt, _headersCount));
    }

    /// <summary>A copy of the record that outlives the bytes of its batch.</summary>
    public LogRecord Copy() => new(Content.ToArray(), Head);

    /// <summary>Copies the record into <see cref="CopyBytes"/> of memory, for <see cref="FromCopy"/>. Not for storing.</summary>
    public void CopyTo(Span<byte> destination)
    {
        MemoryMarshal.Write(destination, Head);
        Content.Span.CopyTo(destination[Unsafe.SizeOf<CopyHead>()..]);
    }

    [StructLayout(LayoutKind.Sequential, Pack = sizeof(int))]
    private readonly record struct CopyHead(
        Offset Offset, long TimestampMs, ByteRange Key, ByteRange Value, int HeadersAt, int HeadersCount, int ContentBytes);
}
