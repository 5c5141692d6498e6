using System.Globalization;
using System.Runtime.CompilerServices;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Iterates over the records of a fetched part (one partition's batches from a fetch response), checking each batch's CRC when it reaches
/// it. For one caller at a time. The current record points into the part's buffer or into the decompression buffer.
/// </summary>
internal sealed class CompletedFetch(int inflatedBytesMax)
{
    private RecordMemory _decompressed = new();
    private PartitionCursor? _cursor;
    private ReadOnlyMemory<byte> _rest;
    private ReadOnlyMemory<byte> _currentAndRest;
    private RecordReader _records;
    private bool _isInBatch;
    private BufferVersion? _version; // null while the current batch's memory is never reused

    /// <summary>The current part, or null.</summary>
    public FetchedPart? Part { get; private set; }

    public PartitionCursor Cursor => _cursor!;

    /// <summary>The records of the part that a group's member has returned.</summary>
    public long Delivered { get; set; }

    public int DecompressedBytes => _decompressed.Capacity;

    /// <summary>True if the current record has the last offset of its batch.</summary>
    public bool IsAtEndOfBatch => Offset + 1 == NextOffset;

    /// <summary>True if a batch must be decompressed for the next record.</summary>
    public bool MustDecompress => !_isInBatch && BeginsCompressed(_rest.Span);

    public long Offset => _records.CurrentOffset.Value;

    public long TimestampMs => _records.CurrentTimestampMs;

    public int LeaderEpoch => _records.LeaderEpoch.Value;

    /// <summary>The end of the current batch; once <see cref="MoveNext"/> has returned false, the end of the part.</summary>
    public long NextOffset => _records.NextOffset.Value;

    public ConsumedRecord Current
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => new(_cursor!.Topic, _cursor.Partition, _records.Current, _version);
    }

    /// <summary>False if the records of later batches must stay valid.</summary>
    public bool ReusesBuffers { get; set; } = true;

    public static bool BeginsCompressed(ReadOnlySpan<byte> batches) =>
        RecordBatch.TryParse(batches, int.MaxValue, out RecordBatch batch) == BatchFault.None && batch.Codec != CompressionCodec.None;

    /// <summary>
    /// The end of the transaction markers and aborted batches that directly follow the current batch, and their leader epoch. Null if
    /// there are none in this part.
    /// </summary>
    public (long NextOffset, int LeaderEpoch)? FindMarkersAfterBatch()
    {
        (long, int)? end = null;
        ReadOnlySpan<byte> rest = _rest.Span;
        while (RecordBatch.TryParse(rest, int.MaxValue, out RecordBatch batch) == BatchFault.None
            && (batch.IsControl || batch.IsEmpty)
            && batch.Check() == BatchFault.None)
        {
            end = (batch.NextOffset.Value, batch.LeaderEpoch.Value);
            rest = rest[batch.TotalBytes..];
        }

        return end;
    }

    /// <summary>Frees the decompressed batch, and with it the current record. The batch is read again if it has further records.</summary>
    public void ReleaseDecompressed()
    {
        if (_isInBatch && !IsAtEndOfBatch)
        {
            _rest = _currentAndRest;
        }

        _isInBatch = false;
        _version?.Advance();
        _decompressed.Dispose();
    }

    /// <summary>Leaves the current buffers to the garbage collector, so that an enumeration's last record stays valid.</summary>
    public void KeepBuffers()
    {
        Part?.KeepMemory();
        _decompressed = new RecordMemory();
        _version = null;
    }

    public void Begin(PartitionCursor cursor, FetchedPart part)
    {
        _cursor = cursor;
        Part = part;
        _rest = part.Batches;
        _isInBatch = false;
    }

    /// <summary>Detaches the part and returns it. The caller must release it.</summary>
    public FetchedPart End()
    {
        FetchedPart part = Part!;
        Part = null;
        _isInBatch = false;
        _version?.Advance();
        _decompressed.Dispose();
        return part;
    }

    /// <summary>The next record at or after the cursor's position; false at the end of the part.</summary>
    /// <exception cref="LogBrokerException">A batch cannot be read.</exception>
    public bool MoveNext()
    {
        while (true)
        {
            while (_isInBatch && _records.MoveNext())
            {
                if (_records.CurrentOffset.Value >= _cursor!.Next)
                {
                    return true;
                }
            }

            if (_isInBatch && _records.Error is { } fault)
            {
                throw Damaged(fault, _records.NextOffset.Value);
            }

            if (!MoveToBatch())
            {
                return false;
            }
        }
    }

    private bool MoveToBatch()
    {
        _isInBatch = false;
        while (!_rest.IsEmpty)
        {
            if (TryOpenBatch() is { } error)
            {
                throw Damaged(error, OffsetAfter(_rest.Span));
            }

            _currentAndRest = _rest;
            _rest = _rest[_records.TotalBytes..];
            if (!_records.IsControl)
            {
                _isInBatch = true;
                return true;
            }
        }

        return false;
    }

    private BrokerError? TryOpenBatch()
    {
        if (ReusesBuffers)
        {
            _version ??= new BufferVersion();
            if (_decompressed.Capacity > 0)
            {
                _version.Advance();
            }

            return RecordReader.TryOpen(_rest, inflatedBytesMax, _decompressed, out _records);
        }

        _version = null;
        Part!.KeepMemory();
        return RecordReader.TryOpen(_rest, inflatedBytesMax, out _records);
    }

    /// <summary>Where the first batch ends; null if its header cannot be trusted.</summary>
    private static long? OffsetAfter(ReadOnlySpan<byte> batches) =>
        RecordBatch.TryParse(batches, int.MaxValue, out RecordBatch batch) == BatchFault.None && batch.Check() == BatchFault.None
            ? batch.NextOffset.Value
            : null;

    private LogBrokerException Damaged(BrokerError error, long? nextOffset)
    {
        string message = $"a batch of {_cursor!.Id} at or after offset {_cursor.Next} cannot be read: {error.Message}";
        var details = new Dictionary<string, string>(error.Metadata);
        if (nextOffset?.ToString(CultureInfo.InvariantCulture) is { } next)
        {
            message += $"; to skip its records, continue at offset {next}";
            details["nextOffset"] = next;
        }

        return new LogBrokerException(error.Code, message)
        {
            Topic = _cursor.Topic,
            Partition = _cursor.Partition,
            Offset = _cursor.Next,
            Endpoint = Part?.Server,
            Details = details,
        };
    }
}
