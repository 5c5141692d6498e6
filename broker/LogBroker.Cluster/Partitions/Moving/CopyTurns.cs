namespace LogBroker.Cluster;

/// <summary>
/// Which of the partitions that a node leads are copied to learners: the few with the lowest change numbers. One that comes later with a
/// lower number takes the turn of another, which goes on afterwards. Thread-safe.
/// </summary>
internal sealed class CopyTurns
{
    /// <summary>Partitions that are copied at a time.</summary>
    public const int CopiesMax = 8;

    private readonly Lock _lock = new();
    private readonly SortedSet<CopyTurn> _wanting = new(
        Comparer<CopyTurn>.Create(static (a, b) => (a.Change, a.Number).CompareTo((b.Change, b.Number))));

    private CopyTurn[] _granted = [];

    /// <summary>What producers write to the partitions that are being copied, once for each learner.</summary>
    public long WrittenBytesPerSecond => Volatile.Read(ref _granted).Sum(t => t.WrittenBytesPerSecond);

    /// <summary>Asks for a turn. It may be granted on return; else its holder is woken when it is.</summary>
    public void Add(CopyTurn turn) => Change(turn, isWanted: true);

    /// <summary>Gives a turn back, or ceases to wait for it.</summary>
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

/// <summary>The wish of one partition to be copied. Thread-safe.</summary>
/// <param name="change">The change number of its move.</param>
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

    /// <summary>What producers write to the partition, once for each learner.</summary>
    public long WrittenBytesPerSecond
    {
        get => Volatile.Read(ref _writtenBytesPerSecond);
        set => Volatile.Write(ref _writtenBytesPerSecond, value);
    }

    public void Wake() => wake();
}
