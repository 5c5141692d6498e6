using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>
/// Remembers, from one long poll of a consumer to its next, the partitions in which it had nothing to read. Such a partition is not read
/// again until its replica reports a change, so a fetch of many partitions costs little more than those that have records. Faults that no
/// replica reports, such as damage that another reader found, are seen after <see cref="AgeMsMax"/> at the latest. Used by one fetch at
/// a time.
/// </summary>
public sealed class IdlePartitions
{
    /// <summary>The time after which every partition is read again.</summary>
    internal const int AgeMsMax = 100;

    // Parallel arrays, by the index of an item in the fetch. Most scans need only the first, which is small.
    private Mark[] _marks = [];
    private FetchItem[] _requests = [];
    private FetchedItem[] _results = [];

    private (bool AllowsFollower, bool ReadsUncommitted) _mode;
    private object? _topics;
    private long _clearedMs;

    /// <summary>Starts a fetch: forgets the partitions that it requests in another way than the last one did.</summary>
    public void Begin(FetchCommand command)
    {
        int count = command.Items.Count;
        if (count != _marks.Length || _mode != (command.AllowsFollower, command.ReadsUncommitted))
        {
            _marks = new Mark[count];
            _requests = new FetchItem[count];
            _results = new FetchedItem[count];
            _mode = (command.AllowsFollower, command.ReadsUncommitted);
        }

        for (int i = 0; i < count; i++)
        {
            FetchItem request = command.Items[i];
            if (request != _requests[i])
            {
                _requests[i] = request;
                _marks[i] = default;
            }
        }
    }

    /// <summary>Forgets everything if it is too old, or if <paramref name="topics"/> is another snapshot of the hosted topics.</summary>
    public void Expire(object topics, long nowMs)
    {
        if (!ReferenceEquals(topics, _topics) || nowMs - _clearedMs >= AgeMsMax)
        {
            Clear();
            _topics = topics;
            _clearedMs = nowMs;
        }
    }

    public void Clear() => Array.Clear(_marks);

    /// <summary>True if a read of the item would return <see cref="ResultOf"/> again.</summary>
    public bool IsIdle(int index) => _marks[index].Waiters is { } waiters && waiters.Changes == _marks[index].Changes;

    public bool AreAllIdle()
    {
        for (int i = 0; i < _marks.Length; i++)
        {
            if (!IsIdle(i))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>The last result of an idle item. Its slice is empty, so disposing it again does nothing.</summary>
    public ref readonly FetchedItem ResultOf(int index) => ref _results[index];

    /// <summary>The parked fetches of an idle item's replica.</summary>
    public FetchWaiters WaitersOf(int index) => _marks[index].Waiters!;

    /// <summary>Remembers the result of a read, if it found the consumer at the end of the partition.</summary>
    /// <param name="index">The item's index in the fetch.</param>
    /// <param name="result">The result.</param>
    /// <param name="waiters">The parked fetches of the replica.</param>
    /// <param name="changesBefore">Their <see cref="FetchWaiters.Changes"/> before the read.</param>
    public void OnRead(int index, in FetchedItem result, FetchWaiters waiters, long changesBefore)
    {
        Offset requested = _requests[index].Offset;
        if (result.Error is not null || result.IsArchived || result.End != requested)
        {
            _marks[index] = default;
            return;
        }

        _marks[index] = new Mark(waiters, changesBefore);
        _results[index] = result;
    }

    private readonly record struct Mark(FetchWaiters? Waiters, long Changes);
}
