namespace LogBroker.Raft;

/// <summary>
/// Counts the ticks to the next campaign. Timeouts are random, from SplitMix64 with a seed of its own, so a run can be repeated. Owned by
/// one <see cref="RaftCore"/>; not thread-safe.
/// </summary>
internal sealed class ElectionTimer
{
    private readonly int _ticksMin;
    private readonly int _ticksMax;
    private ulong _state;
    private int _ticksLeft;
    private bool _isAfterVote;

    public ElectionTimer(ulong seed, int ticksMin, int ticksMax)
    {
        Protocol.Invariant.Require(ticksMin >= 1);
        Protocol.Invariant.RequireAtMost(ticksMin, ticksMax);
        _state = seed;
        _ticksMin = ticksMin;
        _ticksMax = ticksMax;
    }

    /// <summary>True while the timer runs. A stopped timer draws a new timeout at its next tick.</summary>
    public bool IsRunning => _ticksLeft > 0;

    /// <summary>Stops counting, because the leader is reachable.</summary>
    public void Stop() => Set(0);

    /// <summary>Begins a new random timeout.</summary>
    public void Restart() => Set(_ticksMin + (int)(Next() % (ulong)(_ticksMax - _ticksMin + 1)));

    /// <summary>Begins a new random timeout that <see cref="Shorten"/> leaves alone: only random timeouts end split votes.</summary>
    public void RestartAfterVote()
    {
        Restart();
        _isAfterVote = true;
    }

    /// <summary>Expires after this many ticks; 0 stops it.</summary>
    public void Set(int ticks)
    {
        _ticksLeft = ticks;
        _isAfterVote = false;
    }

    /// <summary>Expires after this many ticks, or earlier if it would anyway. Does nothing to the timeout after a vote.</summary>
    public void Shorten(int ticks)
    {
        if (!IsRunning || (!_isAfterVote && ticks < _ticksLeft))
        {
            Set(ticks);
        }
    }

    /// <summary>Counts a tick; true when the timer expires.</summary>
    public bool Tick()
    {
        if (_ticksLeft == 0)
        {
            Restart();
        }

        return --_ticksLeft == 0;
    }

    private ulong Next()
    {
        _state += 0x9E3779B97F4A7C15;
        ulong z = _state;
        z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9;
        z = (z ^ (z >> 27)) * 0x94D049BB133111EB;
        return z ^ (z >> 31);
    }
}
