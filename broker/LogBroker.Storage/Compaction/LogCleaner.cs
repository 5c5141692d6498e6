using System.Collections.Immutable;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Compacts logs, one at a time. It reads the last offset of each key in the dirty part, then writes the remaining records of the segments
/// to temporary files. Offsets and order never change, and neither does anything above the high watermark.
/// </summary>
/// <remarks>
/// Memory is bounded: the map, a buffer of 512 KiB, one batch and its decompressed records. When the map is full, only the part before the
/// first record that did not fit is compacted. Used by one thread at a time; the log stays in use meanwhile.
/// <para>
/// Failure policy: when its part of the disk's headroom (its reserve of free space) is used up, the finished part is kept and frees space
/// for the next run. When the log was closed or its segments were removed, nothing has changed. Damage quarantines the partition. Any other
/// failed write or sync ends the process.
/// </para>
/// </remarks>
public sealed class LogCleaner(LogEnvironment env, long mapBytes)
{
    private readonly KeyHash _hash = new();
    private readonly BatchRewriter _rewriter = new();
    private KeyOffsets _map = null!;
    private long _bytesRead;

    /// <summary>
    /// Writes a plan's temporary files, and releases its segments. Returns null if the compaction was stopped or failed. Otherwise call
    /// <see cref="PartitionLog.FinishCompaction"/> next, on the log's thread.
    /// </summary>
    public CompactionResult? Run(CompactionPlan plan, CleanerThrottle throttle)
    {
        var replacements = new List<Replacement>();
        try
        {
            if (throttle.IsStopped)
            {
                return null;
            }

            return Compact(plan, throttle, replacements);
        }
        catch (LogDamageException e)
        {
            plan.Log.ReportDamage(e.Damage);
        }
        catch (DiskReadException e)
        {
            plan.Log.ReportDamage(new UnreadableFile(e.Path, e));
        }
        catch (DiskException e) when (e is DiskFullException or DiskBusyException)
        {
            env.Metrics.CompactionsAbandoned.Add(1);
        }
        catch (DiskException) when (plan.Log.IsClosed)
        {
            // Its directory may be gone.
        }
        catch (DiskFailedException e)
        {
            env.Fatal.Fail($"compaction of partition {plan.Log.Id} failed", e);
            throw;
        }
        finally
        {
            plan.Release();
        }

        Discard(plan.Log, replacements);
        return null;
    }

    /// <summary>Deletes the temporary files of replacements that will not be installed.</summary>
    internal static void Discard(PartitionLog log, IReadOnlyList<Replacement> replacements)
    {
        foreach (Replacement replacement in replacements)
        {
            _ = replacement.New.Retire();
            if (!log.IsClosed)
            {
                log.Env.Disk.DeleteFile(replacement.Path);
                replacement.New.Index.DeleteTemporary(log.Env.Disk);
            }
        }
    }

    private CompactionResult? Compact(CompactionPlan plan, CleanerThrottle throttle, List<Replacement> replacements)
    {
        _bytesRead = 0;
        _map = new KeyOffsets(Math.Min(mapBytes, MapBytesFor(plan)), _hash);
        if (BuildOffsetMap(plan, throttle) is not { } end)
        {
            return null;
        }

        var filter = new CompactionFilter(_map, Offset.Min(plan.FirstDirty, plan.TombstonesStayFrom), end, plan.NowMs, plan.HorizonMs)
        {
            LastOffset = plan.LastOffset,
        };
        long bytesBefore = 0;
        long bytesAfter = 0;
        long recordsBefore = 0;
        long recordsAfter = 0;
        Offset cleanedUpto = end;
        foreach (ImmutableArray<Segment> group in GroupSegments(plan, end))
        {
            try
            {
                using var rewrite = new SegmentRewrite(env.Disk, plan, group, filter, _rewriter, throttle);
                Replacement? replacement = rewrite.Run(out bool isComplete);
                if (!isComplete)
                {
                    Discard(plan.Log, replacements);
                    return null;
                }

                bytesBefore += rewrite.BytesBefore;
                bytesAfter += replacement?.New.Bytes ?? rewrite.BytesBefore;
                recordsBefore += rewrite.RecordsBefore;
                recordsAfter += rewrite.RecordsAfter;
                _bytesRead += rewrite.BytesRead;
                if (replacement is not null)
                {
                    replacements.Add(replacement);
                }
            }
            catch (DiskException e) when (e is DiskFullException or DiskBusyException && replacements.Count > 0)
            {
                cleanedUpto = group[0].Base; // the finished part frees space for the rest
                break;
            }
        }

        return new CompactionResult(plan, cleanedUpto, replacements)
        {
            BytesRead = _bytesRead,
            BytesBefore = bytesBefore,
            BytesAfter = bytesAfter,
            RecordsBefore = recordsBefore,
            RecordsAfter = recordsAfter,
            TombstonesDroppedUpTo = filter.TombstonesDroppedUpTo,
            TombstonesExpireMs = filter.TombstonesExpireMs,
            SupersededUpto = end,
        };
    }

