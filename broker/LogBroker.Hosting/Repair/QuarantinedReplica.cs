using System.Collections.Concurrent;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Hosting;

/// <summary>A closed replica that waits for its repair. Only the running attempt changes it.</summary>
/// <param name="Id">Its partition.</param>
/// <param name="Hosted">Replaced when the replica is opened, deleted or recovered.</param>
/// <param name="SinceMs">When the partition was first found quarantined, in monotonic time.</param>
internal sealed record QuarantinedReplica(PartitionId Id, HostedPartition Hosted, long SinceMs)
{
    /// <summary>The batch that no replica could send. Attempts ask for it before they write the segment again.</summary>
    public LogPosition? Missing { get; set; }

    /// <summary>When an attempt last read the damaged segment, in monotonic time.</summary>
    public long ReadMs { get; set; }
}

/// <summary>Runs work on the files of quarantined replicas. Thread-safe.</summary>
public sealed class QuarantinedFiles(LogEnvironment logs, ChangeLock changes, ClusterView cluster, LogScans scans)
{
    private readonly ConcurrentDictionary<PartitionId, bool> _busy = new();

    /// <summary>Runs a change of several steps, unless another one of the partition is running. Returns false in that case.</summary>
    internal async Task<bool> TryRunAlone(PartitionId partition, Func<Task> change)
    {
        if (!_busy.TryAdd(partition, true))
        {
            return false;
        }

        try
        {
            await change();
            return true;
        }
        finally
        {
            _busy.TryRemove(partition, out _);
        }
    }

    /// <summary>False if the replica was deleted or recovered meanwhile.</summary>
    internal bool IsCurrent(QuarantinedReplica replica) => ReferenceEquals(cluster.HostedOrQuarantined.Find(replica.Id), replica.Hosted);

    /// <summary>Runs work on the thread of the scans. A failed write or sync ends the process; other disk failures are thrown.</summary>
    /// <exception cref="OperationCanceledException">The replica is no longer current, or the node is stopping.</exception>
    internal async Task<T> Run<T>(QuarantinedReplica replica, Func<T> work)
    {
        Task<T>? started = null;
        await changes.Run(() =>
        {
            if (IsCurrent(replica))
            {
                started = scans.Start(replica.Id, () => RunOrExit(replica, work));
            }

            return Task.CompletedTask;
        });
        return await (started ?? throw new OperationCanceledException());
    }

    /// <inheritdoc cref="Run{T}"/>
    internal Task Run(QuarantinedReplica replica, Action work) => Run(replica, () =>
    {
        work();
        return true;
    });

    private T RunOrExit<T>(QuarantinedReplica replica, Func<T> work)
    {
        try
        {
            return work();
        }
        catch (DiskFailedException e)
        {
            logs.Fatal.Fail($"repair of partition {replica.Id}", e);
            throw;
        }
    }
}
