using LogBroker.Storage;

namespace LogBroker.TestKit;

/// <summary>
/// A store of materialized tables that outlives processes. A power cut loses its newest batches, in order and each atomically, as the
/// contract allows. Deterministic; not thread-safe.
/// </summary>
internal sealed class SimTableStore : ITableStore, ISimulatedDevice
{
    /// <summary>All but this many of the newest batches are durable.</summary>
    private const int UnsyncedMax = 24;

    private readonly Queue<Action<MemoryTableStore>> _unsynced = new();
    private readonly SimMachine _machine;
    private MemoryTableStore _durable = new();
    private MemoryTableStore _seen = new();

    public SimTableStore(SimMachine machine)
    {
        _machine = machine;
        machine.Add(this);
    }

    public byte[]? Get(ReadOnlySpan<byte> key) => _seen.Get(key);

    public bool Has(ReadOnlySpan<byte> key) => _seen.Has(key);

    public void Write(StateBatch batch) => Do(store => store.Write(batch));

    public void Clear(ReadOnlySpan<byte> prefix)
    {
        byte[] cleared = prefix.ToArray();
        Do(store => store.Clear(cleared));
    }

    public IReadOnlyList<KeyValuePair<byte[], byte[]>> Scan(
        ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> after, int entriesMax, long bytesMax) =>
        _seen.Scan(prefix, after, entriesMax, bytesMax);

    public void Crash(LossMode mode, Random random)
    {
        if (mode == LossMode.KeepAll || _unsynced.Count == 0)
        {
            return;
        }

        int kept = mode == LossMode.LoseUnsynced ? 0 : random.Next(_unsynced.Count + 1);
        for (; kept > 0; kept--)
        {
            _unsynced.Dequeue()(_durable);
        }

        _unsynced.Clear();
        _seen = new MemoryTableStore();
        var all = new StateBatch();
        foreach ((byte[] key, byte[] value) in All(_durable))
        {
            all.Put(key, value);
        }

        _seen.Write(all);
    }

    /// <summary>Takes a snapshot of the store.</summary>
    public IReadOnlyList<KeyValuePair<byte[], byte[]>> Copy() => All(_seen);

    /// <summary>Durably replaces the contents with a snapshot.</summary>
    public void Restore(IReadOnlyList<KeyValuePair<byte[], byte[]>> copy)
    {
        Wipe();
        foreach (MemoryTableStore store in new[] { _durable, _seen })
        {
            var all = new StateBatch();
            foreach ((byte[] key, byte[] value) in copy)
            {
                all.Put(key, value);
            }

            store.Write(all);
        }
    }

    /// <summary>Loses everything.</summary>
    public void Wipe()
    {
        _unsynced.Clear();
        (_durable, _seen) = (new MemoryTableStore(), new MemoryTableStore());
    }

    /// <summary>Does nothing, because the contents outlive the process.</summary>
    public void Dispose()
    {
    }

    private static IReadOnlyList<KeyValuePair<byte[], byte[]>> All(MemoryTableStore store) =>
        store.Scan([], [], int.MaxValue, long.MaxValue);

    private void Do(Action<MemoryTableStore> change)
    {
        bool stops = _machine.StopsAtNext("write of a table");
        change(_seen);
        _unsynced.Enqueue(change);
        if (stops)
        {
            throw _machine.Stopped();
        }

        if (_unsynced.Count > UnsyncedMax)
        {
            _unsynced.Dequeue()(_durable);
        }
    }
}
