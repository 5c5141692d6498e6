namespace LogBroker.Cluster;

/// <summary>
/// Grants copy slots to the partitions that a node leads: the few with the lowest reassignment ids are copied to learners. A later request
/// with a lower id preempts another, which resumes afterwards. Thread-safe.
/// </summary>
internal sealed class CopyTurns
{
    /// <summary>Partitions that are copied at a time.</summary>
    public const int CopiesMax = 8;

    private readonly Lock _lock = new();
    private readonly SortedSet<CopyTurn> _wanting = new(
        Comparer<CopyTurn>.Create(static (a, b) => (a.Change, a.Number).CompareTo((b.Change, b.Number))));

    private CopyTurn[] _granted = [];

    /// <summary>Produce rate of the partitions that are being copied, counted once per learner.</summary>
    public long WrittenBytesPerSecond => Volatile.Read(ref _granted).Sum(t => t.WrittenBytesPerSecond);

    /// <summary>Requests a slot. If it is not granted on return, the requester is woken when it is.</summary>
    public void Add(CopyTurn turn) => Change(turn, isWanted: true);

    /// <summary>Releases a slot, or cancels the request for it.</summary>
    public void Remove(CopyTurn turn) => Change(turn, isWanted: false);

    private void Change(CopyTurn turn, bool isWanted)
    {
        CopyTurn[] woken;
        lock (_lock)
        {
            _ = isWanted ? _wanting.Add(turn) : _wanting.Remove(turn);
            CopyTurn[] first = [.. _wanting.Take(CopiesMax)];
            woken = [.. first.Where(t => !t.IsGranted)];
            foreach (CopyTurn other in _granted.Concat(woken))
            {
                other.IsGranted = first.Contains(other);
            }

            Volatile.Write(ref _granted, first);
        }

        foreach (CopyTurn other in woken)
        {
            other.Wake();
        }
    }
}

/// <summary>One partition's request for a copy slot. Thread-safe.</summary>
/// <param name="change">Its reassignment id.</param>
/// <param name="number">The number of its replica on this node.</param>
/// <param name="wake">Called when it is granted, on any thread.</param>
internal sealed class CopyTurn(long change, int number, Action wake)
{
    private volatile bool _isGranted;
    private long _writtenBytesPerSecond;

    public long Change => change;

    public int Number => number;

    public bool IsGranted
    {
        get => _isGranted;
        set => _isGranted = value;
    }

    /// <summary>Produce rate of the partition, counted once per learner.</summary>
    public long WrittenBytesPerSecond
    {
        get => Volatile.Read(ref _writtenBytesPerSecond);
        set => Volatile.Write(ref _writtenBytesPerSecond, value);
    }

    public void Wake() => wake();
}
