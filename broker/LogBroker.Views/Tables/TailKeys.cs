using LogBroker.Protocol;

namespace LogBroker.Views;

/// <summary>
/// Tracks the keys that a leader has appended but its table view does not hold yet. These keys and the view together give each key's newest
/// record at the log end, committed or not. Used only from the partition's loop; discarded when a write fails or leadership is lost,
/// because the tracked records may then be truncated.
/// </summary>
internal sealed class TailKeys(Offset from)
{
    /// <summary>Size limit. Beyond it, conditional appends must wait for the view to catch up.</summary>
    private const long BytesMax = 16 * 1024 * 1024;

    /// <summary>Approximate memory overhead per key.</summary>
    private const int KeyOverheadBytes = 48;

    private readonly Dictionary<ReadOnlyMemory<byte>, TailKey> _newest = new(KeyBytes.Instance);
    private readonly Queue<(long Offset, ReadOnlyMemory<byte> Key)> _order = new();
    private long _bytes;

    /// <summary>The offset from which all keys are tracked.</summary>
    public Offset From => from;

    public bool IsFull => _bytes >= BytesMax;

    /// <summary>Tracks the keys of an appended batch. If the append time is -1, each record keeps its own timestamp.</summary>
    public void Add(ReadOnlyMemory<byte> batch, Offset baseOffset, long appendTimeMs, bool isUndecided)
    {
        using var memory = new RecordMemory();
        if (RecordReader.TryOpen(batch, InflationBounds.BytesMax, memory, out RecordReader reader) is not null || reader.IsControl)
        {
            return; // the view skips it, too
        }

        while (reader.MoveNext())
        {
            LogRecord record = reader.Current;
            if (record.Key is { } key)
            {
                long offset = baseOffset.Value + (record.Offset - reader.BaseOffset);
                byte[] kept = key.ToArray();
                _newest[kept] = new TailKey(offset, appendTimeMs >= 0 ? appendTimeMs : record.TimestampMs, record.IsTombstone, isUndecided);
                _order.Enqueue((offset, kept));
                _bytes += kept.Length + KeyOverheadBytes;
            }
        }
    }

    /// <summary>Drops the keys that the view has applied.</summary>
    public void Forget(Offset applied)
    {
        while (_order.TryPeek(out (long Offset, ReadOnlyMemory<byte> Key) oldest) && oldest.Offset < applied.Value)
        {
            _order.Dequeue();
            _bytes -= oldest.Key.Length + KeyOverheadBytes;
            if (_newest.TryGetValue(oldest.Key, out TailKey newest) && newest.Offset == oldest.Offset)
            {
                _newest.Remove(oldest.Key);
            }
        }
    }

    public bool TryFind(ReadOnlyMemory<byte> key, out TailKey newest) => _newest.TryGetValue(key, out newest);
}

/// <summary>The newest record of a key in the tail. A transactional record is undecided, because it may be aborted.</summary>
internal readonly record struct TailKey(long Offset, long TimestampMs, bool IsTombstone, bool IsUndecided);
