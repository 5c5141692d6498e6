namespace LogBroker.Client;

/// <summary>Begins and ends the reading of held partitions. Guarded by the lock of <see cref="Holdings"/>.</summary>
internal sealed class HeldReading(Fetcher fetcher)
{
    /// <summary>Reads a partition from its position on, if it may be read and is not being read.</summary>
    public void Start(HeldPartition held)
    {
        if (held.IsReadable && held is { Cursor: null, IsBegun: true, IsStalled: false, Position: >= 0 })
        {
            held.Cursor = new PartitionCursor(held.Id, held.Position, long.MaxValue)
            {
                Held = held,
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

    /// <summary>Reads a partition from its position on, also when it is being read elsewhere.</summary>
    public void Restart(HeldPartition held)
    {
        Stop(held);
        Start(held);
    }
}
