namespace LogBroker.Client;

/// <summary>Starts and stops the cursors of owned partitions. Guarded by the lock of <see cref="OwnedPartitions"/>.</summary>
internal sealed class OwnedCursors(Fetcher fetcher)
{
    /// <summary>Reads a partition from its position on, if it may be read and is not being read.</summary>
    public void Start(HeldPartition held)
    {
        if (held.IsReadable && held is { Cursor: null, IsStarted: true, IsStalled: false, Position: >= 0 })
        {
            held.Cursor = new PartitionCursor(held.Id, held.Position, long.MaxValue)
            {
                Held = held,
                TopicId = held.Key.TopicId,
                LastFetchedEpoch = held.LastFetchedEpoch,
            };
            fetcher.Begin([held.Cursor]);
        }
    }

    public void Stop(HeldPartition held)
    {
        if (held.Cursor is { } cursor)
        {
            fetcher.Remove(cursor);
            held.LastFetchedEpoch = cursor.LastFetchedEpoch;
            held.Cursor = null;
        }
    }

    /// <summary>Replaces a partition's cursor with one at its current position.</summary>
    public void Restart(HeldPartition held)
    {
        Stop(held);
        Start(held);
    }
}
