namespace LogBroker.Rpc.Server;

/// <summary>Allows one log line per period, so that a misbehaving client cannot flood the log. Thread-safe.</summary>
public sealed class LogRateLimiter(TimeSpan period, TimeProvider time)
{
    private readonly Lock _lock = new();
    private bool _hasWritten;
    private long _writtenAt;
    private long _suppressed;

    /// <summary>The period in seconds.</summary>
    public double PeriodSeconds => period.TotalSeconds;

    /// <summary>Returns true if a line may be logged, with the number of lines suppressed since the last one.</summary>
    public bool TryAcquire(out long suppressed)
    {
        lock (_lock)
        {
            suppressed = 0;
            if (_hasWritten && time.GetElapsedTime(_writtenAt) < period)
            {
                _suppressed++;
                return false;
            }

            _hasWritten = true;
            _writtenAt = time.GetTimestamp();
            suppressed = _suppressed;
            _suppressed = 0;
            return true;
        }
    }
}
