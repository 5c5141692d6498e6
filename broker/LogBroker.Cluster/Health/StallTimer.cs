using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// Measures how long workers have had work without finishing any. It counts ticks, so a process that is paused or starved as a whole does
/// not look stalled. Owned by the tick thread.
/// </summary>
internal sealed class StallTimer(IReadOnlyList<IWorker> workers)
{
    private readonly (long Steps, long StalledMs)[] _seen = new (long, long)[workers.Count];

    /// <summary>Returns the longest stall that lasts until now, in milliseconds.</summary>
    public long Tick(int tickMs)
    {
        long longestMs = 0;
        for (int i = 0; i < _seen.Length; i++)
        {
            long steps = workers[i].StepsDone;
            _seen[i] = (steps, steps == _seen[i].Steps && workers[i].HasWork ? _seen[i].StalledMs + tickMs : 0);
            longestMs = Math.Max(longestMs, _seen[i].StalledMs);
        }

        return longestMs;
    }
}
