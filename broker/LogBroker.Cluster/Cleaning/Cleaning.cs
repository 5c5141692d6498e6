using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// Compacts a node's logs one at a time, starting with the dirtiest that is due. A tick picks a replica, its loop plans, the cleaner thread
/// reads and writes, and the loop installs the result. Thread-safe.
/// </summary>
internal sealed class Cleaning : IDisposable
{
    private readonly LogEnvironment _logs;
    private readonly IBrokerThreads _threads;
    private readonly BrokerSettings _settings;
    private readonly CancellationTokenSource _stop = new();
    private readonly CancellationToken _stopped;
    private readonly LogCleaner _cleaner;
    private int _isBusy;
    private int _mayBeDue;
    private long _checkedMs = long.MinValue / 2;

    public Cleaning(LogEnvironment logs, IBrokerThreads threads, BrokerSettings settings)
    {
        _logs = logs;
        _threads = threads;
        _settings = settings;
        _stopped = _stop.Token;
        _cleaner = new LogCleaner(logs, settings.CleanerMapBytes);
    }

    /// <summary>Periodically checks for dirty logs, and starts a compaction if one is due and none runs. On the tick thread.</summary>
    public void Tick(IEnumerable<PartitionReplica> replicas, long nowMs)
    {
        if (Volatile.Read(ref _isBusy) != 0 || _stopped.IsCancellationRequested)
        {
            return;
        }

        if (nowMs - _checkedMs >= _settings.CleanerIntervalMs)
        {
            _checkedMs = nowMs;
            foreach (PartitionReplica replica in replicas)
            {
                if (replica.Topic.Config.IsCompacted)
                {
                    replica.Compaction.Check(this);
                }
            }
        }

        if (Interlocked.Exchange(ref _mayBeDue, 0) == 0)
        {
            return;
        }

        PartitionReplica? dirtiest = null;
        foreach (PartitionReplica replica in replicas)
        {
            if (replica.Compaction.Dirt.IsDue && (dirtiest is null || replica.Compaction.Dirt.Ratio > dirtiest.Compaction.Dirt.Ratio))
            {
                dirtiest = replica;
            }
        }

        if (dirtiest is not null && Interlocked.Exchange(ref _isBusy, 1) == 0)
        {
            MarkDue(); // it may not be the only one
            dirtiest.Compaction.Begin(this);
        }
    }

    /// <summary>Signals that a log is due. Without this signal, ticks do not search for the dirtiest log.</summary>
    public void MarkDue() => Volatile.Write(ref _mayBeDue, 1);

    /// <summary>Runs a plan on the cleaner thread; <paramref name="done"/> gets the result, or null.</summary>
    public void Run(CompactionPlan plan, Action<CompactionResult?> done)
    {
        void Work() => done(_cleaner.Run(plan, new CleanerThrottle(_logs.Time, _settings.CleanerBytesPerSecond, _stopped)));
        if (!_threads.TryStartCleaning(Work))
        {
            Work(); // already cancelled, so this only releases the segments
        }
    }

    /// <summary>Another compaction may begin.</summary>
    public void End() => Volatile.Write(ref _isBusy, 0);

    /// <summary>Cancels a running compaction, leaving the log unchanged.</summary>
    public void Stop() => _stop.Cancel();

    /// <inheritdoc/>
    public void Dispose() => _stop.Dispose();
}
