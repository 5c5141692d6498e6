using LogBroker.Protocol;

namespace LogBroker.Queues;

/// <summary>The clock, the memory budget and the connections that all queues of a node share. Thread-safe.</summary>
public sealed class QueueNode(LocalNode self, QueueSettings settings, ClusterView cluster, QueueCalls calls, QueueCounters counters)
{
    private long _advancedMs;
    private long _memoryBytes;
    private int _partitionsWithState;

    internal LocalNode Self => self;

    internal QueueSettings Settings => settings;

    internal ClusterView Cluster => cluster;

    public QueueCalls Calls => calls;

    internal QueueCounters Counters => counters;

    /// <summary>Set before the broker starts.</summary>
    internal QueueFeature Feature { get; set; } = null!;

    /// <summary>See <see cref="IQueues.UseFilters"/>.</summary>
    internal Func<SearchExpression, IScanFilter>? OpenFilter { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The time for schedules, backoff and expiry, in Unix milliseconds.</summary>
    internal long NowMs => self.EarliestClockMs + Volatile.Read(ref _advancedMs);

    internal long MemoryBytes => Volatile.Read(ref _memoryBytes);

    internal void AdvanceClock(long ms) => Interlocked.Add(ref _advancedMs, ms);

    /// <summary>Records a change in the size of one partition's state.</summary>
    internal void OnMemoryChanged(long bytesBefore, long bytes)
    {
        if (bytes != bytesBefore)
        {
            Interlocked.Add(ref _memoryBytes, bytes - bytesBefore);
            Interlocked.Add(ref _partitionsWithState, Math.Sign(bytes) - Math.Sign(bytesBefore));
        }
    }

    /// <summary>
    /// True if a partition with this much state must stop its cursor (Q13): at a quarter of the budget, or at an equal share of it once
    /// the budget is used up. So large backlogs in some queues do not stop the others.
    /// </summary>
    internal bool IsMemoryFull(long partitionBytes) => partitionBytes >= settings.MemoryBytesMax / 4
        || (MemoryBytes >= settings.MemoryBytesMax && partitionBytes * Volatile.Read(ref _partitionsWithState) >= settings.MemoryBytesMax);
}
