using LogBroker.Protocol;

namespace LogBroker.TestKit;

/// <summary>
/// One branch of a partition's committed log. A partition has only one, unless durability=memory: then a power cut may lose the newest
/// records, and a new branch continues from the rest. Not thread-safe.
/// </summary>
internal sealed class SimLogBranch
{
    private readonly List<SimLogEntry> _records = [];

    public IReadOnlyList<SimLogEntry> Records => _records;

    /// <summary>Offset after the last record.</summary>
    public Offset End => _records.Count == 0 ? Offset.Zero : _records[^1].Position.Offset;

    /// <summary>The newest records by key, of a compacted topic.</summary>
    public SimFold Fold { get; } = new();

    /// <summary>For an abandoned branch, the epoch in which it was replaced.</summary>
    public Epoch LeftIn { get; set; }

    public SimTransactions Transactions { get; } = new();

    /// <summary>Adds a batch. Returns those whose records count from now on: itself, or the transaction that it commits.</summary>
    public IReadOnlyList<SimLogEntry> Add(SimLogEntry record)
    {
        _records.Add(record);
        return Transactions.Add(record);
    }

    /// <summary>True if a range of offsets holds nothing but aborted batches and abort markers.</summary>
    public bool IsAborted(Offset from, Offset next)
    {
        while (from < next && from < End && RecordBefore(from + 1) is var batch && Transactions.Commits(batch) == false)
        {
            from = batch.Position.Offset;
        }

        return from == next;
    }

    /// <summary>True if exactly this batch was committed at the offset.</summary>
    public bool Has(Offset baseOffset, ulong body) =>
        baseOffset >= Offset.Zero && baseOffset < End && RecordBefore(baseOffset + 1) is var there
        && there.BaseOffset == baseOffset && there.Body == body;

    /// <summary>True if a log matches this branch up to an offset.</summary>
    public bool IsOf(SimLogModel log, Offset upto) =>
        upto <= End && _records.Count > 0 && RecordBefore(upto) is var last
        && last.Position.Offset == upto && log.Has(last.Position, last.Chain);

    /// <summary>The length of the prefix that a log shares with this branch.</summary>
    public int CountIn(SimLogModel log)
    {
        int count = _records.Count;
        while (count > 0 && !log.Has(_records[count - 1].Position, _records[count - 1].Chain))
        {
            count--;
        }

        return count;
    }

    /// <summary>The batch that holds the record just before an offset. The branch must not be empty.</summary>
    public SimLogEntry RecordBefore(Offset end)
    {
        int low = 0;
        int high = _records.Count - 1;
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = _records[middle].Position.Offset < end ? (middle + 1, high) : (low, middle);
        }

        return _records[low];
    }
}
