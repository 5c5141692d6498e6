namespace LogBroker.Replication;

/// <summary>A forward jump of the clock that is not accepted yet.</summary>
/// <param name="ByMs">Its size.</param>
/// <param name="HeldMs">The running time for which it has lasted.</param>
public readonly record struct HeldJump(long ByMs, long HeldMs);

/// <summary>What a <see cref="DeletionClock"/> continues from in the next run.</summary>
/// <param name="TimeMs">Its time, in milliseconds since 1970-01-01.</param>
/// <param name="Jumps">Oldest first.</param>
public sealed record DeletionClockState(long TimeMs, IReadOnlyList<HeldJump> Jumps)
{
    /// <summary>For a clock that was lost: nothing is old, until one jump to whatever time it is has been accepted.</summary>
    public static DeletionClockState Lost { get; } = new(0, [new HeldJump(DateTimeOffset.MaxValue.ToUnixTimeMilliseconds(), 0)]);
}

/// <summary>
/// The wall clock for what cannot be undone. Each forward jump of more than ten minutes is accepted only after it has lasted for a period
/// of monotonic time, so a briefly wrong clock deletes nothing. The time since the last run is such a jump. A backward jump applies
/// immediately: it takes back the newest held jumps first, and otherwise only delays deletion. Thread-safe.
/// </summary>
internal sealed class DeletionClock
{
    /// <summary>A further jump joins the newest, whose hold then starts again.</summary>
    public const int JumpsMax = 16;

    private const long JumpMsMin = 10 * 60_000;

    private readonly long _holdMs;
    private readonly Action<long, long> _onJump;
    private readonly Lock _gate = new();
    private readonly List<(long ByMs, long SinceMs)> _held; // oldest first; since a monotonic time, which is negative for an earlier run
    private long? _offsetMs; // the accepted difference: wall clock minus monotonic time

    /// <param name="earlier">The state when monotonic time was 0; null to accept the first time.</param>
    /// <param name="holdMs">Milliseconds of monotonic time until a jump is accepted; 0 accepts it immediately.</param>
    /// <param name="onJump">Called once per jump with its size and how long it will be ignored, both in milliseconds.</param>
    public DeletionClock(DeletionClockState? earlier, long holdMs, Action<long, long> onJump)
    {
        _holdMs = holdMs;
        _onJump = onJump;
        _offsetMs = earlier?.TimeMs;
        _held = [.. (earlier?.Jumps ?? []).Select(jump => (jump.ByMs, -jump.HeldMs))];
    }

    /// <summary>Follows the wall clock, and returns the time to measure ages with, in milliseconds since 1970-01-01.</summary>
    /// <param name="wallMs">The wall clock now.</param>
    /// <param name="monotonicMs">Monotonic time now.</param>
    public long At(long wallMs, long monotonicMs)
    {
        lock (_gate)
        {
            long offsetMs = _offsetMs ?? (wallMs - monotonicMs);
            long changeMs = wallMs - monotonicMs - offsetMs - HeldBackMs();
            if (changeMs > JumpMsMin && _holdMs > 0)
            {
                Hold(changeMs, monotonicMs);
            }
            else
            {
                offsetMs += AdjustHeld(changeMs);
            }

            while (_held.Count > 0 && monotonicMs - _held[0].SinceMs >= _holdMs)
            {
                offsetMs += _held[0].ByMs;
                _held.RemoveAt(0);
            }

            _offsetMs = offsetMs;
            return monotonicMs + offsetMs;
        }
    }

    /// <summary>As <see cref="At"/>, for a wall clock that is too uncertain to be followed.</summary>
    public long AtMost(long wallMs, long monotonicMs)
    {
        lock (_gate)
        {
            return _offsetMs is { } offsetMs ? Math.Min(wallMs, monotonicMs + offsetMs) : wallMs;
        }
    }

    /// <summary>The time without a look at the wall clock, for peers; 0 until it has one.</summary>
    public long AcceptedAt(long monotonicMs)
    {
        lock (_gate)
        {
            return _offsetMs is { } offsetMs ? monotonicMs + offsetMs : 0;
        }
    }

    /// <summary>A clock without a time begins at a peer's, so that it holds back the jumps that the peer does.</summary>
    public void BeginAt(long peerMs, long monotonicMs)
    {
        lock (_gate)
        {
            _offsetMs ??= peerMs - monotonicMs;
        }
    }

    /// <summary>Null until the clock has a time.</summary>
    public DeletionClockState? StateAt(long monotonicMs)
    {
        lock (_gate)
        {
            return _offsetMs is { } offsetMs
                ? new(monotonicMs + offsetMs, [.. _held.Select(jump => new HeldJump(jump.ByMs, monotonicMs - jump.SinceMs))])
                : null;
        }
    }

    private long HeldBackMs()
    {
        long sumMs = 0;
        foreach ((long byMs, _) in _held)
        {
            sumMs += byMs;
        }

        return sumMs;
    }

    private void Hold(long byMs, long monotonicMs)
    {
        _onJump(byMs, _holdMs);
        if (_held.Count < JumpsMax)
        {
            _held.Add((byMs, monotonicMs));
        }
        else
        {
            _held[^1] = (_held[^1].ByMs + byMs, monotonicMs);
        }
    }

    /// <summary>
    /// Applies a change to the newest held jumps, and returns what is left of it. A small step forward goes there too, or the jitter of the
    /// two clocks would move a jump into the accepted time by the millisecond. A jump that has shrunk to a small step is no longer held.
    /// </summary>
    private long AdjustHeld(long changeMs)
    {
        while (_held.Count > 0)
        {
            (long byMs, long sinceMs) = _held[^1];
            if (byMs + changeMs > JumpMsMin)
            {
                _held[^1] = (byMs + changeMs, sinceMs);
                return 0;
            }

            changeMs += byMs;
            _held.RemoveAt(_held.Count - 1);
        }

        return changeMs;
    }
}
