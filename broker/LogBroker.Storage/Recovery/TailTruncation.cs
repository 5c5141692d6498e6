using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Truncates a log at the first corrupt entry above the checkpoint. If no torn write explains it, or a valid batch follows, the bytes are
/// first saved in <c>.cut</c> files. A cut at damage replaces the file, because consumers may have got the later records, and their sockets
/// may still refer to those pages. R-numbers refer to docs/internals/replication.md.
/// </summary>
internal sealed class TailTruncation(RecoveringLog log, LogOpenOptions options)
{
    private const int CopyBytes = 256 * 1024;

    private readonly bool _savesBytes = options.OnCorruptEntry != CorruptEntryPolicy.Truncate;
    private readonly List<string> _files = [];

    /// <summary>Where the log was truncated and why, or null.</summary>
    public LogDamage? Fault { get; private set; }

    /// <summary>Files that keep truncated bytes.</summary>
    public IReadOnlyList<string> Files => _files;

    /// <summary>Durably truncates a segment after its valid entries and removes later files, before any append (R17, R20).</summary>
    public void Truncate(Segment segment, LogDamage fault, List<Offset> laterBases)
    {
        long position = segment.Bytes;
        long dataEnd = SegmentTail.FindDataEnd(segment.File, position, stopAtFirst: false);
        TailLoss loss = _savesBytes ? LossAt(segment, dataEnd, hasLaterFiles: laterBases.Count > 0) : TailLoss.None;
        bool isDamage = loss != TailLoss.None;
        Invariant.Require(log.Checkpoint?.Covers(segment.Base, position) != true);
        bool replacesFile = isDamage || options.IsDamageKnown;
        if (replacesFile && _savesBytes && !log.Env.Space.FitsInHeadroom(Math.Max(position, dataEnd)))
        {
            // Checked first, because each further attempt would leave another .cut file.
            throw new DiskFullException("copy", segment.Path, 0);
        }

        if (isDamage)
        {
            var batch = new StateBatch();
            StoredTailLoss.Raise(batch, log.Env.State, log.Id, loss);
            log.Env.State.Write(batch, sync: true);
        }

        if (replacesFile && _savesBytes && dataEnd > position)
        {
            SaveCutFile(segment, position, dataEnd);
        }

        for (int i = laterBases.Count - 1; i >= 0; i--)
        {
            RemoveSegment(laterBases[i]);
        }

        if (laterBases.Count > 0)
        {
            log.Env.Disk.SyncDirectory(log.Directory);
        }

        Fault = fault;
        if (_savesBytes)
        {
            Report(segment, fault, dataEnd - position, isDamage);
        }

        if (position == 0)
        {
            RemoveEmpty(segment);
            return;
        }

        if (replacesFile)
        {
            segment.ReplaceFile(SegmentPrefix.Replace(segment, log.Directory, position));
            return;
        }

        segment.File.SetLength(position);
        segment.File.Sync();
        segment.SetFileBytes(position);
    }

    private TailLoss LossAt(Segment segment, long dataEnd, bool hasLaterFiles)
    {
        TailLoss loss = SegmentTail.LossAt(segment.File, segment.Bytes, dataEnd, log.End);
        return loss == TailLoss.None && hasLaterFiles ? TailLoss.Possible : loss;
    }

    private void Report(Segment segment, LogDamage fault, long bytes, bool isDamage)
    {
        if (isDamage)
        {
            log.Env.Metrics.CorruptBatches.Add(1);
            string kept = _files.Count > 0 ? _files[0] : "";
            StorageLog.DamageCut(log.Env.Log, log.Id, segment.Path, fault.Position, fault.Reason, kept);
        }
        else
        {
            log.Env.Metrics.TornTails.Add(1);
            StorageLog.TailCut(log.Env.Log, log.Id, segment.Path, fault.Position, bytes, fault.Reason);
        }
    }

    /// <summary>Removes a file that was created and is empty: its first write did not reach the disk.</summary>
    private void RemoveEmpty(Segment segment)
    {
        log.Segments.Remove(segment);
        _ = segment.Retire();
        log.DeleteFiles(segment.Base);
        log.Env.Disk.SyncDirectory(log.Directory);
    }

    /// <summary>Durably copies the bytes to be truncated into a separate file.</summary>
    private void SaveCutFile(Segment segment, long from, long to)
    {
        string path = log.UnusedCutPath(segment.Base, from);
        string temporary = path + SegmentName.Temporary;
        log.Env.Disk.DeleteFile(temporary);
        using (IDiskFile kept = log.Env.Disk.Open(temporary, DiskAccess.CreateNew))
        {
            var buffer = new byte[CopyBytes];
            for (long at = from; at < to;)
            {
                int count = segment.File.Read(at, buffer.AsSpan(0, (int)Math.Min(buffer.Length, to - at)));
                kept.Write(at - from, buffer.AsSpan(0, count));
                at += count;
            }

            kept.Sync();
        }

        log.Env.Disk.Rename(temporary, path);
        log.Env.Disk.SyncDirectory(log.Directory);
        _files.Add(path);
    }

    /// <summary>Removes a whole later file from the log, and keeps its bytes if there are any.</summary>
    private void RemoveSegment(Offset baseOffset)
    {
        string path = log.PathOf(baseOffset);
        bool hasBytes;
        using (IDiskFile file = log.Env.Disk.Open(path, DiskAccess.ReadOnly))
        {
            hasBytes = SegmentTail.HasBytes(file, 0);
        }

        if (hasBytes && _savesBytes)
        {
            _files.Add(log.RenameToCut(baseOffset));
        }

        log.DeleteFiles(baseOffset);
    }
}
