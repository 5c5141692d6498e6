namespace LogBroker.Cli;

/// <summary>
/// Tracks for each source partition the offset before which the target has acknowledged every record. With <c>--repartition</c>
/// acknowledgements come in any order. Thread-safe.
/// </summary>
internal sealed class CopyProgress
{
    private readonly Lock _lock = new();
    private readonly Dictionary<int, long> _next = [];
    private readonly Dictionary<int, Queue<PendingCopy>> _pending = [];
    private readonly Stack<PendingCopy> _free = [];

    /// <summary>The records that were acknowledged.</summary>
    public long Records { get; private set; }

    /// <summary>The bytes of their keys and values.</summary>
    public long Bytes { get; private set; }

    /// <summary>Returns the offsets at which to resume. <c>IsExact</c> is true if no record after them can have been written.</summary>
    public ((int Partition, long Offset)[] Offsets, bool IsExact) ResumePoint()
    {
        lock (_lock)
        {
            return (
                [.. _next.Keys.Order().Select(p => (p, _pending[p].TryPeek(out PendingCopy? first) ? first.Offset : _next[p]))],
                _pending.Values.All(records => records.All(r => r.IsWritten == false)));
        }
    }

    /// <summary>Adds a partition that is read from an offset.</summary>
    public void AddPartition(int partition, long offset)
    {
        lock (_lock)
        {
            _next.Add(partition, offset);
            _pending.Add(partition, []);
        }
    }

    /// <summary>Records that everything before the offset was passed to <see cref="Begin"/>, or is not to be copied.</summary>
    public void Advance(int partition, long offset)
    {
        lock (_lock)
        {
            _next[partition] = offset;
        }
    }

    /// <summary>Starts tracking a record that is about to be sent.</summary>
    public PendingCopy Begin(int partition, long offset, int bytes)
    {
        lock (_lock)
        {
            PendingCopy record = _free.TryPop(out PendingCopy? used) ? used : new PendingCopy();
            record.Partition = partition;
            record.Offset = offset;
            record.Bytes = bytes;
            record.IsWritten = null;
            _pending[partition].Enqueue(record);
            return record;
        }
    }

    /// <summary>Stores a record's outcome. A written record is recycled, so the caller must not use it again.</summary>
    public void Complete(PendingCopy record, bool isWritten)
    {
        lock (_lock)
        {
            record.IsWritten = isWritten;
            if (isWritten)
            {
                Records++;
            }

            if (isWritten)
            {
                Bytes += record.Bytes;
            }

            Queue<PendingCopy> pending = _pending[record.Partition];
            while (pending.TryPeek(out PendingCopy? first) && first.IsWritten == true)
            {
                _free.Push(pending.Dequeue());
            }
        }
    }
}

/// <summary>A record that is being copied, by its position in the source. Instances are reused.</summary>
internal sealed class PendingCopy
{
    public int Partition { get; set; }

    public long Offset { get; set; }

    public int Bytes { get; set; }

    /// <summary>Null while the outcome is unknown.</summary>
    public bool? IsWritten { get; set; }
}