    /// <summary>Map size for the worst case, in which every dirty record has a distinct key.</summary>
    private static long MapBytesFor(CompactionPlan plan) =>
        Math.Min(plan.End - Offset.Min(plan.End, plan.FirstDirty), int.MaxValue) * KeyOffsets.EntryBytes * 10 / 9
        + (16 * KeyOffsets.EntryBytes);

    /// <summary>Fills the map from the dirty part. Returns the offset after the last mapped record, or null if stopped.</summary>
    private Offset? BuildOffsetMap(CompactionPlan plan, CleanerThrottle throttle)
    {
        foreach (Segment segment in plan.Segments)
        {
            if (segment.NextOffset <= plan.FirstDirty)
            {
                continue;
            }

            var order = new BatchOrder(segment);
            using var scanner = new BatchScanner(segment);
            while (scanner.NextPosition < segment.Bytes)
            {
                if (throttle.IsStopped || plan.Log.IsClosed)
                {
                    return null;
                }

                if (scanner.MoveNext() != ScanStep.Batch)
                {
                    throw new LogDamageException(new LogDamage(segment.Path, scanner.Position, scanner.Fault));
                }

                order.Check(scanner.Current, scanner.Position);
                int bytes = (int)(scanner.NextPosition - scanner.Position);
                _bytesRead += bytes;
                bool supersedes = !scanner.Current.IsControl && plan.Transactions?.IsAborted(scanner.Current) != true;
                if (supersedes && MapKeys(scanner.CurrentMemory, plan.FirstDirty) is { } firstUnmapped)
                {
                    return firstUnmapped;
                }

                throttle.Throttle(bytes); // waits only between batches, when no mapped bytes are in use
            }
        }

        return plan.End;
    }

    /// <summary>Adds a batch's keys to the map. Returns the offset of the first record that does not fit, or null.</summary>
    private Offset? MapKeys(ReadOnlyMemory<byte> bytes, Offset from)
    {
        using var memory = new RecordMemory();
        var batch = new RecordBatch(bytes.Span);
        if (batch.RecordsCount == 0
            || batch.NextOffset <= from
            || RecordReader.TryOpen(bytes, InflationBounds.BytesMax, memory, out RecordReader records) is not null)
        {
            return null; // unreadable batches are not compacted
        }

        while (records.MoveNext())
        {
            LogRecord record = records.Current;
            if (record.Offset >= from && record.Key is { } key && !_map.TryPut(key.Span, record.Offset))
            {
                return record.Offset;
            }
        }

        return null;
    }

    /// <summary>
    /// Groups adjacent segments that will be merged into one file. A group fits segment.bytes, and the offset range and entry limit of an
    /// index. Segments from <paramref name="end"/> on are left out, because compaction changes nothing in them.
    /// </summary>
    private static IEnumerable<ImmutableArray<Segment>> GroupSegments(CompactionPlan plan, Offset end)
    {
        var group = ImmutableArray.CreateBuilder<Segment>();
        long bytes = 0;
        long entries = 0;
        foreach (Segment segment in plan.Segments)
        {
            if (segment.Base >= end)
            {
                break;
            }

            long entriesMax = Math.Min(SegmentIndex.EntriesMax, (segment.Bytes / plan.Config.IndexIntervalBytes) + 1);
            bool fits = group.Count == 0
                || (bytes + segment.Bytes <= plan.Config.SegmentBytesMax
                    && entries + entriesMax < SegmentIndex.EntriesMax
                    && segment.NextOffset - group[0].Base <= int.MaxValue);
            if (!fits)
            {
                yield return group.ToImmutable();
                group.Clear();
                bytes = entries = 0;
            }

            group.Add(segment);
            bytes += segment.Bytes;
            entries += entriesMax;
        }

        if (group.Count > 0)
        {
            yield return group.ToImmutable();
        }
    }
}
