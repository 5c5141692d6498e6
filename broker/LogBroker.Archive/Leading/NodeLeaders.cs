namespace LogBroker.Archive;

/// <summary>The work of the partitions that this node leads, in the order in which it began. Thread-safe.</summary>
public sealed class NodeLeaders
{
    private readonly SortedDictionary<int, LeaderWork> _byReplica = [];
    private volatile LeaderWork[]? _all = [];

    public LeaderWork[] All
    {
        get
        {
            lock (_byReplica)
            {
                return _all ??= [.. _byReplica.Values];
            }
        }
    }

    public LeaderWork? Of(PartitionReplica replica)
    {
        lock (_byReplica)
        {
            return _byReplica.GetValueOrDefault(replica.Number);
        }
    }

    /// <summary>Closes one work of a replica, and starts another. Either may be null.</summary>
    internal void Replace(LeaderWork? ended, LeaderWork? begun)
    {
        ended?.Close();
        lock (_byReplica)
        {
            if (ended is not null && _byReplica.GetValueOrDefault(ended.Replica.Number) == ended)
            {
                _byReplica.Remove(ended.Replica.Number);
            }

            if (begun is not null)
            {
                _byReplica[begun.Replica.Number] = begun;
            }

            _all = null;
        }

        begun?.Wake();
    }
}
