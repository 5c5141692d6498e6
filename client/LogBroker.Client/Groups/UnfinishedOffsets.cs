using System.Runtime.InteropServices;

namespace LogBroker.Client;

/// <summary>
/// The records of one partition that a consumer with <see cref="CommitMode.WhenDone"/> has returned, and that are not done. Its memory
/// follows their number, however many later ones are done. Guarded by the lock of <see cref="OwnedPartitions"/>.
/// </summary>
internal sealed class UnfinishedOffsets
{
    /// <summary>By offset. Entries that are done are removed together, once they are the majority.</summary>
    private readonly List<Entry> _entries = [];
    private int _first; // the index of the first entry that is not done
    private int _done;
    private int _leaderEpoch; // of the last record that was added

    public long? First => _first < _entries.Count ? _entries[_first].Offset : null;

    /// <summary>Adds a record after all others.</summary>
    public void Add(long offset, long timestampMs, int leaderEpoch)
    {
        _entries.Add(new Entry(offset, timestampMs));
        _leaderEpoch = leaderEpoch;
    }

    /// <summary>True if an offset between the first record that is not done and the position is finished.</summary>
    public bool HasDoneAfterFirst(long position) => position - First > _entries.Count - _done;

    /// <summary>The gaps between the records that are not done, and what earlier owners have finished from the position on.</summary>
    public FinishedOffsets Finished(long position, FinishedOffsets before)
    {
        var ranges = new List<(long First, long End)>();
        long? afterPrevious = null;
        foreach (long offset in _entries.Where(static entry => !entry.IsDone).Select(static entry => entry.Offset).Append(position))
        {
            if (afterPrevious < offset)
            {
                ranges.Add((afterPrevious.Value, offset));
            }

            afterPrevious = offset + 1;
        }

        return new FinishedOffsets(Math.Max(_leaderEpoch, before.LeaderEpoch), [.. ranges, .. before.From(position)]);
    }

    /// <summary>Ignores unknown records. The timestamp tells a record from one at the same offset of a deleted topic.</summary>
    public void MarkDone(long offset, DateTimeOffset timestamp)
    {
        Span<Entry> entries = CollectionsMarshal.AsSpan(_entries);
        int index = entries.BinarySearch(new Entry(offset, 0));
        if (index < 0 || entries[index].IsDone || RecordTime.Of(entries[index].TimestampMs) != timestamp)
        {
            return;
        }

        entries[index].IsDone = true;
        _done++;
        while (_first < entries.Length && entries[_first].IsDone)
        {
            _first++;
        }

        if (2 * _done > entries.Length)
        {
            RemoveDone();
        }
    }

    /// <summary>Forgets the records from an offset on, because they will be returned again.</summary>
    public void RemoveFrom(long offset)
    {
        _entries.RemoveAll(entry => entry.Offset >= offset);
        RemoveDone();
    }

    private void RemoveDone()
    {
        _entries.RemoveAll(static entry => entry.IsDone);
        _first = 0;
        _done = 0;
    }

    private record struct Entry(long Offset, long TimestampMs) : IComparable<Entry>
    {
        public bool IsDone { get; set; }

        public readonly int CompareTo(Entry other) => Offset.CompareTo(other.Offset);
    }
}
