using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>Holds the store for a node's table views, opened on first use, and schedules work on them. Thread-safe.</summary>
internal sealed class TableHost(Func<ITableStore> open, IBrokerThreads threads) : IDisposable
{
    private readonly Lock _gate = new();
    private ITableStore? _store;
    private bool _isClosed;

    /// <summary>Returns false for deleted topics, whose data is dropped when the store opens.</summary>
    public Func<TopicId, bool> IsKnown { get; set; } = static _ => true;

    /// <summary>The store; null when the node is stopping.</summary>
    /// <exception cref="DiskException">It cannot be opened.</exception>
    public ITableStore? Store
    {
        get
        {
            ITableStore? store = Volatile.Read(ref _store);
            return store ?? Open();
        }
    }

    /// <summary>Runs work for a view on a background thread.</summary>
    public void Start(Action work) => threads.Start(() =>
    {
        work();
        return Task.CompletedTask;
    });

    /// <summary>Drops a deleted topic's data. If the store is not open, that happens when it opens.</summary>
    public void Forget(TopicId topic, int partitions)
    {
        if (Volatile.Read(ref _store) is not { } store)
        {
            return;
        }

        try
        {
            for (int i = 0; i < partitions; i++)
            {
                Drop(store, new PartitionId(topic, i));
            }
        }
        catch (DiskException)
        {
            // Swept at the next opening: the topic is unknown then.
        }
    }

    /// <summary>Drops a deleted replica's data. Leftovers are never mistaken for the view of a recreated replica.</summary>
    public void Forget(PartitionId partition)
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
            // This only wastes space, until the topic is deleted.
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
            foreach ((byte[] key, _) in store.Scan(TableKeys.Marks, [], int.MaxValue, long.MaxValue))
            {
                PartitionId partition = TableKeys.PartitionOf(key);
                if (!IsKnown(partition.Topic))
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
        store.Write(new StateBatch().Delete(TableKeys.Mark(partition)));
    }
}
