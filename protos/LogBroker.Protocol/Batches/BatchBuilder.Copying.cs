namespace LogBroker.Protocol;

/// <summary>Copies records from another builder, so that a refused batch can be resent without the offending records.</summary>
public sealed partial class BatchBuilder
{
    /// <summary>A cursor before the first record; valid until <see cref="Reset"/>, also when the batch is finished.</summary>
    public BuiltRecordCursor Records() => new(_buffer.AsSpan(BatchHeader.Bytes, _length - BatchHeader.Bytes), _baseTimestampMs);

    /// <summary>Appends a copy of another builder's record. Returns false if it does not fit.</summary>
    public bool TryAppend(in BuiltRecordCursor record)
    {
        Invariant.Require(!IsFinished);
        long timestampDeltaMs = RecordsCount == 0 ? 0 : unchecked(record.TimestampMs - _baseTimestampMs);
        int bodyBytes = 1 + Varint.SizeOf(timestampDeltaMs) + Varint.SizeOf(RecordsCount) + record.Body.Length;
        long totalBytes = _length + Varint.SizeOf(bodyBytes) + (long)bodyBytes;
        if (totalBytes > _batchBytesMax || RecordsCount == Limits.RecordsPerBatchMax)
        {
            return false;
        }

        EnsureCapacity((int)totalBytes);
        Span<byte> free = _buffer.AsSpan(_length);
        int at = WriteStart(free, bodyBytes, timestampDeltaMs);
        record.Body.CopyTo(free[at..]);
        OnRecordWritten(record.TimestampMs, at + record.Body.Length);
        return true;
    }
}

/// <summary>Walks over the records that a <see cref="BatchBuilder"/> was given.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public ref struct BuiltRecordCursor
{
    private readonly ReadOnlySpan<byte> _records;
    private readonly long _baseTimestampMs;
    private int _at;

    internal BuiltRecordCursor(ReadOnlySpan<byte> records, long baseTimestampMs)
    {
        _records = records;
        _baseTimestampMs = baseTimestampMs;
    }

    /// <summary>Milliseconds since 1970-01-01.</summary>
    public long TimestampMs { get; private set; }

    /// <summary>Size of a batch with only this record, including the header.</summary>
    public readonly int BytesAlone => BatchHeader.Bytes + Varint.SizeOf(3 + Body.Length) + 3 + Body.Length;

    /// <summary>Key, value and headers as they stand in a batch.</summary>
    internal ReadOnlySpan<byte> Body { get; private set; }

    /// <summary>Advances to the next record; false after the last one.</summary>
    public bool MoveNext()
    {
        if (_at == _records.Length)
        {
            return false;
        }

        RecordFault fault = RecordLayout.TryRead(_records, _at, int.MaxValue, out RecordLayout record, out _);
        Invariant.Require(fault == RecordFault.None);
        TimestampMs = unchecked(_baseTimestampMs + record.TimestampDeltaMs);
        Body = _records[(record.Key.Start - Varint.SizeOf(record.Key.Length))..record.End];
        _at = record.End;
        return true;
    }
}
