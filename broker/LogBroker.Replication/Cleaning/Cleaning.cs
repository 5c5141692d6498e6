using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// Compacts a node's logs one at a time, starting with the dirtiest that is due. A tick picks a replica, its loop plans, the cleaner thread
/// reads and writes, and the loop installs the result. Thread-safe.
/// </summary>
public sealed class Cleaning(LocalNode self, LogEnvironment logs, IBrokerThreads threads, Func<IEnumerable<PartitionReplica>> replicas)
    : IReplicaPlugin
{
    private readonly CancellationTokenSource _stop = new(); // has no timer or wait handle, so there is nothing to dispose
    private readonly LogCleaner _cleaner = new(logs, self.Settings.CleanerMapBytes);
    private int _isBusy;
    private int _mayBeDue;
    private long _checkedMs = long.MinValue / 2;

    public void Attach(PartitionReplica replica)
    {
        replica.Hooks.Add(new ReplicaCompaction(replica, this));
        replica.Hooks.Add(new CompactionWatermark(replica));
    }

    /// <summary>Periodically checks for dirty logs, and starts a compaction if one is due and none runs.</summary>
    public void Tick()
    {
        if (_stop.IsCancellationRequested)
        {
            return;
        }

        if (self.MonotonicMs - _checkedMs >= self.Settings.CleanerIntervalMs)
        {
            _checkedMs = self.MonotonicMs;
            foreach (PartitionReplica replica in replicas().Where(r => r.Topic.Config.IsCompacted))
            {
                ReplicaCompaction.Of(replica).Check();
            }
        }

        if (Volatile.Read(ref _isBusy) == 0
            && Interlocked.Exchange(ref _mayBeDue, 0) != 0
            && replicas().Select(ReplicaCompaction.Of).Where(c => c.MayBegin).MaxBy(c => c.DirtyStats.Ratio) is { } dirtiest
            && Interlocked.Exchange(ref _isBusy, 1) == 0)
        {
            MarkDue(); // it may not be the only one
            dirtiest.Begin();
        }
    }

    /// <summary>Signals that a log is due. Without this signal, ticks do not search for the dirtiest log.</summary>
    internal void MarkDue() => Volatile.Write(ref _mayBeDue, 1);

    /// <summary>Runs a compaction plan on the cleaner thread; <paramref name="done"/> gets the result, or null.</summary>
    internal void Run(CompactionPlan plan, Action<CompactionResult?> done)
    {
        void Work() => done(_cleaner.Run(plan, new CleanerThrottle(logs.Time, self.Settings.CleanerBytesPerSecond, _stop.Token)));
        if (!threads.TryStartCleaning(Work))
        {
            Work(); // already cancelled, so this only releases the segments
        }
    }

    /// <summary>Allows the next compaction to begin.</summary>
    internal void OnFinished() => Volatile.Write(ref _isBusy, 0);

    /// <summary>Cancels a running compaction, leaving the log unchanged.</summary>
    public void Stop() => _stop.Cancel();
}
