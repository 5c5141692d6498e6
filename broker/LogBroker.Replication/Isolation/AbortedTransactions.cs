using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>An aborted transaction that has records in a partition.</summary>
/// <param name="Producer">Its producer.</param>
/// <param name="First">The offset of its first record.</param>
/// <param name="MarkerAt">The offset of its abort marker.</param>
/// <param name="StableAfter">The last stable offset after the marker: no transaction that ends later begins before it.</param>
internal readonly record struct AbortedTransaction(ProducerId Producer, Offset First, Offset MarkerAt, Offset StableAfter)
{
    /// <summary>True for the transaction's batches, but not its marker; needs only the header.</summary>
    public bool Includes(RecordBatch batch) =>
        batch.ProducerId == Producer && batch.IsTransactional && batch.BaseOffset >= First && batch.BaseOffset < MarkerAt;
}

/// <summary>
/// The aborted transactions of a partition, in the order of their markers. A value never changes, so any thread may read it. Copies share
/// one array, so call <see cref="Add"/> only on the newest.
/// </summary>
internal readonly struct AbortedTransactions
{
    private readonly AbortedTransaction[]? _items;
    private readonly int _count;

    private AbortedTransactions(AbortedTransaction[] items, int count) => (_items, _count) = (items, count);

    public ReadOnlySpan<AbortedTransaction> All => _items.AsSpan(0, _count);

    public AbortedTransactions Add(AbortedTransaction transaction)
    {
        AbortedTransaction[]? items = _items;
        if (items is null || items.Length == _count)
        {
            Array.Resize(ref items, Math.Max(4, 2 * _count));
        }

        items[_count] = transaction;
        return new AbortedTransactions(items, _count + 1);
    }

    /// <summary>The transactions whose marker is at or after an offset.</summary>
    public ReadOnlySpan<AbortedTransaction> From(Offset offset)
    {
        ReadOnlySpan<AbortedTransaction> all = All;
        (int low, int high) = (0, all.Length);
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            (low, high) = all[middle].MarkerAt < offset ? (middle + 1, high) : (low, middle);
        }

        return all[low..];
    }

    public AbortedTransactions WithoutThoseBefore(Offset offset) =>
        From(offset) is var kept && kept.Length < _count ? new AbortedTransactions(kept.ToArray(), kept.Length) : this;

    /// <summary>The transactions that overlap a range of offsets, in the order of their markers; null if there are none.</summary>
    public List<AbortedTransaction>? Overlapping(Offset from, Offset next)
    {
        List<AbortedTransaction>? found = null;
        foreach (AbortedTransaction transaction in From(from))
        {
            if (transaction.First < next)
            {
                (found ??= []).Add(transaction);
            }

            if (transaction.StableAfter >= next)
            {
                break;
            }
        }

        return found;
    }

    /// <summary>True if a batch belongs to an aborted transaction; needs only the header.</summary>
    public bool Include(RecordBatch batch)
    {
        foreach (AbortedTransaction transaction in batch.IsTransactional ? From(batch.BaseOffset) : [])
        {
            if (transaction.Producer == batch.ProducerId || transaction.StableAfter > batch.BaseOffset)
            {
                return transaction.Includes(batch);
            }
        }

        return false;
    }
}
