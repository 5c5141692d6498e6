using System.Runtime.CompilerServices;

namespace LogBroker.Protocol;

/// <summary>Which part of a record does not parse.</summary>
internal enum RecordFault
{
    None = 0,
    Length,
    Attributes,
    TimestampDelta,
    OffsetDelta,
    KeyLength,
    ValueLength,
    HeadersCount,
    TooManyHeaders,
    HeaderKeyLength,
    HeaderValueLength,
    TrailingBytes,
}

/// <summary>
/// The positions of one record's fields in the record area of its batch (uncompressed, without the 61-byte header).
/// <code>
///   length varint (bytes after it) · attributes int8, unused · timestampDelta varlong · offsetDelta varint
///   keyLength varint (-1 null) · key · valueLength varint (-1 null) · value
///   headersCount varint · per header: keyLength varint, key (UTF-8), valueLength varint (-1 null), value
/// </code>
/// </summary>
internal readonly struct RecordLayout
{
    /// <summary>Bytes of the shortest record: seven numbers of one byte each.</summary>
    public const int BytesMin = 7;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private RecordLayout(
        int end, byte attributes, long timestampDeltaMs, int offsetDelta, ByteRange key, ByteRange value, int headersAt, int headersCount)
    {
        End = end;
        Attributes = attributes;
        TimestampDeltaMs = timestampDeltaMs;
        OffsetDelta = offsetDelta;
        Key = key;
        Value = value;
        HeadersAt = headersAt;
        HeadersCount = headersCount;
    }

    /// <summary>Position after the record.</summary>
    public int End { get; }

    /// <summary>Unused attribute bits: normally 0, but Kafka clients may set them.</summary>
    public byte Attributes { get; }

    public long TimestampDeltaMs { get; }

    public int OffsetDelta { get; }

    public ByteRange Key { get; }

    public ByteRange Value { get; }

    /// <summary>Position of the first header's key length.</summary>
    public int HeadersAt { get; }

    public int HeadersCount { get; }

    /// <summary>
    /// Reads the record that begins at <paramref name="at"/>, checking every length and that it ends exactly where it says. On a fault
    /// <paramref name="faultAt"/> is the position of the part that is wrong.
    /// </summary>
    public static RecordFault TryRead(ReadOnlySpan<byte> records, int at, int headersMax, out RecordLayout record, out int faultAt)
    {
        record = default;
        faultAt = at;
        if (!Varint.TryRead(records, ref at, out int length) || length < 0 || length > records.Length - at)
        {
            return RecordFault.Length;
        }

        int end = at + length;
        ReadOnlySpan<byte> bytes = records[..end];
        faultAt = at;
        if (at >= end)
        {
            return RecordFault.Attributes;
        }

        byte attributes = bytes[at++];
        faultAt = at;
        if (!Varint.TryRead(bytes, ref at, out long timestampDeltaMs))
        {
            return RecordFault.TimestampDelta;
        }

        faultAt = at;
        if (!Varint.TryRead(bytes, ref at, out int offsetDelta))
        {
            return RecordFault.OffsetDelta;
        }

        faultAt = at;
        if (!ByteRange.TryRead(bytes, ref at, out ByteRange key))
        {
            return RecordFault.KeyLength;
        }

        faultAt = at;
        if (!ByteRange.TryRead(bytes, ref at, out ByteRange value))
        {
            return RecordFault.ValueLength;
        }

        faultAt = at;
        if (!Varint.TryRead(bytes, ref at, out int headersCount) || headersCount < 0)
        {
            return RecordFault.HeadersCount;
        }

        if (headersCount > headersMax)
        {
            return RecordFault.TooManyHeaders;
        }

        record = new RecordLayout(end, attributes, timestampDeltaMs, offsetDelta, key, value, at, headersCount);
        if (headersCount != 0)
        {
            return CheckHeaders(bytes, headersCount, at, ref faultAt);
        }

        faultAt = at;
        return at == end ? RecordFault.None : RecordFault.TrailingBytes;
    }

    /// <summary>Position of the attributes of a record that was read at a position.</summary>
    public static int AttributesAt(ReadOnlySpan<byte> records, int at)
    {
        _ = Varint.TryRead(records, ref at, out int _);
        return at;
    }

    private static RecordFault CheckHeaders(ReadOnlySpan<byte> bytes, int count, int at, ref int faultAt)
    {
        for (int i = 0; i < count; i++)
        {
            faultAt = at;
            if (!ByteRange.TryRead(bytes, ref at, out ByteRange key) || key.IsNull)
            {
                return RecordFault.HeaderKeyLength;
            }

            faultAt = at;
            if (!ByteRange.TryRead(bytes, ref at, out _))
            {
                return RecordFault.HeaderValueLength;
            }
        }

        faultAt = at;
        return at == bytes.Length ? RecordFault.None : RecordFault.TrailingBytes;
    }
}

/// <summary>Position and length of bytes that may be null (length -1).</summary>
internal readonly record struct ByteRange(int Start, int Length)
{
    public bool IsNull => Length < 0;

    // A bare `null` here would become an empty memory: arrays convert to memory, and so does a null one.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlyMemory<byte>? In(ReadOnlyMemory<byte> bytes) =>
        IsNull ? default(ReadOnlyMemory<byte>?) : bytes.Slice(Start, Length);

    /// <summary>Reads a length and skips that many bytes; false when they are missing.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryRead(ReadOnlySpan<byte> bytes, ref int at, out ByteRange found)
    {
        if (!Varint.TryRead(bytes, ref at, out int length) || length < -1 || length > bytes.Length - at)
        {
            found = default;
            return false;
        }

        found = new ByteRange(at, length);
        at += Math.Max(length, 0);
        return true;
    }
}
