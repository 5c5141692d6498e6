using System.Collections.Concurrent;

namespace LogBroker.Replication;

/// <summary>
/// The replicas that need ticks. The others sleep and are skipped: a replica's needs change only when its partition's loop polls it, and
/// that poll wakes it. Used only from the tick thread.
/// </summary>
public sealed class AwakeReplicas
{
    private readonly ConcurrentQueue<PartitionReplica> _woken = new();
    private readonly List<PartitionReplica> _visiting = [];
    private readonly HashSet<PartitionReplica> _awake = [];

    /// <summary>Includes the replicas in the next visit, because external state has changed.</summary>
    public void Wake(IEnumerable<PartitionReplica> replicas) => _awake.UnionWith(replicas);

    /// <summary>Visits each replica that is awake and not stopped. A replica goes to sleep unless the callback returns true.</summary>
    public void Visit(Func<PartitionReplica, bool> staysAwake)
    {
        while (_woken.TryDequeue(out PartitionReplica? woken))
        {
            _awake.Add(woken);
        }

        _visiting.AddRange(_awake);
        _awake.Clear();
        foreach (PartitionReplica replica in _visiting)
        {
            // Register before the visit, so that a poll that the visit misses wakes the replica again.
            replica.Scheduler.AfterNextPoll(() => _woken.Enqueue(replica));
            if (!replica.IsStopped && staysAwake(replica))
            {
                _awake.Add(replica);
            }
        }

        _visiting.Clear();
    }
}
