using LogBroker.Client;

namespace LogBroker.Bench.Load;

/// <summary>Tracks the offsets of a topic that a group's members have received together, from offset 0. Thread-safe.</summary>
internal sealed class Coverage(int partitions)
{
    private readonly Lock _lock = new();
    private readonly long[] _next = new long[partitions];
    private readonly HashSet<long>[] _beyond = [.. Enumerable.Range(0, partitions).Select(_ => new HashSet<long>())];

    /// <summary>The number of records before the first gap of each partition. Duplicates count once.</summary>
    public long Records
    {
        get
        {
            lock (_lock)
            {
                return _next.Sum();
            }
        }
    }

    /// <summary>Records that a member received a record.</summary>
    public void Add(ConsumedRecord record)
    {
        lock (_lock)
        {
            ref long next = ref _next[record.Partition];
            HashSet<long> beyond = _beyond[record.Partition];
            if (record.Offset > next)
            {
                beyond.Add(record.Offset);
            }
            else if (record.Offset == next)
            {
                do
                {
                    next++;
                }
                while (beyond.Remove(next));
            }
        }
    }
}
