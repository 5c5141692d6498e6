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
    private readonly RecordMemory _decompressed = new();
    private PartitionCursor? _cursor;
    private ReadOnlyMemory<byte> _rest;
    private RecordReader _records;
    private bool _isInBatch;

    /// <summary>The current part, or null.</summary>
    public FetchedPart? Part { get; private set; }

    public PartitionCursor Cursor => _cursor!;

    /// <summary>The records of the part that a group's member has returned.</summary>
    public long Delivered { get; set; }

    public int DecompressedBytes => _decompressed.Capacity;

    public long Offset => _records.CurrentOffset.Value;

    public long TimestampMs => _records.CurrentTimestampMs;

    public int LeaderEpoch => _records.LeaderEpoch.Value;

    /// <summary>The end of the current batch; once <see cref="MoveNext"/> has returned false, the end of the part.</summary>
    public long NextOffset => _records.NextOffset.Value;

    public ConsumedRecord Current
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => new(_cursor!.Topic, _cursor.Partition, _records.Current);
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
            BrokerError? error = RecordReader.TryOpen(_rest, inflatedBytesMax, _decompressed, out _records);
            if (error is not null)
            {
                throw Damaged(error, OffsetAfter(_rest.Span));
            }

            _rest = _rest[_records.TotalBytes..];
            if (!_records.IsControl)
            {
                _isInBatch = true;
                return true;
            }
        }

        return false;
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
