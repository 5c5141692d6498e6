namespace LogBroker.Storage;

/// <summary>
/// The part of a group commit that goes through the journal: it copies the logs' small appends into one commit, and syncs that (J1 in
/// docs/internals/storage.md). Used only by the flush thread, while it holds the logs' flush gates.
/// </summary>
/// <param name="journal">The node's journal.</param>
/// <param name="openFilesMax">
/// A segment with entries stays open until a journal checkpoint, or is synced when its descriptor is needed. So those of the running
/// checkpoint and those of the next one may each take only a third of the open files.
/// </param>
internal sealed class JournalFlush(Journal journal, int openFilesMax)
{
    private readonly JournalCommit _commit = new();
    private readonly List<(int Log, UnsyncedRange Range)> _small = [];
    private readonly List<(int Log, UnsyncedRange Range)> _copied = [];

    /// <summary>Sets the mark of each log that is durable afterwards. The others must be synced directly.</summary>
    /// <returns>True if a commit was written.</returns>
    public bool TryCommit(List<PartitionLog> logs, FlushMark?[] marks)
    {
        FindSmallRanges(logs, marks);
        int room = _small.Count > 0 ? journal.RoomFor(_small.Count) : 0;
        _commit.Clear();
        _copied.Clear();
        foreach ((int log, UnsyncedRange range) in _small)
        {
            if (_commit.TryAdd(range.File, range.Position, range.Length, room))
            {
                _copied.Add((log, range));
            }
        }

        if (_copied.Count == 0 || !journal.TryCommit(_commit))
        {
            return false;
        }

        foreach ((int log, UnsyncedRange range) in _copied)
        {
            logs[log].Flush.OnJournaled(range);
            marks[log] = range.Mark;
        }

        return true;
    }

    private void FindSmallRanges(List<PartitionLog> logs, FlushMark?[] marks)
    {
        _small.Clear();
        int newSegmentsMax = Math.Max(2, openFilesMax / 3) - journal.UnsyncedSegments;
        for (int i = 0; i < logs.Count; i++)
        {
            if (logs[i].Flush.FindUnsyncedRange() is not { } range)
            {
                continue;
            }

            if (range.Length == 0)
            {
                marks[i] = range.Mark;
            }
            else if (range.Length <= journal.EntryBytesMax && (journal.IsUnsynced(range.File) || newSegmentsMax-- > 0))
            {
                _small.Add((i, range));
            }
        }
    }
}
