namespace LogBroker.Cluster;

/// <summary>
/// Derives the condition of this node from its stalls and its free space. Each relapse doubles the recovery time and the tolerated
/// stall, so that leadership does not flap when every node is slow. No I/O; not thread-safe.
/// </summary>
internal sealed class ConditionTracker
{
    private const int SlowMs = 1_000;
    private const int StalledMs = 3_000;
    private const int RecoveryMs = 15_000;
    private const int RelapsesMax = 5;

    private long _nowMs;
    private long _slowUntilMs;
    private long _unhealthyUntilMs;
    private long _recoveringUntilMs;
    private long _relapseUntilMs;
    private int _episodes;

    /// <summary>True while a stall is longer than tolerated.</summary>
    public bool IsStalled { get; private set; }

    /// <summary>Slow and unhealthy states linger briefly, because even a slow disk occasionally completes a sync.</summary>
    public NodeCondition Condition
    {
        get
        {
            if (_nowMs < _unhealthyUntilMs)
            {
                return NodeCondition.Unhealthy;
            }

            if (_nowMs < _slowUntilMs)
            {
                return NodeCondition.Slow;
            }

            return _nowMs < _recoveringUntilMs ? NodeCondition.Recovering : NodeCondition.Healthy;
        }
    }

    public void Tick(int tickMs, long stallMs, bool isFull, bool isNearlyFull)
    {
        bool wasUnhealthy = Condition == NodeCondition.Unhealthy;
        _nowMs += tickMs;
        if (_nowMs >= _relapseUntilMs)
        {
            _episodes = 0;
        }

        IsStalled = stallMs >= (IsStalled ? StalledMs : StalledMs << Math.Max(0, _episodes - 1));
        if (stallMs >= SlowMs || isNearlyFull)
        {
            _slowUntilMs = _nowMs + StalledMs;
        }

        if (IsStalled || isFull)
        {
            if (!wasUnhealthy)
            {
                _episodes = Math.Min(_episodes, RelapsesMax) + 1;
            }

            long recoveryMs = RecoveryMs << (_episodes - 1);
            _unhealthyUntilMs = _nowMs + StalledMs;
            _recoveringUntilMs = _nowMs + recoveryMs;
            _relapseUntilMs = _nowMs + (4 * recoveryMs);
        }
    }
}
