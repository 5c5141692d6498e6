namespace LogBroker.Coordinators;

/// <summary>A member id that a classic group has given to a client, which is to join with it.</summary>
internal readonly record struct IssuedMemberId(string Group, string Member)
{
    /// <summary>An allowance for the id's entries, and for a group that exists only because of it.</summary>
    private const int OverheadBytes = 2048;

    public long Bytes => OverheadBytes + (sizeof(char) * (Group.Length + Member.Length));
}

/// <summary>Counts the bytes of the issued member ids of all coordinators of a node. Thread-safe.</summary>
internal sealed class MemberIdBudget
{
    public const long BytesMax = 16 * 1024 * 1024;

    private long _bytes;

    public bool IsExceeded => Volatile.Read(ref _bytes) > BytesMax;

    public void Add(long bytes) => Interlocked.Add(ref _bytes, bytes);
}

/// <summary>
/// Bounds the memory of the member ids that one coordinator has issued, by choosing the oldest to be forgotten. A sound client uses its id
/// in its next request, and one that finds it forgotten requests another. Refusing new ids instead would let one faulty client keep all
/// others from joining. Used only from the partition's loop.
/// </summary>
internal sealed class IssuedMemberIds(MemberIdBudget budget, Func<IssuedMemberId, bool> isUnused)
{
    /// <summary>A coordinator keeps this much even if the ids of the others fill the node's budget.</summary>
    private const long OwnBytes = 256 * 1024;

    /// <summary>Oldest first. An id that was used, or has expired, leaves when it reaches the head.</summary>
    private readonly Queue<IssuedMemberId> _ids = new();
    private long _bytes;

    public void Add(IssuedMemberId id)
    {
        _ids.Enqueue(id);
        Count(id.Bytes);
    }

    /// <summary>Removes the oldest unused id if there are too many. Its group must then forget it.</summary>
    public bool TryTakeExcess(out IssuedMemberId excess)
    {
        while (_ids.TryPeek(out excess) && !isUnused(excess))
        {
            RemoveOldest();
        }

        if (_bytes <= OwnBytes || !budget.IsExceeded)
        {
            return false;
        }

        RemoveOldest();
        return true;
    }

    public void Clear()
    {
        _ids.Clear();
        Count(-_bytes);
    }

    private void RemoveOldest() => Count(-_ids.Dequeue().Bytes);

    private void Count(long bytes)
    {
        _bytes += bytes;
        budget.Add(bytes);
    }
}
