using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Serves slices to readers from published snapshots, without involving the writer. Every batch is verified at least once per process
/// before it is served; a corrupt one quarantines the partition. Any thread.
/// </summary>
internal sealed class LogReader(PublishedLog log, LogIndexes indexes)
{
    public Result<LogSlice> Read(Offset from, Offset limit, int bytesMax)
    {
        while (true)
        {
            if (log.Damage is { } damage)
            {
                return LogErrors.Quarantined(damage);
            }

            LogBounds bounds = log.Bounds;
            if (from < bounds.LogStart || from > bounds.End)
            {
                return LogErrors.OutOfRange(log.Id, from, bounds);
            }

            limit = Offset.Min(limit, bounds.HighWatermark);
            if (from >= limit || log.IsClosed)
            {
                return LogSlice.Empty(from);
            }

            SegmentMap map = log.Map;
            int at = map.IndexOf(from);
            if (at >= 0 && TrySlice(map.Segments[at], new LogPosition(Epoch.None, from), limit, bytesMax) is { } result)
            {
                return result;
            }

            Thread.Yield();
        }
    }

    /// <summary>As <see cref="PartitionLog.ReadRecords"/>.</summary>
    public Result<LogSlice> ReadRecords(Offset from, Offset limit, int bytesMax)
    {
        Result<LogSlice> read = Read(from, limit, bytesMax);
        while (read.IsOk && read.Value is { Length: > 0, HasRecords: false } emptied && emptied.NextOffset < limit)
        {
            Result<LogSlice> next = Read(emptied.NextOffset, limit, bytesMax);
            if (next.IsOk && next.Value.Length == 0)
            {
                break; // what follows is not committed yet, or the log was closed
            }

            emptied.Dispose();
            read = next;
        }

        return read;
    }

    public Result<LogSlice> ReadEntries(LogPosition position, int bytesMax)
    {
        while (true)
        {
            if (log.Damage is { } damage)
            {
                return LogErrors.Quarantined(damage);
            }

            LogBounds bounds = log.Bounds;
            if (position.Offset > bounds.End)
            {
                return LogErrors.OutOfRange(log.Id, position.Offset, bounds);
            }

            if (position >= bounds.Appended || log.IsClosed)
            {
                return LogSlice.Empty(position.Offset);
            }

            SegmentMap map = log.Map;
            int at = map.IndexOf(position.Offset);
            if (at < 0 && position.Offset < bounds.LogStart)
            {
                return LogErrors.OutOfRange(log.Id, position.Offset, bounds); // the batch that the log start lies in is still there
            }

            if (at >= 0 && TrySlice(map.Segments[at], position, limit: null, bytesMax) is { } result)
            {
                return result;
            }

            Thread.Yield();
        }
    }

    /// <summary>As <see cref="PartitionLog.BoundariesAround"/>; only for the writer.</summary>
    public (Offset Before, Offset After) BoundariesAround(Offset offset)
    {
        int at = log.Map.IndexOf(offset);
        if (at < 0 || offset >= log.Bounds.End || log.Damage is not null)
        {
            return (offset, offset);
        }

        // Reads up to the log end, because at startup the high watermark is not known yet.
        var position = new LogPosition(Epoch.None, offset);
        if (TrySlice(log.Map.Segments[at], position, log.Bounds.End, bytesMax: 1) is not { IsOk: true } read)
        {
            return (offset, offset);
        }

        using LogSlice slice = read.Value;
        return slice.BaseOffset < offset ? (slice.BaseOffset, slice.NextOffset) : (offset, offset);
    }

    /// <summary>As <see cref="PartitionLog.BytesFrom"/>. It reads the previous batch, because the next one may not be committed.</summary>
    public long BytesFrom(Offset offset)
    {
        Result<LogSlice> read = Read(offset > log.Bounds.LogStart ? offset - 1 : log.Bounds.LogStart, log.Bounds.End, bytesMax: 1);
        using LogSlice? slice = read.IsOk ? read.Value : null;
        SegmentMap map = log.Map;
        if (slice is SegmentSlice found)
        {
            long bytes = map.Segments.Where(segment => segment.Base >= found.Segment.Base).Sum(static segment => segment.Bytes);
            return bytes - found.Start - (found.NextOffset <= offset ? found.Length : 0);
        }

        return offset >= log.Bounds.End ? 0 : map.Segments.Skip(map.IndexOf(offset)).Sum(static segment => segment.Bytes);
    }

    public bool IsProbablyCold(Offset from, int bytesMax)
    {
        SegmentMap map = log.Map;
        int at = map.IndexOf(from);
        if (at < 0 || from >= log.Bounds.HighWatermark)
        {
            return false;
        }

        Segment segment = map.Segments[at];
        long? position = indexes.Cursors.Find(segment, from);
        if (position is null && !segment.Index.IsOpen)
        {
            return true;
        }

        if (!segment.TryHold())
        {
            return false;
        }

        try
        {
            position ??= indexes.EntriesOf(segment).FloorByOffset(from - segment.Base)?.Position ?? 0;
            long bytes = Math.Min(bytesMax, segment.Bytes - position.Value);
            return bytes > 0 && segment.IsProbablyCold(position.Value, bytes);
        }
        catch (Exception e) when (e is DiskException or LogDamageException)
        {
            return true; // the read itself will report the error
        }
        finally
        {
            segment.Release();
        }
    }

    /// <summary>Reads batches up to a limit, or without a limit all kinds of entries. Null if the segment was removed: retry.</summary>
    private Result<LogSlice>? TrySlice(Segment segment, LogPosition from, Offset? limit, int bytesMax)
    {
        var slice = new SegmentSlice(segment, log.Env.Time.GetTimestamp());
        if (!segment.TryAddSlice(slice))
        {
            return null;
        }

        bool isFilled = false;
        try
        {
            var reader = new SegmentReader(indexes, segment);
            isFilled = limit is { } end
                ? reader.TryFill(slice, from.Offset, end, bytesMax)
                : reader.TryFillEntries(slice, from, bytesMax);
            return isFilled ? (Result<LogSlice>)(LogSlice)slice : LogSlice.Empty(from.Offset);
        }
        catch (LogDamageException e)
        {
            return QuarantineUnlessGone(segment, from.Offset, e.Damage);
        }
        catch (DiskReadException e)
        {
            return QuarantineUnlessGone(segment, from.Offset, LogDamage.Unreadable(segment.Path, e));
        }
        catch (DiskBusyException e)
        {
            return LogErrors.SegmentOpenFailed(e);
        }
        finally
        {
            if (!isFilled)
            {
                slice.Abandon();
            }
        }
    }

    /// <summary>
    /// Quarantines the partition. Returns null instead when the segment was removed meanwhile, or the log start has passed the offset.
    /// Bounds, epochs and segments are published one after the other, so an apparent fault may come from a mix of old and new.
    /// </summary>
    private Result<LogSlice>? QuarantineUnlessGone(Segment segment, Offset from, LogDamage damage)
    {
        if (from < log.Bounds.LogStart || segment.IsRetired || !segment.IsLinked)
        {
            return null;
        }

        return log.Quarantine(damage);
    }
}
