namespace LogBroker.Replication;

/// <summary>
/// The wall clock for what cannot be undone. A forward jump of more than ten minutes is accepted only after it has lasted for a period
/// of monotonic time, so a briefly wrong clock deletes nothing. A backward jump is accepted immediately: it only delays deletion.
/// Only <see cref="ClusterClock"/> detects a clock that is already wrong at startup. Thread-safe.
/// </summary>
internal sealed class DeletionClock
{
    private const long JumpMsMin = 10 * 60_000;

    private readonly long _holdMs;
    private readonly Action<long, long> _onJump;
    private readonly Lock _gate = new();
    private long _offsetMs; // the accepted difference: wall clock minus monotonic time
    private long _jumpedAtMs = -1;

    /// <param name="wallAtStartMs">The wall clock when monotonic time was 0, in milliseconds since 1970-01-01.</param>
    /// <param name="holdMs">Milliseconds of monotonic time until a jump is accepted; 0 accepts it immediately.</param>
    /// <param name="onJump">Called once per jump with its size and how long it will be ignored, both in milliseconds.</param>
    public DeletionClock(long wallAtStartMs, long holdMs, Action<long, long> onJump)
    {
        _holdMs = holdMs;
        _onJump = onJump;
        _offsetMs = wallAtStartMs;
    }

    /// <summary>The time to measure ages with, in milliseconds since 1970-01-01.</summary>
    /// <param name="wallMs">The wall clock now.</param>
    /// <param name="monotonicMs">Monotonic time now.</param>
    public long At(long wallMs, long monotonicMs)
    {
        lock (_gate)
        {
            long offsetMs = wallMs - monotonicMs;
            bool isJump = offsetMs - _offsetMs > JumpMsMin;
            if (!isJump || (_jumpedAtMs >= 0 && monotonicMs - _jumpedAtMs >= _holdMs) || _holdMs == 0)
            {
                _offsetMs = offsetMs;
                _jumpedAtMs = -1;
            }
            else if (_jumpedAtMs < 0)
            {
                _jumpedAtMs = monotonicMs;
                _onJump(offsetMs - _offsetMs, _holdMs);
            }

            return monotonicMs + _offsetMs;
        }
    }
}
