namespace LogBroker.Cluster;

/// <summary>
/// Runs the steps of the node's tick in the order in which they were added, on the tick thread or on a simulation's timers. No step may
/// block: a late tick makes the node look unreachable and causes elections.
/// </summary>
internal sealed class NodeTicks(LocalNode self, ChangeLock changes)
{
    private const int SingleNodeTickMs = 100;

    private readonly List<Action> _steps = [];
    private int _isTicking;

    public TimeSpan Interval => TimeSpan.FromMilliseconds(self.Settings.Cluster?.TickMs ?? SingleNodeTickMs);

    /// <summary>Call before the broker starts.</summary>
    public void Add(params ReadOnlySpan<Action> steps) => _steps.AddRange(steps);

    /// <summary>Does nothing while an earlier tick runs, or once the broker stops.</summary>
    public void Tick()
    {
        if (changes.IsStopping || Interlocked.Exchange(ref _isTicking, 1) != 0)
        {
            return;
        }

        try
        {
            foreach (Action step in _steps)
            {
                step();
            }
        }
        finally
        {
            Volatile.Write(ref _isTicking, 0);
        }
    }
}
