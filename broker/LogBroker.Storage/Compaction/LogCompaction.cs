using System.Collections.Immutable;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Decides when a log is due for compaction, plans it, and swaps in the new files. Idle logs are compacted too, because no new record would
/// trigger their next compaction. Used only by the log's single writer.
/// </summary>
internal sealed class LogCompaction(
    PublishedLog log, SegmentRoller roller, LogFlush flush, LogCheckpoint checkpoint, CompactedPart compacted)
{
    private const long IdleMsMin = 10_000;

    /// <summary>A larger log must be idle for longer, so that compacting at every pause stays cheap: 10 GB after 17 minutes.</summary>
    private const long IdleBytesPerMs = 10_000;

    private int _compactions;

    /// <summary>The number of compactions that replaced segments. Any thread.</summary>
    public int Compactions => Volatile.Read(ref _compactions);

    public DirtyStats Measure(long nowMs)
    {
        log.RequireUsable();
        if (log.CloseReason is not null || !log.Config.IsCompacted || log.Map.Tail is null)
        {
            return default;
        }

        roller.RollIfDue(nowMs);
        bool isIdle = IsIdle(nowMs);
        if (isIdle)
        {
            _ = roller.TryRollIdle();
        }

        Offset firstDirty = FirstDirty();
        long clean = 0;
        long dirty = 0;
        long oldestMs = -1;
        foreach (Segment segment in Cleanable(nowMs))
        {
            if (segment.NextOffset <= firstDirty)
            {
                clean += segment.Bytes;
                continue;
            }

            dirty += segment.Bytes;
            if (oldestMs < 0)
            {
                oldestMs = segment.Times.FirstMs;
            }
        }

        bool isOld = oldestMs >= 0 && nowMs - oldestMs > log.Config.CompactionLagMsMax;
        var stats = new DirtyStats(clean, dirty, oldestMs, false);
        bool isDue = dirty > 0
            ? isIdle || isOld || stats.Ratio > log.Config.DirtyRatioMin
            : isIdle && clean > 0 && compacted.MayDropTombstones(nowMs);
        return stats with { IsDue = isDue };
    }

    public CompactionPlan? Plan(
        PartitionLog owner, long nowMs, long latestMs, KeptBatches kept, Offset? tombstonesStayFrom, ITransactionOutcomes? transactions)
    {
        log.RequireUsable();
        if (log.CloseReason is not null || !log.Config.IsCompacted || log.Map.Tail is null)
        {
            return null;
        }

        Offset firstDirty = FirstDirty();
        ImmutableArray<Segment> segments =
            [.. Cleanable(nowMs).TakeWhile(s => transactions is null || s.NextOffset <= transactions.StableLimit)];
        if (segments.IsEmpty || (segments[^1].NextOffset <= firstDirty && !compacted.MayDropTombstones(nowMs)))
        {
            return null;
        }

        foreach (Segment segment in segments)
        {
            bool isHeld = segment.TryHold();
            Invariant.Require(isHeld);
        }

        return new CompactionPlan(owner, log.Config, segments, firstDirty, nowMs, kept)
        {
            LatestMs = latestMs,
            TombstonesStayFrom = tombstonesStayFrom ?? new Offset(long.MaxValue),
            LastOffset = log.Bounds.HighWatermark - 1,
            Transactions = transactions,
        };
    }

    /// <summary>
    /// Puts the files of a compaction in place. A crash at any point is safe. First the state store forgets the old segments, so recovery
    /// scans whichever files exist. Then each new file is renamed over the first of the segments that it replaces. The other replaced files
    /// are deleted only when the rename is durable. So either the old file or the new one always exists, and a file whose offsets lie
    /// inside another file's range is a leftover of a merge.
    /// </summary>
    public bool Finish(CompactionResult result)
    {
        if (log.IsClosedOrFailed || log.CloseReason is not null)
        {
            LogCleaner.Discard(result.Log, result.Replacements);
            return false;
        }

        Replacement[] valid = [.. result.Replacements.Where(r => log.Map.ContainsConsecutive(r.Old))];
        Replacement[] unused = [.. result.Replacements.Except(valid)];
        LogCleaner.Discard(result.Log, unused);
        Offset cleanedUpto = CleanedUptoWithout(unused, result.CleanedUpto);
        lock (log.FlushGate)
        {
            log.RunOrExit("swap of compacted segments", () =>
            {
                if (valid.Length > 0)
                {
                    Invariant.RequireAtMost(valid[^1].Old[^1].NextOffset, log.Bounds.HighWatermark);
                    CheckpointBeforeSwap(valid, result);
                    Swap(valid);
                    checkpoint.OnSegmentsChanged();
                    Volatile.Write(ref _compactions, _compactions + 1);
                }

                var batch = new StateBatch();
                compacted.Extend(cleanedUpto, result.TombstonesExpireMs, batch);
                checkpoint.AddSegments(batch, flush.LastMark);
                log.Env.State.Write(batch, sync: false);
            });
        }

        log.Env.Metrics.Compactions.Add(1);
        log.Env.Metrics.CompactionBytesRead.Add(result.BytesRead);
        log.Env.Metrics.CompactionBytesWritten.Add(valid.Sum(r => r.New.Bytes));
        log.Env.Metrics.CompactionRecordsRemoved.Add(result.RecordsBefore - result.RecordsAfter);
        return true;
    }

    /// <summary>
    /// How far the log is compacted when some replacements were not used. Their segments are unchanged, so tombstones after them must stay:
    /// without them the deleted records there would be visible again.
    /// </summary>
    private Offset CleanedUptoWithout(Replacement[] unused, Offset cleanedUpto)
    {
        foreach (Segment left in unused.SelectMany(r => r.Old).Where(s => log.Map.Segments.Contains(s)))
        {
            cleanedUpto = Offset.Min(cleanedUpto, left.Base);
        }

        return cleanedUpto;
    }

    private Offset FirstDirty() => Offset.Max(compacted.CleanedUpto, Offset.Max(log.Bounds.LogStart, log.Map.Segments[0].Base));

    private IEnumerable<Segment> Cleanable(long nowMs)
    {
        Offset limit = Offset.Min(log.Bounds.HighWatermark, log.Bounds.Flushed);
        SegmentMap map = log.Map;
        for (int i = 0; i < map.Segments.Length - 1; i++)
        {
            Segment segment = map.Segments[i];
            bool isYoung = log.Config.CompactionLagMsMin > 0 && nowMs - segment.Times.LastMs < log.Config.CompactionLagMsMin;

            // The stored checkpoint may still point into the segment of the last flush, or into a later one.
            if (!segment.IsClosed || segment.NextOffset > limit || segment.Base >= flush.LastMark.TailBase || isYoung)
            {
                yield break;
            }

            yield return segment;
        }
    }

    /// <summary>
    /// Stores a checkpoint that lies after the old segments and omits their lengths, so that recovery accepts either the old or the new
    /// files. Also stores up to which offsets tombstones and superseded records may be gone. Durable when it returns.
    /// </summary>
    private void CheckpointBeforeSwap(Replacement[] replacements, CompactionResult result)
    {
        HashSet<Offset> old = [.. replacements.SelectMany(r => r.Old).Select(s => s.Base)];
        var batch = new StateBatch();
        checkpoint.AddOmittingSegments(old, batch, flush.LastMark);
        compacted.OnRemoved(result, batch);
        log.Env.State.Write(batch, sync: true);
    }

    private void Swap(Replacement[] replacements)
    {
        foreach (Replacement replacement in replacements)
        {
            foreach (Segment old in replacement.Old)
            {
                log.ReleaseFromJournal(old);
                old.PrepareUnlink();
            }

            replacement.New.Times = replacement.Old.Select(old => old.Times).Aggregate((times, next) => times.MergedWith(next));
            string path = replacement.Old[0].Path;
            log.Env.Space.RetryWhileFull(() => log.Env.Disk.Rename(replacement.Path, path));
            replacement.New.File.OnRenamed(path);
            replacement.New.Index.InstallTemporary(log.Env.Disk);
        }

        log.Env.Disk.SyncDirectory(log.Directory);
        SegmentMap map = log.Map;
        bool hasMerged = false;
        foreach (Replacement replacement in replacements)
        {
            foreach (Segment merged in replacement.Old.Skip(1))
            {
                merged.DeleteFiles();
                hasMerged = true;
            }

            map = map.Replace(replacement.Old, replacement.New);
        }

        if (hasMerged)
        {
            log.Env.Disk.SyncDirectory(log.Directory);
        }

        foreach (Replacement replacement in replacements)
        {
            replacement.New.MarkDirty(); // the next flush syncs its indexes
        }

        log.Publish(map);
        foreach (Segment segment in replacements.SelectMany(r => r.Old))
        {
            log.Release(segment);
        }
    }

    /// <summary>
    /// True when nothing was appended for delete.retention.ms. Without this check, uncompacted tombstones would stay forever when the dirty
    /// ratio is too low or they are in the active segment.
    /// </summary>
    private bool IsIdle(long nowMs)
    {
        SegmentMap map = log.Map;
        long lastMs = -1;
        for (int i = map.Segments.Length - 1; i >= 0 && lastMs < 0; i--)
        {
            lastMs = map.Segments[i].Times.LastMs;
        }

        long idleMs = Math.Max(IdleMsMin, Math.Max(log.Config.DeleteRetentionMs, map.Bytes / IdleBytesPerMs));
        return lastMs >= 0 && nowMs - lastMs >= idleMs;
    }
}
