namespace LogBroker.Storage;

/// <summary>
/// Writes at the end of a log. A write that hits a full disk is rolled back durably before the error is returned; otherwise recovery could
/// find complete batches that were reported as not written. Used only by the log's single writer.
/// </summary>
internal sealed class TailWriter(PublishedLog log)
{
    /// <summary>
    /// True while part of a refused write remains after the log end, because the disk was too full to remove it. Until it is gone, nothing
    /// is appended and no segment is rolled.
    /// </summary>
    public bool HasLeftover { get; private set; }

    /// <summary>Tries to erase the leftover bytes of a refused append. False while the disk is too full for that.</summary>
    public bool TryEraseLeftover()
    {
        if (HasLeftover)
        {
            HasLeftover = !TryErase(log.Map.Tail!);
        }

        return !HasLeftover;
    }

    /// <exception cref="DiskFullException">The disk is full; nothing was appended.</exception>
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

    /// <summary>Like the other overload, with one write for all batches.</summary>
    public void Write(Segment tail, ReadOnlySpan<ReadOnlyMemory<byte>> batches)
    {
        try
        {
            tail.File.Write(tail.Bytes, batches);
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

    /// <summary>Durably removes the bytes after the end.</summary>
    /// <returns>False when the disk is too full even for that: btrfs needs free space to truncate or overwrite a file.</returns>
    private bool TryErase(Segment tail)
    {
        try
        {
            log.RunOrExit(
                "rollback of a refused append",
                () =>
                {
                    if (SegmentTail.HasBytes(tail.File, tail.Bytes))
                    {
                        tail.File.SetLength(tail.Bytes);
                        tail.File.SyncData();
                    }
                },
                mayLackSpace: true);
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
            // The file stays shorter, and grows with each append.
        }

        return true;
    }
}
