using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Serves slices to readers from published snapshots, without involving the writer. Each read verifies its batches again, because the
/// kernel does not report that it has reloaded a page. A corrupt batch quarantines the partition. Any thread.
/// </summary>
internal sealed class LogReader(PublishedLog log, LogIndexes indexes)
{
    public Result<LogSlice> Read(Offset from, Offset limit, int bytesMax, LogReadOptions options)
    {
        while (true)
        {
            if (log.CloseReason is { } reason)
            {
                return LogErrors.Quarantined(reason);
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
            var position = new LogPosition(Epoch.None, from);
            if (at >= 0 && TrySlice(map.Segments[at], bounds, position, limit, bytesMax, options) is { } result)
            {
                return result;
            }

            Thread.Yield();
        }
    }

    /// <summary>As <see cref="PartitionLog.ReadRecords"/>.</summary>
    public Result<LogSlice> ReadRecords(Offset from, Offset limit, int bytesMax, LogReadOptions options)
    {
        Result<LogSlice> read = Read(from, limit, bytesMax, options);
        while (read.IsOk && read.Value is { Length: > 0, HasRecords: false } emptied && emptied.NextOffset < limit)
        {
            Result<LogSlice> next = Read(emptied.NextOffset, limit, bytesMax, options);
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
            if (log.CloseReason is { } reason)
            {
                return LogErrors.Quarantined(reason);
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

            // The log start may lie inside a batch, so the segment that holds it is served whole. Earlier ones are being deleted.
            if (position.Offset < bounds.LogStart && (at < 0 || map.Segments[at].NextOffset <= bounds.LogStart))
            {
                return LogErrors.OutOfRange(log.Id, position.Offset, bounds);
            }

            if (at >= 0 && TrySlice(map.Segments[at], bounds, position, limit: null, bytesMax, default) is { } result)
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
        if (at < 0 || offset >= log.Bounds.End || log.CloseReason is not null)
        {
            return (offset, offset);
        }

        // Reads up to the log end, because at startup the high watermark is not known yet.
        var position = new LogPosition(Epoch.None, offset);
        LogBounds bounds = log.Bounds;
        if (TrySlice(log.Map.Segments[at], bounds, position, bounds.End, bytesMax: 1, default) is not { IsOk: true } read)
        {
            return (offset, offset);
        }

        using LogSlice slice = read.Value;
        return slice.BaseOffset < offset ? (slice.BaseOffset, slice.NextOffset) : (offset, offset);
    }

    /// <summary>As <see cref="PartitionLog.BytesFrom"/>. It reads the previous batch, because the next one may not be committed.</summary>
    public long BytesFrom(Offset offset)
    {
        Offset from = Offset.Max(offset - 1, log.Bounds.LogStart);
        Result<LogSlice> read = Read(from, log.Bounds.End, bytesMax: 1, new LogReadOptions(Verification.None));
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

    /// <summary>
    /// Reads batches up to a limit, or without a limit all kinds of entries. Returns null if the caller must retry, because the segment was
    /// removed or the log start is no longer that of <paramref name="bounds"/>.
    /// </summary>
    private Result<LogSlice>? TrySlice(
        Segment segment, in LogBounds bounds, LogPosition from, Offset? limit, int bytesMax, LogReadOptions options)
    {
        var slice = new SegmentSlice(log, indexes, segment, log.Env.Time.GetTimestamp());
        if (!segment.TryAddSlice(slice))
        {
            return null;
        }

        bool isFilled = false;
        try
        {
            var reader = new SegmentReader(indexes, segment);
            isFilled = limit is { } end
                ? reader.TryFill(slice, from.Offset, end, bytesMax, options)
                : reader.TryFillEntries(slice, from, bounds.End, bytesMax);
            return isFilled ? (Result<LogSlice>)(LogSlice)slice : LogSlice.Empty(from.Offset);
        }
        catch (LogDamageException e)
        {
            return QuarantineUnlessChanged(segment, bounds.LogStart, e.Damage);
        }
        catch (DiskReadException e)
        {
            return QuarantineUnlessChanged(segment, bounds.LogStart, new UnreadableFile(segment.Path, e));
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
    /// Quarantines the partition. Returns null instead if the segment was removed, or the log start moved, while the read ran.
    /// Bounds, epochs and segments are published one after the other, so an apparent fault may come from a mix of old and new.
    /// </summary>
    private Result<LogSlice>? QuarantineUnlessChanged(Segment segment, Offset logStart, LogDamage damage)
    {
        if (log.Bounds.LogStart != logStart || segment.IsRemoved)
        {
            return null;
        }

        return log.Quarantine(damage);
    }
}
