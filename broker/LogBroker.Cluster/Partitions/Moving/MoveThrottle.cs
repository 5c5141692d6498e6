namespace LogBroker.Cluster;

/// <summary>
/// Holds several streams of bytes to one rate. A stream is charged after it has moved bytes, and gets a ticket: the sum of all charges so
/// far. Time pays them off in order, and the stream goes on when its ticket is paid. So none starves, and another rate holds at once, also
/// for those that wait. A rate of 0 is no limit. Thread-safe.
/// </summary>
internal sealed class MoveThrottle
{
    /// <summary>How far time pays ahead: a stream that is woken by ticks still reaches the rate.</summary>
    private const int BurstMs = 100;

    private readonly Lock _lock = new();
    private long _charged;
    private double _paid;
    private long _paidAtMs;

    /// <summary>Charges bytes; the answer is the ticket. Charging none takes a place in the line.</summary>
    public long Charge(int bytes, long bytesPerSecond, long nowMs)
    {
        lock (_lock)
        {
            Pay(bytesPerSecond, nowMs);
            return _charged += bytes;
        }
    }

    /// <summary>True when the holder of a ticket may go on.</summary>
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
