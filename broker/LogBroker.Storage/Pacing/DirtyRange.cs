namespace LogBroker.Storage;

/// <summary>
/// The range of a file that was written, but has not been sent to the disk. It only guides the pacing, because a sync always covers the
/// whole file. Thread-safe.
/// </summary>
internal sealed class DirtyRange
{
    private readonly Lock _gate = new();
    private long _start;
    private long _bytes;

    public long Bytes => Volatile.Read(ref _bytes);

    public void Add(long at, long bytes)
    {
        lock (_gate)
        {
            if (_bytes == 0 || at < _start)
            {
                _start = at;
            }

            _bytes = at + bytes - _start;
        }
    }

    /// <summary>Removes and returns the first bytes, perhaps none.</summary>
    public (long At, long Bytes) Take(long bytesMax)
    {
        lock (_gate)
        {
            long at = _start;
            long bytes = Math.Min(_bytes, bytesMax);
            _start += bytes;
            _bytes -= bytes;
            return (at, bytes);
        }
    }

    public void Clear() => _ = Take(long.MaxValue);
}
