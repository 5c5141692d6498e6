namespace LogBroker.Storage;

/// <summary>
/// Tracks which bytes at the end of a segment were written within the last second. Readers assume that those are in the page cache, and
/// save the system calls that would check. It is only a hint, so a race between the writer and a reader does no harm.
/// </summary>
internal struct CachedTail
{
    private const int BytesMax = 1024 * 1024;

    private long _from;
    private long _expiresAt;

    public void OnAppend(long at, TimeProvider time)
    {
        long now = time.GetTimestamp();
        if (now >= _expiresAt)
        {
            _from = at;
            _expiresAt = now + time.TimestampFrequency;
        }
    }

    public readonly bool Contains(long at, long end, TimeProvider time) =>
        at >= _from && end - at <= BytesMax && time.GetTimestamp() < _expiresAt;
}
