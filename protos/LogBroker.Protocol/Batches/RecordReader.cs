using System.Runtime.CompilerServices;

namespace LogBroker.Protocol;

/// <summary>
/// Reads the records of one batch from memory. Keys, values and headers are slices of the given or decompressed bytes, and stay valid as
/// long as those do. No allocation per record. A mutable struct: do not copy it while reading. Not thread-safe.
/// <code>
///   while (rest.Length > 0)
///   {
///       BrokerError? error = RecordReader.TryOpen(rest, inflatedBytesMax, out RecordReader reader);
///       if (error is not null) …
///       while (reader.MoveNext()) Use(reader.Current);
///       if (reader.Error is not null) …
///       rest = rest[reader.TotalBytes..];
///   }
/// </code>
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public struct RecordReader
{
    private ReadOnlyMemory<byte> _records;
    private readonly long _baseTimestampMs;
    private readonly bool _isCompressed;
    private readonly bool _isNumberedByPosition;
    private int _at;
    private int _index;
    private int _lastOffsetDelta;
    private RecordLayout _layout;

    private RecordReader(RecordBatch batch, ReadOnlyMemory<byte> records)
    {
        _records = records;
        _baseTimestampMs = batch.BaseTimestampMs;
        _isCompressed = batch.Codec != CompressionCodec.None;
        _isNumberedByPosition = RecordRenumbering.AppliesTo(batch);
        _lastOffsetDelta = -1;
        TotalBytes = batch.TotalBytes;
        BaseOffset = batch.BaseOffset;
        NextOffset = batch.NextOffset;
        LeaderEpoch = batch.LeaderEpoch;
        RecordsCount = batch.RecordsCount;
        TimestampType = batch.TimestampType;
        MaxTimestampMs = batch.MaxTimestampMs;
        IsControl = batch.IsControl;
    }

    /// <summary>Size of the batch in bytes, as it was given: the next one begins after it.</summary>
    public int TotalBytes { get; }

    /// <summary>Offset of the batch's first record.</summary>
    public Offset BaseOffset { get; }

    /// <summary>The offset after its last record.</summary>
    public Offset NextOffset { get; }

    /// <summary>The epoch of the leader that appended it.</summary>
    public Epoch LeaderEpoch { get; }

    /// <summary>The number of records.</summary>
    public int RecordsCount { get; }

    /// <summary>The source of the timestamps.</summary>
    public TimestampType TimestampType { get; }

    /// <summary>Largest timestamp in milliseconds since 1970-01-01.</summary>
    public long MaxTimestampMs { get; }

    /// <summary>True when its records are not for applications.</summary>
    public bool IsControl { get; }

    /// <summary>Why <see cref="MoveNext"/> ended early: CorruptBatch with the byte position, or null.</summary>
    public BrokerError? Error { get; private set; }

    /// <summary>The record that <see cref="MoveNext"/> went to.</summary>
    public readonly LogRecord Current
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => new(_records, _layout, CurrentOffset, CurrentTimestampMs);
    }

    /// <summary>The offset of <see cref="Current"/>, without the cost of the whole record.</summary>
    public readonly Offset CurrentOffset => BaseOffset + _lastOffsetDelta;

    /// <summary>The timestamp of <see cref="Current"/>, without the cost of the whole record.</summary>
    public readonly long CurrentTimestampMs =>
        TimestampType == TimestampType.LogAppendTime ? MaxTimestampMs : unchecked(_baseTimestampMs + _layout.TimestampDeltaMs);

    /// <summary>
    /// Checks header and CRC of the batch at the start of <paramref name="bytes"/> and, if needed, decompresses it into a new array.
    /// </summary>
    /// <param name="bytes">A batch, and whatever follows it.</param>
    /// <param name="inflatedBytesMax">Limit on the decompressed size; <see cref="InflationBounds"/> applies too.</param>
    /// <param name="reader">Positioned before the first record, when the result is null.</param>
    /// <returns>Null, or CorruptBatch, UnsupportedVersion, UnsupportedCompression, or RecordTooLarge beyond a size limit.</returns>
    public static BrokerError? TryOpen(ReadOnlyMemory<byte> bytes, int inflatedBytesMax, out RecordReader reader)
    {
        using var memory = new RecordMemory();
        BrokerError? error = TryOpen(bytes, inflatedBytesMax, memory, out reader);
        if (reader._isCompressed)
        {
            reader._records = reader._records.ToArray();
        }

        return error;
    }

    /// <summary>
    /// Like the other overload, but decompresses into reusable memory. The records of a compressed batch become invalid when that memory is
    /// reused or disposed.
    /// </summary>
    public static BrokerError? TryOpen(ReadOnlyMemory<byte> bytes, int inflatedBytesMax, RecordMemory memory, out RecordReader reader)
    {
        BrokerError? error = TryCheck(bytes.Span, out RecordBatch batch);
        bool isCompressed = error is null && batch.Codec != CompressionCodec.None;
        if (isCompressed)
        {
            error = RecordCodecs.Decompress(batch, InflationBounds.Of(batch.Records.Length, inflatedBytesMax), memory);
        }

        reader = error is not null ? default
            : new RecordReader(batch, isCompressed ? memory.Written : bytes[BatchHeader.Bytes..batch.TotalBytes]);
        return error;
    }

    /// <summary>Advances to the next record; false after the last one, or with <see cref="Error"/> when the bytes do not parse.</summary>
    public bool MoveNext()
    {
        if (Error is not null)
        {
            return false;
        }

        if (_index == RecordsCount)
        {
            if (_at != _records.Length)
            {
                Error = Corrupt("bytes are left over after the last record");
            }

            return false;
        }

        RecordFault fault = RecordLayout.TryRead(_records.Span, _at, int.MaxValue, out _layout, out int faultAt);
        int offsetDelta = _isNumberedByPosition ? _index : _layout.OffsetDelta;
        if (fault != RecordFault.None || offsetDelta <= _lastOffsetDelta || offsetDelta > NextOffset - BaseOffset - 1)
        {
            Error = BadRecord(fault, faultAt);
            return false;
        }

        _lastOffsetDelta = offsetDelta;
        _at = _layout.End;
        _index++;
        return true;
    }

    /// <summary>Checks the length, header and CRC of the batch at the start of these bytes.</summary>
    internal static BrokerError? TryCheck(ReadOnlySpan<byte> bytes, out RecordBatch batch)
    {
        BatchFault fault = RecordBatch.TryParse(bytes, int.MaxValue, out batch);
        if (fault == BatchFault.None)
        {
            fault = batch.Check();
        }

        return fault switch
        {
            BatchFault.None => null,
            BatchFault.Incomplete => BatchErrors.Corrupt(bytes.Length, "the bytes end before the batch does"),
            BatchFault.BadLength => BatchErrors.Corrupt(BatchHeader.BatchLengthAt, "length is out of range"),
            BatchFault.BadMagic => BatchErrors.Magic(bytes[BatchHeader.MagicAt]),
            BatchFault.BadCrc => BatchErrors.Crc(batch.Crc, batch.ComputeCrc()),
            _ => BatchErrors.Corrupt(BatchHeader.AttributesAt, "header fields contradict each other"),
        };
    }

    private readonly BrokerError BadRecord(RecordFault fault, int faultAt) => fault == RecordFault.None
        ? Corrupt($"record {BatchErrors.Number(_index)} has offset delta {BatchErrors.Number(_layout.OffsetDelta)}")
        : BatchErrors.Record(fault, _index, PositionOf(faultAt));

    private readonly BrokerError Corrupt(string problem) => BatchErrors.Corrupt(PositionOf(_at), problem);

    /// <summary>Positions inside compressed data are meaningless, so this returns the start of that data instead.</summary>
    private readonly int PositionOf(int recordsAt) => BatchHeader.Bytes + (_isCompressed ? 0 : recordsAt);
}
