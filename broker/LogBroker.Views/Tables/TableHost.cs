using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Views;

/// <summary>Attaches a table to each replica, opens the tables' shared store on first use, and schedules their work. Thread-safe.</summary>
public sealed class TableHost(Func<ITableStore> open, IBrokerThreads threads, ClusterView cluster, ClusterMetrics metrics)
    : IReplicaPlugin, IDisposable
{
    private readonly Lock _gate = new();
    private readonly ColdReads? _workers = threads.Cold is null ? null : new ColdReads("tables");
    private ITableStore? _store;
    private bool _isClosed;

    internal ClusterMetrics Metrics => metrics;

    /// <summary>The store; null when the node is stopping.</summary>
    /// <exception cref="DiskException">It cannot be opened.</exception>
    internal ITableStore? Store
    {
        get
        {
            ITableStore? store = Volatile.Read(ref _store);
            return store ?? Open();
        }
    }

    /// <summary>Runs work for a view in the background. It reads the log and writes the store, so it stays off the thread pool.</summary>
    internal void Start(Action work) => threads.Start(() =>
    {
        if (_workers is not null)
        {
            return _workers.Run(work);
        }

        work();
        return Task.CompletedTask;
    });

    public void Attach(PartitionReplica replica)
    {
        var table = new ReplicaTable(replica, this);
        replica.Hooks.Add(table);
        replica.Hooks.AddCheck(new AppendConditions(replica, table, this));
    }

    /// <summary>Drops a deleted replica's data. Leftovers are never mistaken for the view of a recreated replica.</summary>
    public void OnDeleted(PartitionId partition)
    {
        try
        {
            if (Volatile.Read(ref _store) is { } store)
            {
                Drop(store, partition);
            }
        }
        catch (DiskException)
        {
            // This only wastes space: the data of unknown topics is dropped when the store opens.
        }
    }

    /// <summary>Closes the store; later uses throw <see cref="ObjectDisposedException"/>.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isClosed = true;
            _store?.Dispose();
            Volatile.Write(ref _store, null);
        }

        _workers?.Dispose();
    }

    private ITableStore? Open()
    {
        lock (_gate)
        {
            if (_isClosed || _store is not null)
            {
                return _store;
            }

            ITableStore store = open();
            foreach ((byte[] key, _) in store.Scan(TableKeys.Checkpoints, [], int.MaxValue, long.MaxValue))
            {
                PartitionId partition = TableKeys.PartitionOf(key);
                if (cluster.Hosted.Catalog.Find(partition.Topic) is null)
                {
                    Drop(store, partition);
                }
            }

            Volatile.Write(ref _store, store);
            return store;
        }
    }

    private static void Drop(ITableStore store, PartitionId partition)
    {
        store.Clear(TableKeys.Entry(partition, []));
        store.Write(new StateBatch().Delete(TableKeys.Checkpoint(partition)));
    }
}
