using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Scans and repairs the logs of quarantined replicas, one at a time. That may take minutes, so it runs on a thread of its own, and without
/// the <see cref="ChangeLock"/>. All methods are called under that lock.
/// Invariant: a change waits for a partition's scans before it opens or deletes that partition's files.
/// </summary>
internal sealed class LogScans(IBrokerThreads threads)
{
    /// <summary>The last scan of each partition. The earlier ones end before it.</summary>
    private readonly Dictionary<PartitionId, Task> _last = [];

    /// <summary>Queues work on the files of a quarantined replica. Await the result after releasing the lock.</summary>
    public Task<T> Start<T>(PartitionId partition, Func<T> scan)
    {
        foreach ((PartitionId id, Task earlier) in _last)
        {
            if (earlier.IsCompleted)
            {
                _last.Remove(id);
            }
        }

        Task<T> started = threads.Scan(scan);
        _last[partition] = started;
        return started;
    }

    public Task Finished(PartitionId partition) => _last.GetValueOrDefault(partition, Task.CompletedTask);

    public Task AllFinished() => threads.UntilAll([.. _last.Values]);
}
