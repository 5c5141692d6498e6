using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>
/// Remembers when a leader appended its newest records, in monotonic time. Appends that follow each other within
/// <see cref="ResolutionMs"/> share the time of the first. Not thread-safe.
/// </summary>
internal sealed class RecentAppends(Offset end)
{
    public const int ResolutionMs = 50;

    /// <summary>Covers more than six seconds, so a record whose time was dropped is too old for a replica in sync to lack.</summary>
    public const int MarksMax = 128;

    private readonly List<Mark> _marks = [];

    /// <summary>The records from this offset up to the next mark were appended at this time.</summary>
    private readonly record struct Mark(Offset Start, long Ms);

    /// <summary>The offset after the last record.</summary>
    public Offset End { get; private set; } = end;

    public void OnAppended(Offset newEnd, long nowMs)
    {
        if (_marks.Count == 0 || nowMs - _marks[^1].Ms >= ResolutionMs)
        {
            if (_marks.Count == MarksMax)
            {
                _marks.RemoveAt(0);
            }

            _marks.Add(new Mark(End, nowMs));
        }

        End = newEnd;
    }

    /// <summary>Drops all times, because no replica lacks a record.</summary>
    public void Clear() => _marks.Clear();

    /// <summary>When the record at an offset before <see cref="End"/> was appended; null if it is older than all times kept.</summary>
    public long? AppendedMsOf(Offset offset)
    {
        for (int i = _marks.Count - 1; i >= 0; i--)
        {
            if (_marks[i].Start <= offset)
            {
                return _marks[i].Ms;
            }
        }

        return null;
    }
}
