namespace LogBroker.Storage;

/// <summary>Materialized tables in memory, gone with the process; for simulations and throw-away brokers. Thread-safe.</summary>
public sealed class MemoryTableStore : ITableStore
{
    private readonly Lock _gate = new();
    private readonly SortedList<byte[], byte[]> _values = new(StateKeyOrder.Instance);

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        lock (_gate)
        {
            int at = LowerBound(key);
            return at < _values.Count && _values.GetKeyAtIndex(at).AsSpan().SequenceEqual(key) ? [.. _values.GetValueAtIndex(at)] : null;
        }
    }

    public bool Has(ReadOnlySpan<byte> key)
    {
        lock (_gate)
        {
            int at = LowerBound(key);
            return at < _values.Count && _values.GetKeyAtIndex(at).AsSpan().SequenceEqual(key);
        }
    }

    public void Write(StateBatch batch)
    {
        lock (_gate)
        {
            batch.ApplyTo(_values);
        }
    }

    public void Clear(ReadOnlySpan<byte> prefix)
    {
        lock (_gate)
        {
            int at = LowerBound(prefix);
            while (at < _values.Count && _values.GetKeyAtIndex(at).AsSpan().StartsWith(prefix))
            {
                _values.RemoveAt(at);
            }
        }
    }

    public IReadOnlyList<KeyValuePair<byte[], byte[]>> Scan(
        ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> after, int entriesMax, long bytesMax)
    {
        lock (_gate)
        {
            var found = new List<KeyValuePair<byte[], byte[]>>();
            long bytes = 0;
            bool resumes = after.SequenceCompareTo(prefix) >= 0;
            for (int at = LowerBound(resumes ? after : prefix); at < _values.Count && found.Count < entriesMax && bytes < bytesMax; at++)
            {
                byte[] key = _values.GetKeyAtIndex(at);
                if (resumes && key.AsSpan().SequenceEqual(after))
                {
                    continue;
                }

                if (!key.AsSpan().StartsWith(prefix))
                {
                    break;
                }

                byte[] value = _values.GetValueAtIndex(at);
                found.Add(new([.. key], [.. value]));
                bytes += key.Length + value.Length;
            }

            return found;
        }
    }

    public void Dispose()
    {
    }

    private int LowerBound(ReadOnlySpan<byte> key)
    {
        int low = 0;
        int high = _values.Count;
        while (low < high)
        {
            int middle = (low + high) / 2;
            if (_values.GetKeyAtIndex(middle).AsSpan().SequenceCompareTo(key) < 0)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }
}
