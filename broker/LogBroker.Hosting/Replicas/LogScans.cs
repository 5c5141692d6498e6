using LogBroker.Protocol;

namespace LogBroker.Hosting;

/// <summary>
/// Scans and repairs the logs of quarantined replicas, one at a time. That may take minutes, so it runs on a thread of its own, and without
/// the <see cref="ChangeLock"/>. Thread-safe.
/// Invariant: a change ends a partition's scans before it opens or deletes that partition's files.
/// </summary>
public sealed class LogScans(IBrokerThreads threads, ChangeLock changes)
{
    private readonly Lock _gate = new();
    private readonly List<Scan> _queued = [];
    private Scan? _latest; // running or finished

    /// <summary>Queues work on the files of a quarantined replica. Call it under the change lock, and await it outside.</summary>
    internal Task<T> Start<T>(PartitionId partition, Func<T> work) => Queue(partition, work);

    /// <summary>Queues short work that changes no log, and whose files may change. It is cancelled when the broker stops.</summary>
    internal Task<T> Read<T>(Func<T> work) =>
        Queue(partition: null, () => changes.IsStopping ? throw new OperationCanceledException() : work());

    /// <summary>Cancels the partition's queued scans, and completes when none of it runs.</summary>
    internal Task End(PartitionId partition) => End(scan => scan.Partition == partition);

    public Task EndAll() => End(_ => true);

    private Task<T> Queue<T>(PartitionId? partition, Func<T> work)
    {
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        var scan = new Scan(partition, result.Task, result.SetCanceled);
        lock (_gate)
        {
            _queued.Add(scan);
        }

        threads.StartScan(() =>
        {
            try
            {
                if (TryBegin(scan))
                {
                    result.SetResult(work());
                }
            }
            catch (Exception e)
            {
                result.SetException(e);
            }
        });
        return result.Task;
    }

    private Task End(Predicate<Scan> isAffected)
    {
        lock (_gate)
        {
            foreach (Scan scan in _queued.FindAll(isAffected))
            {
                _queued.Remove(scan);
                scan.Cancel();
            }

            return _latest is { Result.IsCompleted: false } running && isAffected(running) ? running.Result : Task.CompletedTask;
        }
    }

    private bool TryBegin(Scan scan)
    {
        lock (_gate)
        {
            if (!_queued.Remove(scan))
            {
                return false;
            }

            _latest = scan;
            return true;
        }
    }

    private sealed record Scan(PartitionId? Partition, Task Result, Action Cancel);
}
