using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>A record found by time.</summary>
/// <param name="Offset">Its offset.</param>
/// <param name="TimestampMs">Its timestamp, in milliseconds since 1970-01-01.</param>
public readonly record struct TimestampHit(Offset Offset, long TimestampMs);

/// <summary>Implements <see cref="PartitionLog.FindTimestamp"/>. Any thread.</summary>
internal sealed class TimestampSearch(PublishedLog log, LogIndexes indexes)
{
    public Result<TimestampHit?> Find(long timestampMs, Offset limit)
    {
        while (!log.IsClosed)
        {
            if (log.CloseReason is { } reason)
            {
                return LogErrors.Quarantined(reason);
            }

            if (TryFind(timestampMs, limit) is { } found)
            {
                return found;
            }

            Thread.Yield();
        }

        return (Result<TimestampHit?>)(TimestampHit?)null;
    }

    /// <summary>Implements <see cref="PartitionLog.FindLargestTimestamp"/>.</summary>
    public Result<TimestampHit?> FindLargest(Offset limit)
    {
        long upperBoundMs = 0;
        foreach (Segment segment in log.Map.Segments)
        {
            upperBoundMs = Math.Max(upperBoundMs, segment.Index.MaxTimestampMs);
        }

        Result<TimestampHit?> found = Find(upperBoundMs, limit);
        if (!found.IsOk || found.Value is not null)
        {
            return found;
        }

        // The record with the largest timestamp was deleted, or is not committed yet. A binary search finds the largest of the others.
        found = Find(0, limit);
        Result<TimestampHit?> largest = found;
        while (found.IsOk && largest.Value is { } hit && hit.TimestampMs + 1 < upperBoundMs)
        {
            long middle = hit.TimestampMs + ((upperBoundMs - hit.TimestampMs) / 2);
            found = Find(middle, limit);
            if (found.IsOk && found.Value is not null)
            {
                largest = found;
            }
            else
            {
                upperBoundMs = middle;
            }
        }

        return found.IsOk ? largest : found;
    }

    /// <summary>Searches once. Returns null if a segment was replaced meanwhile, so that the caller must retry.</summary>
    private Result<TimestampHit?>? TryFind(long timestampMs, Offset limit)
    {
        LogBounds bounds = log.Bounds;
        limit = Offset.Min(limit, bounds.HighWatermark);
        foreach (Segment segment in log.Map.Segments)
        {
            bool mayContainMatch =
                segment.Index.MaxTimestampMs >= timestampMs && segment.NextOffset > bounds.LogStart && segment.Base < limit;
            if (!mayContainMatch)
            {
                continue;
            }

            if (!segment.TryHold())
            {
                if (IsDeleted(segment))
                {
                    continue;
                }

                return null;
            }

            try
            {
                if (FindIn(segment, timestampMs, bounds.LogStart, limit) is { } hit)
                {
                    return (Result<TimestampHit?>)(TimestampHit?)hit;
                }
            }
            catch (Exception e) when ((e is LogDamageException or DiskReadException) && segment.IsRemoved)
            {
                if (!IsDeleted(segment))
                {
                    return null;
                }
            }
            catch (LogDamageException e)
            {
                return log.Quarantine(e.Damage);
            }
            catch (DiskReadException e)
            {
                return log.Quarantine(new UnreadableFile(segment.Path, e));
            }
            catch (DiskBusyException e)
            {
                return LogErrors.SegmentOpenFailed(e);
            }
            finally
            {
                segment.Release();
            }
        }

        return (Result<TimestampHit?>)(TimestampHit?)null;
    }

    /// <summary>True for a segment entirely before the log start; other released segments were truncated or compacted.</summary>
    private bool IsDeleted(Segment segment) => segment.NextOffset <= log.Bounds.LogStart;

