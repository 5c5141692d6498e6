namespace LogBroker.Queues;

/// <summary>The clock, the memory budget and the connections that all queues of a node share. Thread-safe.</summary>
internal sealed class QueueNode(LocalNode self, QueueSettings settings, ClusterView cluster, QueueCalls calls, QueueCounters counters)
{
    private long _advancedMs;
    private long _memoryBytes;

    public LocalNode Self => self;

    public QueueSettings Settings => settings;

    public ClusterView Cluster => cluster;

    public QueueCalls Calls => calls;

    public QueueCounters Counters => counters;

    /// <summary>The time for schedules and backoff, in Unix milliseconds. It follows a large forward jump only after a delay.</summary>
    public long NowMs => self.DeletionClockMs + Volatile.Read(ref _advancedMs);

    public long MemoryBytes => Volatile.Read(ref _memoryBytes);

    public void AdvanceClock(long ms) => Interlocked.Add(ref _advancedMs, ms);

    public void AddMemory(long bytes) => Interlocked.Add(ref _memoryBytes, bytes);

    /// <summary>True if a partition with this much state must stop its cursor (Q13). A small one never does, whatever others use.</summary>
    public bool IsMemoryFull(long partitionBytes) =>
        partitionBytes >= settings.MemoryBytesMax / (MemoryBytes >= settings.MemoryBytesMax ? 4_096 : 4);
}
