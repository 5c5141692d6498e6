namespace LogBroker.Replication;

/// <summary>
/// Waits for a condition on this node, such as a partition having a leader. Conditions are checked once per tick on the tick thread, so
/// they must be cheap. Any thread may wait; stopping the broker ends all waits.
/// </summary>
public sealed class TickWatches(LocalNode self, ChangeLock changes)
{
    private readonly List<Watch> _watches = [];

    /// <summary>Completes with true when a condition holds at a tick, with false when it does not in time.</summary>
    public Task<bool> Until(Func<bool> holds, int waitMs)
    {
        var done = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (holds())
        {
            done.SetResult(true);
            return done.Task;
        }

        lock (_watches)
        {
            _watches.Add(new Watch(holds, self.MonotonicMs + waitMs, done));
        }

        return done.Task;
    }

    public void Tick()
    {
        lock (_watches)
        {
            for (int i = 0; i < _watches.Count; i++)
            {
                Watch watch = _watches[i];
                bool holds = watch.Holds();
                if (holds || self.MonotonicMs >= watch.UntilMs || changes.IsStopping)
                {
                    watch.Done.TrySetResult(holds);
                    _watches.RemoveAt(i--);
                }
            }
        }
    }

    private readonly record struct Watch(Func<bool> Holds, long UntilMs, TaskCompletionSource<bool> Done);
}
