using Microsoft.Extensions.Logging;

namespace LogBroker.Coordinators;

/// <summary>
/// Logs one summary line for the groups that this node has taken over, because dozens of coordinators start together at startup or after
/// another node fails. Thread-safe.
/// </summary>
internal sealed class TakeoverSummary(ILogger log)
{
    /// <summary>The line is written when no coordinator has started for this long.</summary>
    public const int QuietMs = 1_000;

    private readonly Lock _lock = new();
    private int _groups;
    private int _partitions;
    private long _lastMs;

    /// <summary>Counts a started coordinator and its groups.</summary>
    public void Add(int groups, long nowMs)
    {
        lock (_lock)
        {
            _groups += groups;
            _partitions++;
            _lastMs = nowMs;
        }
    }

    /// <summary>Writes the line when it is due.</summary>
    public void Tick(long nowMs)
    {
        int groups, partitions;
        lock (_lock)
        {
            if (_partitions == 0 || nowMs - _lastMs < QuietMs)
            {
                return;
            }

            groups = _groups;
            partitions = _partitions;
            _groups = 0;
            _partitions = 0;
        }

        GroupLog.GroupsTakenOver(log, groups, partitions);
    }
}
