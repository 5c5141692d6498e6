using LogBroker.Protocol;

namespace LogBroker.Mirror.Comparing;

/// <summary>Reads the committed records in an offset range of one cluster. Skips what is deleted meanwhile. Not thread-safe.</summary>
internal abstract class BatchScan(string cluster, long from, long until) : IDisposable
{
    private readonly RecordMemory _memory = new();
    private readonly long _from = from;
    private long _next = from;
    private ReadOnlyMemory<byte> _batches;
    private RecordReader _reader;

    /// <summary>The current record; valid until the next <see cref="AdvanceAsync"/>.</summary>
    public LogRecord Current => _reader.Current;

    /// <summary>The current record's offset, or <see cref="long.MaxValue"/> after the last one.</summary>
    public long CurrentOffset { get; private set; }

    public bool HasRecord => CurrentOffset != long.MaxValue;

    /// <summary>The size of a fetch: small for a short range, because every partition has one compared when the mirror starts.</summary>
    protected int FetchBytes => (int)Math.Clamp(until - _from, 16, 1024) * 1024;

    protected long Until => until;

    /// <summary>Moves to the next record; false after the last one.</summary>
    public async ValueTask<bool> AdvanceAsync(CancellationToken ct)
    {
        while (!TryAdvance())
        {
            if (_next >= until)
            {
                CurrentOffset = long.MaxValue;
                break;
            }

            (_batches, _next) = await FetchAsync(_next, ct);
        }

        return HasRecord;
    }

    public virtual void Dispose() => _memory.Dispose();

    /// <summary>Returns batches that stay valid until the next call, and the offset after them.</summary>
    protected abstract Task<(ReadOnlyMemory<byte> Batches, long Next)> FetchAsync(long offset, CancellationToken ct);

    private bool TryAdvance()
    {
        while (true)
        {
            while (!_reader.IsControl && _reader.MoveNext())
            {
                long offset = _reader.CurrentOffset.Value;
                if (offset >= _from)
                {
                    CurrentOffset = offset < until ? offset : long.MaxValue;
                    return true;
                }
            }

            ThrowIf(_reader.Error, _reader.BaseOffset);
            _reader = default;
            if (_batches.IsEmpty)
            {
                return false;
            }

            Offset first = new RecordBatch(_batches.Span).BaseOffset;
            if (first.Value >= until)
            {
                return false;
            }

            ThrowIf(RecordReader.TryOpen(_batches, InflationBounds.BytesMax, _memory, out _reader), first);
            _batches = _batches[_reader.TotalBytes..];
        }
    }

    private void ThrowIf(BrokerError? error, Offset offset)
    {
        if (error is not null)
        {
            throw new MirrorException(ExitCode.Corruption, $"the {cluster}'s batch at offset {offset} cannot be read: {error.Message}");
        }
    }
}
