using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// Measures how long workers have had work without finishing any. It counts ticks, so a process that is paused or starved as a whole does
/// not look stalled. Used only from the tick thread.
/// </summary>
internal sealed class StallTimer(IReadOnlyList<IWorker> workers)
{
    private readonly (long Steps, long StalledMs)[] _lastSeen = new (long, long)[workers.Count];

    /// <summary>Returns the longest stall that lasts until now, in milliseconds.</summary>
    public long Tick(int tickMs)
    {
        long longestMs = 0;
        for (int i = 0; i < _lastSeen.Length; i++)
        {
            long steps = workers[i].StepsDone;
            _lastSeen[i] = (steps, steps == _lastSeen[i].Steps && workers[i].HasWork ? _lastSeen[i].StalledMs + tickMs : 0);
            longestMs = Math.Max(longestMs, _lastSeen[i].StalledMs);
        }

        return longestMs;
    }
}
