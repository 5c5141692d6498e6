namespace LogBroker.Replication;

/// <summary>
/// Limits several byte streams to one combined rate. A stream is charged after a transfer and gets a ticket: the sum of all charges so far.
/// Elapsed time pays tickets off in order, and a stream continues once its ticket is paid. So no stream starves, and a rate change applies
/// immediately, also to waiting streams. A rate of 0 means no limit. Thread-safe.
/// </summary>
internal sealed class MoveThrottle
{
    /// <summary>Burst allowance, so that a stream that is woken only by ticks still reaches the rate.</summary>
    private const int BurstMs = 100;

    private readonly Lock _lock = new();
    private long _charged;
    private double _paid;
    private long _paidAtMs;

    /// <summary>Charges bytes and returns the ticket. Charging 0 bytes takes a place in the queue.</summary>
    public long Charge(int bytes, long bytesPerSecond, long nowMs)
    {
        lock (_lock)
        {
            Pay(bytesPerSecond, nowMs);
            return _charged += bytes;
        }
    }

    /// <summary>True when the holder of a ticket may continue.</summary>
    public bool IsPaid(long ticket, long bytesPerSecond, long nowMs)
    {
        lock (_lock)
        {
            Pay(bytesPerSecond, nowMs);
            return _paid >= ticket;
        }
    }

    private void Pay(long bytesPerSecond, long nowMs)
    {
        double bytesPerMs = bytesPerSecond / 1000.0;
        double earned = Math.Max(0, nowMs - _paidAtMs) * bytesPerMs;
        _paid = bytesPerSecond == 0 ? _charged : Math.Min(_paid + earned, _charged + (BurstMs * bytesPerMs));
        _paidAtMs = Math.Max(_paidAtMs, nowMs);
    }
}
