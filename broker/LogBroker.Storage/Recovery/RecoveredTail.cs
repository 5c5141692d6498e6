using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>Makes the end of a recovered log durable, and ready to be appended to.</summary>
/// <remarks>R-numbers refer to docs/internals/replication.md.</remarks>
internal sealed class RecoveredTail(RecoveringLog log)
{
    private const int CopyBytes = 256 * 1024;

    /// <summary>Bytes above the checkpoint that were written again.</summary>
    public long RewrittenBytes { get; private set; }

    /// <summary>
    /// Writes everything above the checkpoint again and syncs it (R20, step 4). It may be only in the page cache, and after a failed sync
    /// in pages that are marked clean, which another sync would not write.
    /// </summary>
    public void Rewrite()
    {
        foreach (Segment segment in log.Segments)
        {
            long from = 0;
            if (log.Checkpoint is { } checkpoint && segment.Base <= checkpoint.FileBase)
            {
                from = segment.Base == checkpoint.FileBase ? checkpoint.FileBytes : segment.Bytes;
            }

            if (from >= segment.Bytes)
            {
                continue;
            }

            var buffer = new byte[(int)Math.Min(CopyBytes, segment.Bytes - from)];
            for (long at = from; at < segment.Bytes;)
            {
                Span<byte> piece = buffer.AsSpan(0, (int)Math.Min(buffer.Length, segment.Bytes - at));
                Invariant.Require(segment.File.Read(at, piece) == piece.Length);
                segment.File.Write(at, piece);
                at += piece.Length;
            }

            segment.File.Sync();
            RewrittenBytes += segment.Bytes - from;
        }

        if (RewrittenBytes > 0)
        {
            log.Env.Disk.SyncDirectory(log.Directory);
            StorageLog.TailRewritten(log.Env.Log, log.Id, RewrittenBytes);
        }
    }

    /// <summary>
    /// Closes the scanned segments before the last one, and extends the last one for appends. If that file does not have the length of an
    /// active segment, a process truncated it or removed later files, and may have been killed before syncing. The change is then made
    /// durable before anything is appended (R17).
    /// </summary>
    public void Open(bool wasTrusted)
    {
        int segmentBytes = PublishedLog.SegmentBytesLimitOf(log.Config);
        Segment? tail = log.Segments.Count > 0 ? log.Segments[^1] : null;
        if (!wasTrusted && (tail is null || tail.IsClosed || tail.FileBytes < segmentBytes))
        {
            tail?.File.Sync();
            log.Env.Disk.SyncDirectory(log.Directory);
        }

        for (int i = 0; i < log.Segments.Count; i++)
        {
            Segment segment = log.Segments[i];
            if (i == log.Segments.Count - 1 && !segment.IsClosed)
            {
                ReadLastByte(segment);
                segment.SetFileBytes(Math.Max(segment.Bytes, segmentBytes));
            }
            else if (!segment.IsClosed)
            {
                segment.Close();
            }
        }
    }

    /// <summary>
    /// To extend a file, the kernel reads its last block. A bad sector there must fail a read, which quarantines the log, and not a write,
    /// which ends the process.
    /// </summary>
    private static void ReadLastByte(Segment segment)
    {
        if (segment.Bytes > 0)
        {
            _ = segment.File.Read(segment.Bytes - 1, stackalloc byte[1]);
        }
    }
}
