namespace LogBroker.Replication;

/// <summary>
/// Limits how many of the partitions that a node leads are copied to learners at once. The slots go to the lowest reassignment ids; a
/// request with a lower id preempts a running copy, which resumes afterwards. Thread-safe.
/// </summary>
internal sealed class CopySlots
{
    /// <summary>Partitions that are copied at a time.</summary>
    public const int CopiesMax = 8;

    private readonly Lock _lock = new();
    private readonly SortedSet<CopySlot> _requests = new(
        Comparer<CopySlot>.Create(static (a, b) => (a.ReassignmentId, a.Number).CompareTo((b.ReassignmentId, b.Number))));

    private CopySlot[] _granted = [];

    /// <summary>Produce rate of the partitions that are being copied, counted once per learner.</summary>
    public long WrittenBytesPerSecond => Volatile.Read(ref _granted).Sum(t => t.WrittenBytesPerSecond);

    /// <summary>Requests a slot. If it is not granted on return, the requester is woken when it is.</summary>
    public void Add(CopySlot slot) => Change(slot, isWanted: true);

    /// <summary>Releases a slot, or cancels the request for it.</summary>
    public void Remove(CopySlot slot) => Change(slot, isWanted: false);

    private void Change(CopySlot slot, bool isWanted)
    {
        CopySlot[] woken;
        lock (_lock)
        {
            if (isWanted)
            {
                _requests.Add(slot);
            }
            else
            {
                _requests.Remove(slot);
            }

            CopySlot[] granted = [.. _requests.Take(CopiesMax)];
            woken = [.. granted.Where(t => !t.IsGranted)];
            foreach (CopySlot other in _granted.Concat(woken))
            {
                other.IsGranted = granted.Contains(other);
            }

            Volatile.Write(ref _granted, granted);
        }

        foreach (CopySlot other in woken)
        {
            other.Wake();
        }
    }
}

/// <summary>One partition's request for a copy slot. Thread-safe.</summary>
/// <param name="change">Its reassignment id.</param>
/// <param name="number">The number of its replica on this node.</param>
/// <param name="wake">Called when it is granted, on any thread.</param>
internal sealed class CopySlot(long change, int number, Action wake)
{
    private volatile bool _isGranted;
    private long _writtenBytesPerSecond;

    public long ReassignmentId => change;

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
