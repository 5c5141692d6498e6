using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>
/// Measures a learner's lag in ticks (R38). The leader marks its log end and counts ticks. When the learner reaches the mark, it has
/// everything that the leader had that many ticks ago, and the next mark is set. Owned by one <see cref="Progress"/>.
/// Rule numbers refer to docs/internals/replication.md.
/// </summary>
internal sealed class LearnerLag
{
    /// <summary>The value of <see cref="Ticks"/> when the lag is too large to be counted.</summary>
    public const int TooFar = int.MaxValue;

    private LogPosition _replicated;
    private LogPosition _mark;
    private int _markTicks = TooFar;

    /// <summary>The learner has everything that the leader had this many ticks ago, or <see cref="TooFar"/>.</summary>
    public int Ticks { get; private set; } = TooFar;

    /// <summary>False when ticks change nothing: the learner is caught up, or already too far behind.</summary>
    public bool NeedsTick(LogPosition appended) => _replicated < appended && _markTicks != TooFar;

    /// <summary>Records the learner's position, while the leader's log ends at <paramref name="appended"/>.</summary>
    public void Report(LogPosition replicated, LogPosition appended)
    {
        _replicated = replicated;
        if (replicated >= _mark)
        {
            Ticks = replicated >= appended ? 0 : _markTicks;
            _mark = appended;
            _markTicks = 0;
        }
    }

    /// <summary>Counts a tick, up to <paramref name="ticksMax"/>.</summary>
    public void Tick(LogPosition appended, int ticksMax)
    {
        if (_replicated < appended)
        {
            Ticks = Ticks < ticksMax ? Ticks + 1 : TooFar;
            _markTicks = _markTicks < ticksMax ? _markTicks + 1 : TooFar;
        }
    }
}
