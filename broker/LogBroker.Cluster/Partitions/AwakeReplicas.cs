using System.Collections.Concurrent;

namespace LogBroker.Cluster;

/// <summary>
/// The replicas for which time may matter. The others sleep, and cost a tick nothing: what a replica wants changes only in a poll of it,
/// and a poll wakes it. Owned by the thread of ticks.
/// </summary>
internal sealed class AwakeReplicas
{
    private readonly ConcurrentQueue<PartitionReplica> _woken = new();
    private readonly List<PartitionReplica> _visiting = [];
    private readonly HashSet<PartitionReplica> _awake = [];

    /// <summary>Has replicas visited next time, because something outside of them has changed.</summary>
    public void Wake(PartitionReplica[] replicas) => _awake.UnionWith(replicas);

    /// <summary>Visits each replica that is awake and not stopped. It falls asleep unless the visit says true.</summary>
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
            // Before the visit: a poll that it does not see wakes the replica again.
            replica.Turns.AfterNextPoll(() => _woken.Enqueue(replica));
            if (!replica.IsStopped && staysAwake(replica))
            {
                _awake.Add(replica);
            }
        }

        _visiting.Clear();
    }
}
