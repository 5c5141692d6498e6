using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>Accepts segments without scanning them: the closed ones below the recovery checkpoint, and a cleanly closed last one.</summary>
internal sealed class TrustedSegments(RecoveringLog log)
{
    /// <summary>True when the whole log was accepted, including its tail.</summary>
    public bool HasTail { get; private set; }

    /// <summary>
    /// Accepts closed segments below the checkpoint as the state store describes them, if their lengths agree, and returns the number of
    /// files that need no scan. A tail that was closed cleanly needs none either.
    /// </summary>
    public int Accept(List<Offset> bases)
    {
        if (log.Checkpoint is null || !StoredEpochsFit(log.Checkpoint))
        {
            return 0;
        }

        int trusted = 0;
        while (trusted < bases.Count && bases[trusted] < log.Checkpoint.FileBase && TryTrust(log.Checkpoint, bases, trusted))
        {
            trusted++;
        }

        if (trusted == bases.Count - 1 && bases[trusted] == log.Checkpoint.FileBase && TryTrustTail(log.Checkpoint))
        {
            return bases.Count;
        }

        if (trusted > 0)
        {
            log.End = bases[trusted];
            log.Epochs = LogEpochs.Of(log.Checkpoint.Epochs.Markers.Where(r => r.Start < log.End));
        }

        return trusted;
    }

    private bool TryTrust(RecoveryCheckpoint checkpoint, List<Offset> bases, int at)
    {
        Offset baseOffset = bases[at];
        if (checkpoint.InfoOf(baseOffset) is not { } info)
        {
            return false;
        }

        Segment segment = log.OpenSegment(baseOffset);
        if (segment.FileBytes < info.Bytes)
        {
            segment.CloseNow();
            throw RecoveringLog.Damaged(
                segment.Path, segment.FileBytes, $"the segment is shorter than the {info.Bytes} bytes that were flushed");
        }

        int nextKnown = checkpoint.IndexOf(baseOffset) + 1;
        if (nextKnown < checkpoint.Segments.Count && checkpoint.Segments[nextKnown].Base < bases[at + 1])
        {
            segment.CloseNow();
            throw RecoveringLog.Damaged(log.PathOf(checkpoint.Segments[nextKnown].Base), 0, "a segment is missing");
        }

        if (segment.FileBytes != info.Bytes)
        {
            segment.CloseNow();
            return false;
        }

        segment.OnRecovered(info.Bytes, bases[at + 1], endsWithRecord: true);
        segment.Times = info.Times;
        segment.Index.MarkClosed(info.MaxTimestampMs);
        segment.MarkClosed();
        log.Segments.Add(segment);
        return true;
    }

    /// <summary>A tail that ends exactly at the checkpoint, as after an orderly close, needs no scan if its index files fit it.</summary>
    private bool TryTrustTail(RecoveryCheckpoint checkpoint)
    {
        if (checkpoint.InfoOf(checkpoint.FileBase) is not { } info || info.Bytes != checkpoint.FileBytes)
        {
            return false;
        }

        Segment segment = log.OpenSegment(checkpoint.FileBase);
        if (segment.FileBytes != info.Bytes || !segment.Index.TryReopen(log.Env.Disk, info.Bytes, info.MaxTimestampMs))
        {
            segment.CloseNow();
            return false;
        }

        log.Epochs = checkpoint.Epochs;
        log.End = checkpoint.Position.Offset;
        bool endsWithRecord = log.End > checkpoint.FileBase && log.Epochs.Markers[^1].Start < log.End;
        segment.OnRecovered(info.Bytes, log.End, endsWithRecord);
        segment.Times = info.Times;
        log.Segments.Add(segment);
        HasTail = true;
        return true;
    }

    /// <summary>
    /// True when the stored epoch markers are usable for the part before the checkpoint's file: they end with the checkpoint's epoch, and
    /// match the start of that file.
    /// </summary>
    private bool StoredEpochsFit(RecoveryCheckpoint checkpoint)
    {
        if (checkpoint.Epochs.Last != checkpoint.Position.Epoch)
        {
            return false;
        }

        if (checkpoint.FileBase == Offset.Zero)
        {
            return true;
        }

        EpochMarker expected = checkpoint.Epochs.RepeatedMarkerAt(checkpoint.FileBase);
        if (expected.Epoch == Epoch.None && checkpoint.Epochs.Markers is [{ } first, ..] && first.Start == checkpoint.FileBase)
        {
            expected = first;
        }

        return expected.Epoch != Epoch.None && expected == log.RepeatedMarkerOf(checkpoint.FileBase);
    }
}