    private TimestampHit? FindIn(Segment segment, long timestampMs, Offset start, Offset limit)
    {
        Offset from = Offset.Max(start, segment.Base);
        var reader = new SegmentReader(indexes, segment);
        var window = new SegmentWindow(segment);
        try
        {
            if (FindTimeEntryBefore(timestampMs, segment, reader, ref window) is { } earlier)
            {
                from = Offset.Max(from, segment.Base + earlier.RelativeOffset + 1);
            }

            long position = reader.Find(ref window, from);
            if (position >= segment.Bytes)
            {
                reader.RequireNoBatch(from, limit);
            }

            for (Offset? next = null; position < segment.Bytes;)
            {
                ReadOnlyMemory<byte> bytes = window.ReadWhole(position, reader.Header(ref window, position).TotalBytes);
                var batch = new RecordBatch(bytes.Span);
                RequireIntact(segment, position, batch, next);
                if (batch.BaseOffset >= limit)
                {
                    return null;
                }

                if (!batch.IsEpochMarker && batch.MaxTimestampMs >= timestampMs && FindInBatch(bytes, timestampMs, start, limit) is { } hit)
                {
                    return hit;
                }

                next = batch.NextOffset;
                position += batch.TotalBytes;
            }
        }
        finally
        {
            window.Dispose();
        }

        return null;
    }

    /// <summary>
    /// The last entry of the time index before a time. If its batch does not have that time, a closed index is rebuilt once. An open one
    /// may have been loaded from a file too, and is not used then.
    /// </summary>
    private TimeEntry? FindTimeEntryBefore(long timestampMs, Segment segment, SegmentReader reader, ref SegmentWindow window)
    {
        TimeEntry? earlier = indexes.EntriesOf(segment).FloorByTime(timestampMs - 1);
        if (earlier is not { } entry)
        {
            return earlier;
        }

        long position = reader.Find(ref window, segment.Base + entry.RelativeOffset);
        if (position < segment.Bytes)
        {
            RecordBatch batch = reader.Header(ref window, position);
            if (batch.LastOffset - segment.Base == entry.RelativeOffset && batch.MaxTimestampMs == entry.TimestampMs)
            {
                return earlier;
            }
        }

        return segment.Index.IsOpen ? null : indexes.Rebuild(segment).FloorByTime(timestampMs - 1);
    }

    /// <summary>Also for a batch that is only passed, because a damaged header could hide the match.</summary>
    private static void RequireIntact(Segment segment, long position, RecordBatch batch, Offset? expected)
    {
        if (batch.Check() is not BatchFault.None and BatchFault fault)
        {
            throw new LogDamageException(new LogDamage(segment.Path, position, BatchScanner.Describe(fault)));
        }

        if (expected is not null && batch.BaseOffset != expected)
        {
            throw new LogDamageException(new LogDamage(segment.Path, position, $"base offset is {batch.BaseOffset}, expected {expected}"));
        }
    }

    private static TimestampHit? FindInBatch(ReadOnlyMemory<byte> bytes, long timestampMs, Offset start, Offset limit)
    {
        var batch = new RecordBatch(bytes.Span);
        if (batch.Codec != CompressionCodec.None)
        {
            return FindInCompressed(bytes, timestampMs, start, limit);
        }

        var records = new RecordCursor(batch);
        while (records.MoveNext())
        {
            if (records.TimestampMs >= timestampMs && records.Offset >= start)
            {
                return records.Offset < limit ? new TimestampHit(records.Offset, records.TimestampMs) : null;
            }
        }

        return null;
    }

    /// <summary>A batch that cannot be decompressed matches as a whole.</summary>
    private static TimestampHit? FindInCompressed(ReadOnlyMemory<byte> bytes, long timestampMs, Offset start, Offset limit)
    {
        using var memory = new RecordMemory();
        if (RecordReader.TryOpen(bytes, InflationBounds.BytesMax, memory, out RecordReader records) is not null)
        {
            var batch = new RecordBatch(bytes.Span);
            return new TimestampHit(Offset.Max(start, batch.BaseOffset), batch.MaxTimestampMs);
        }

        while (records.MoveNext())
        {
            LogRecord record = records.Current;
            if (record.TimestampMs >= timestampMs && record.Offset >= start)
            {
                return record.Offset < limit ? new TimestampHit(record.Offset, record.TimestampMs) : null;
            }
        }

        return null;
    }
}
