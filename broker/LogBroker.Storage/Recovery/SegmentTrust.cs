using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>Accepts segments as the checkpoint describes them, unread: the closed ones below it, and a cleanly closed tail.</summary>
internal sealed class SegmentTrust(RecoveringLog log)
{
    /// <summary>True when the whole log was taken, with its tail.</summary>
    public bool HasTail { get; private set; }

    /// <summary>
    /// Accepts closed segments below the checkpoint as the state store describes them, if their lengths agree, and returns the number of
    /// files that need no scan. A tail that was closed cleanly needs none either.
    /// </summary>
    public int Take(List<Offset> bases)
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
        if (checkpoint.FactsOf(baseOffset) is not { } facts)
        {
            return false;
        }

        Segment segment = log.OpenSegment(baseOffset);
        if (segment.FileBytes < facts.Bytes)
        {
            _ = segment.Retire();
            throw RecoveringLog.Damaged(
                segment.Path, segment.FileBytes, $"the segment is shorter than the {facts.Bytes} bytes that were flushed");
        }

        int nextKnown = checkpoint.IndexOf(baseOffset) + 1;
        if (nextKnown < checkpoint.Segments.Count && checkpoint.Segments[nextKnown].Base < bases[at + 1])
        {
            _ = segment.Retire();
            throw RecoveringLog.Damaged(log.PathOf(checkpoint.Segments[nextKnown].Base), 0, "a segment is missing");
        }

        if (segment.FileBytes != facts.Bytes)
        {
            _ = segment.Retire();
            return false;
        }

        segment.Recovered(facts.Bytes, bases[at + 1], endsWithRecord: true);
        segment.FirstAppendMs = facts.FirstAppendMs;
        segment.LastAppendMs = facts.LastAppendMs;
        segment.Index.MarkClosed(facts.MaxTimestampMs);
        segment.MarkClosed();
        log.Segments.Add(segment);
        return true;
    }

    /// <summary>A tail that ends exactly at the checkpoint was trimmed by an orderly close.</summary>
    private bool TryTrustTail(RecoveryCheckpoint checkpoint)
    {
        if (checkpoint.FactsOf(checkpoint.FileBase) is not { } facts || facts.Bytes != checkpoint.FileBytes)
        {
            return false;
        }

        Segment segment = log.OpenSegment(checkpoint.FileBase);
        if (segment.FileBytes != facts.Bytes || !segment.Index.TryReopen(log.Env.Disk, facts.Bytes, facts.MaxTimestampMs))
        {
            _ = segment.Retire();
            return false;
        }

        log.Epochs = checkpoint.Epochs;
        log.End = checkpoint.Position.Offset;
        bool endsWithRecord = log.End > checkpoint.FileBase && log.Epochs.Markers[^1].Start < log.End;
        segment.Recovered(facts.Bytes, log.End, endsWithRecord);
        segment.FirstAppendMs = facts.FirstAppendMs;
        segment.LastAppendMs = facts.LastAppendMs;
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

        EpochRow due = checkpoint.Epochs.RestatedAt(checkpoint.FileBase);
        if (due.Epoch == Epoch.None && checkpoint.Epochs.Markers is [{ } first, ..] && first.Start == checkpoint.FileBase)
        {
            due = first;
        }

        return due.Epoch != Epoch.None && due == log.RestatedOf(checkpoint.FileBase);
    }
}
