namespace LogBroker.Replication;

/// <summary>
/// The wall clock for time-based retention. A forward jump of more than ten minutes is accepted only after it has lasted for a period
/// of monotonic time, so a briefly wrong clock deletes nothing. A backward jump is accepted immediately: it only delays deletion.
/// A clock that is already wrong at startup is not detected. Thread-safe.
/// </summary>
internal sealed class DeletionClock
{
    private const long JumpMsMin = 10 * 60_000;

    private readonly long _holdMs;
    private readonly Action<long, long> _held;
    private readonly Lock _gate = new();
    private long _leadMs; // the accepted difference: wall clock minus monotonic time
    private long _jumpedAtMs = -1;

    /// <param name="wallAtStartMs">The wall clock when monotonic time was 0, in milliseconds since 1970-01-01.</param>
    /// <param name="holdMs">Milliseconds of monotonic time until a jump is accepted; 0 accepts it immediately.</param>
    /// <param name="held">Called once per jump with its size and how long it will be ignored, both in milliseconds.</param>
    public DeletionClock(long wallAtStartMs, long holdMs, Action<long, long> held)
    {
        _holdMs = holdMs;
        _held = held;
        _leadMs = wallAtStartMs;
    }

    /// <summary>The time to measure ages with, in milliseconds since 1970-01-01.</summary>
    /// <param name="wallMs">The wall clock now.</param>
    /// <param name="monotonicMs">Monotonic time now.</param>
    public long At(long wallMs, long monotonicMs)
    {
        lock (_gate)
        {
            long leadMs = wallMs - monotonicMs;
            bool isJump = leadMs - _leadMs > JumpMsMin;
            if (!isJump || (_jumpedAtMs >= 0 && monotonicMs - _jumpedAtMs >= _holdMs) || _holdMs == 0)
            {
                _leadMs = leadMs;
                _jumpedAtMs = -1;
            }
            else if (_jumpedAtMs < 0)
            {
                _jumpedAtMs = monotonicMs;
                _held(leadMs - _leadMs, _holdMs);
            }

            return monotonicMs + _leadMs;
        }
    }
}
