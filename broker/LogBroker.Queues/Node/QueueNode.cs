using LogBroker.Protocol;

namespace LogBroker.Queues;

/// <summary>The clock, the memory budget and the connections that all queues of a node share. Thread-safe.</summary>
internal sealed class QueueNode(LocalNode self, QueueSettings settings, ClusterView cluster, QueueCalls calls, QueueCounters counters)
{
    private long _advancedMs;
    private long _memoryBytes;
    private int _partitionsWithState;

    public LocalNode Self => self;

    public QueueSettings Settings => settings;

    public ClusterView Cluster => cluster;

    public QueueCalls Calls => calls;

    public QueueCounters Counters => counters;

    /// <summary>Set before the broker starts.</summary>
    public QueueFeature Feature { get; set; } = null!;

    /// <summary>See <see cref="IQueues.UseFilters"/>.</summary>
    public Func<SearchExpression, IScanFilter>? OpenFilter { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The time for schedules, backoff and expiry, in Unix milliseconds.</summary>
    public long NowMs => self.EarliestClockMs + Volatile.Read(ref _advancedMs);

    public long MemoryBytes => Volatile.Read(ref _memoryBytes);

    public void AdvanceClock(long ms) => Interlocked.Add(ref _advancedMs, ms);

    /// <summary>Records a change in the size of one partition's state.</summary>
    public void OnMemoryChanged(long bytesBefore, long bytes)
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
    public bool IsMemoryFull(long partitionBytes) => partitionBytes >= settings.MemoryBytesMax / 4
        || (MemoryBytes >= settings.MemoryBytesMax && partitionBytes * Volatile.Read(ref _partitionsWithState) >= settings.MemoryBytesMax);
}
