namespace LogBroker.Storage;

/// <summary>
/// Writes after the last item of a log. A write that finds no room is taken back, durably before the refusal is answered: a recovery could
/// otherwise find whole batches of it, and refused means that they are never written. Owner: the writer.
/// </summary>
internal sealed class LogEnd(PublishedLog log)
{
    /// <summary>
    /// Part of a refused group is still after the end, because the file system had no room to remove it. Until it is gone nothing is
    /// appended and no segment begun.
    /// </summary>
    public bool HasLeftover { get; private set; }

    /// <summary>Tries to remove what is left there of a refused group. False while that cannot be done.</summary>
    public bool TryClean()
    {
        if (HasLeftover)
        {
            HasLeftover = !TryErase(log.Map.Tail!);
        }

        return !HasLeftover;
    }

    /// <exception cref="DiskFullException">There was no room; nothing of it counts.</exception>
    public void Write(Segment tail, ReadOnlySpan<byte> bytes)
    {
        try
        {
            tail.File.Write(tail.Bytes, bytes);
        }
        catch (DiskFullException)
        {
            HasLeftover = !TryErase(tail);
            throw;
        }
        catch (DiskFailedException e)
        {
            throw log.EndProcess("append", e);
        }
    }

    /// <summary>As the other, with one write for all batches. A backlog is not kept in the page cache.</summary>
    public void Write(Segment tail, ReadOnlySpan<ReadOnlyMemory<byte>> batches, bool isBacklog)
    {
        try
        {
            tail.File.Write(tail.Bytes, batches, isUncached: isBacklog);
        }
        catch (DiskFullException)
        {
            HasLeftover = !TryErase(tail);
            throw;
        }
        catch (DiskFailedException e)
        {
            throw log.EndProcess("append", e);
        }
    }

    /// <summary>Removes what stands after the end, durably.</summary>
    /// <returns>False when there is no room for that either: btrfs needs some to cut a file or to overwrite a part of it.</returns>
    private bool TryErase(Segment tail)
    {
        try
        {
            log.GuardedByFatal(
                "erasing of a refused group",
                () =>
                {
                    if (SegmentTail.HasBytes(tail.File, tail.Bytes))
                    {
                        tail.File.SetLength(tail.Bytes);
                        tail.File.SyncData();
                    }
                },
                mayLackRoom: true);
        }
        catch (DiskFullException)
        {
            return false;
        }

        try
        {
            tail.File.SetLength(Math.Max(tail.FileBytes, tail.Bytes));
        }
        catch (DiskFullException)
        {
            // It grows as it is written.
        }

        return true;
    }
}
