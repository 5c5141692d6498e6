using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>An aborted transaction that has records in a partition.</summary>
/// <param name="Producer">Its producer.</param>
/// <param name="First">The offset of its first record.</param>
/// <param name="MarkerAt">The offset of its abort marker.</param>
/// <param name="StableAfter">The last stable offset after the marker: no transaction that ends later begins before it.</param>
public readonly record struct AbortedTransaction(ProducerId Producer, Offset First, Offset MarkerAt, Offset StableAfter)
{
    /// <summary>True for the transaction's batches, but not its marker; needs only the header.</summary>
    internal bool Includes(RecordBatch batch) =>
        batch.ProducerId == Producer && batch.IsTransactional && batch.BaseOffset >= First && batch.BaseOffset < MarkerAt;
}

/// <summary>
/// The aborted transactions of a partition, in the order of their markers. All but the newest are packed into blocks. A value never
/// changes, so any thread may read it. Copies share their arrays, so call <see cref="Add"/> only on the newest.
/// </summary>
public readonly struct AbortedTransactions
{
    private readonly ArraySegment<AbortedBlock> _blocks;
    private readonly ArraySegment<AbortedTransaction> _unpacked;

    /// <summary>Takes blocks, and the transactions that follow them.</summary>
    internal AbortedTransactions(ArraySegment<AbortedBlock> blocks, ArraySegment<AbortedTransaction> unpacked = default)
    {
        _blocks = blocks;
        _unpacked = unpacked;
    }

    internal ReadOnlySpan<AbortedBlock> Blocks => _blocks;

    /// <summary>The transactions after the blocks, which are too few for another one.</summary>
    internal ReadOnlySpan<AbortedTransaction> Unpacked => _unpacked;

    public bool IsEmpty => _blocks.Count == 0 && _unpacked.Count == 0;

    public AbortedTransactions Add(AbortedTransaction transaction)
    {
        ArraySegment<AbortedTransaction> unpacked = Append(_unpacked, transaction);
        return unpacked.Count < AbortedBlock.TransactionsMax
            ? new AbortedTransactions(_blocks, unpacked)
            : new AbortedTransactions(Append(_blocks, AbortedBlock.Pack(unpacked)));
    }

    /// <summary>The transactions whose marker is at or after an offset.</summary>
    internal Enumerator From(Offset offset) => new(Blocks[BlocksBefore(offset)..], Unpacked[UnpackedBefore(offset)..], offset);

    /// <summary>Drops the transactions whose marker is before an offset, except those that share a block with a later one.</summary>
    internal AbortedTransactions WithoutThoseBefore(Offset offset) =>
        new(Skip(_blocks, BlocksBefore(offset)), Skip(_unpacked, UnpackedBefore(offset)));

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
        if (!batch.IsTransactional)
        {
            return false;
        }

        foreach (AbortedTransaction transaction in From(batch.BaseOffset))
        {
            if (transaction.Producer == batch.ProducerId || transaction.StableAfter > batch.BaseOffset)
            {
                return transaction.Includes(batch);
            }
        }

        return false;
    }

    private static ArraySegment<T> Append<T>(ArraySegment<T> items, T item)
    {
        T[]? array = items.Array;
        if (array is null || array.Length == items.Count)
        {
            Array.Resize(ref array, Math.Max(4, 2 * items.Count));
        }

        array[items.Count] = item;
        return new ArraySegment<T>(array, 0, items.Count + 1);
    }

    private static ArraySegment<T> Skip<T>(ArraySegment<T> items, int count) => count == 0 ? items : items[count..].ToArray();

    private static int CountBefore<T>(ReadOnlySpan<T> items, Offset offset, Func<T, Offset> markerOf)
    {
        int low = 0;
        int high = items.Length;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (markerOf(items[middle]) < offset)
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

    private int BlocksBefore(Offset offset) => CountBefore(Blocks, offset, static block => block.LastMarkerAt);

    private int UnpackedBefore(Offset offset) => CountBefore(Unpacked, offset, static transaction => transaction.MarkerAt);

    /// <summary>Unpacks transactions one at a time, without allocating.</summary>
    internal ref struct Enumerator(ReadOnlySpan<AbortedBlock> blocks, ReadOnlySpan<AbortedTransaction> unpacked, Offset from)
    {
        private ReadOnlySpan<AbortedBlock> _blocks = blocks;
        private ReadOnlySpan<AbortedTransaction> _unpacked = unpacked;
        private int _at = AbortedBlock.FirstEntryAt;

        public AbortedTransaction Current { get; private set; }

        public readonly Enumerator GetEnumerator() => this;

        public bool MoveNext()
        {
            while (_blocks is [var block, ..])
            {
                AbortedTransaction previous = _at == AbortedBlock.FirstEntryAt ? default : Current;
                Current = block.Unpack(ref _at, previous);
                if (_at == block.Bytes.Length)
                {
                    _blocks = _blocks[1..];
                    _at = AbortedBlock.FirstEntryAt;
                }

                if (Current.MarkerAt >= from)
                {
                    return true;
                }
            }

            if (_unpacked.IsEmpty)
            {
                return false;
            }

            Current = _unpacked[0];
            _unpacked = _unpacked[1..];
            return true;
        }
    }
}
