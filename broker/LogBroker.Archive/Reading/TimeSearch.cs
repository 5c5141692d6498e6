using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// Finds records by timestamp, from the start of a chain up to a limit. The names rule out objects and the trailers blocks, so it mostly
/// downloads one of each (A13). Throws <see cref="IOException"/>. Rules: docs/internals/archive.md.
/// </summary>
internal sealed class TimeSearch(ChainReader reader, ObjectChain chain, Offset limit)
{
    private IEnumerable<ArchiveRange> Ranges => chain.Ranges.Where(range => range.From < limit && !range.Object.IsGap);

    /// <summary>The first record with at least this timestamp. A hole before it is an error, unless a later object rules it out.</summary>
    public async Task<TimestampHit?> Find(long timestampMs)
    {
        Offset searched = chain.Start;
        foreach (ArchiveRange range in Ranges)
        {
            if (range.Object.Name.TimestampMsMax >= timestampMs && await FindIn(range, timestampMs) is { } hit)
            {
                RequireNoHole(searched, range.From);
                return hit;
            }

            searched = range.Until;
        }

        RequireNoHole(searched, limit);
        return null;
    }

    /// <summary>The first record with the largest timestamp.</summary>
    public async Task<TimestampHit?> FindLargest()
    {
        long upperMs = Ranges.Select(range => range.Object.Name.TimestampMsMax).DefaultIfEmpty().Max();
        if (await Find(upperMs) is { } exact)
        {
            return exact;
        }

        // The record with that timestamp is outside the range. A binary search finds the largest of the others.
        TimestampHit? largest = await Find(0);
        while (largest is { } hit && hit.TimestampMs + 1 < upperMs)
        {
            long middleMs = hit.TimestampMs + ((upperMs - hit.TimestampMs) / 2);
            (largest, upperMs) = await Find(middleMs) is { } later ? (later, upperMs) : (hit, middleMs);
        }

        return largest;
    }

    private static TimestampHit? FindIn(LogSlice slice, long timestampMs, Offset from, Offset until)
    {
        using SliceMemory memory = slice.Open();
        using var decompressed = new RecordMemory();
        for (ReadOnlyMemory<byte> rest = memory.Bytes; !rest.IsEmpty; rest = rest[new RecordBatch(rest.Span).TotalBytes..])
        {
            var batch = new RecordBatch(rest.Span);
            if (batch.MaxTimestampMs < timestampMs || batch.RecordsCount == 0)
            {
                continue;
            }

            // A batch that cannot be decompressed matches as a whole, as in the local log.
            ReadOnlyMemory<byte> bytes = rest[..batch.TotalBytes];
            if (RecordReader.TryOpen(bytes, InflationBounds.BytesMax, decompressed, out RecordReader records) is not null)
            {
                return new TimestampHit(Offset.Max(from, batch.BaseOffset), batch.MaxTimestampMs);
            }

            while (records.MoveNext())
            {
                LogRecord record = records.Current;
                if (record.TimestampMs >= timestampMs && record.Offset >= from && record.Offset < until)
                {
                    return new TimestampHit(record.Offset, record.TimestampMs);
                }
            }
        }

        return null;
    }

    private async Task<TimestampHit?> FindIn(ArchiveRange range, long timestampMs)
    {
        Offset end = Offset.Min(limit, range.Until);
        if (range.Object.IsPage)
        {
            return await new TimeSearch(reader, await reader.Open(range), end).Find(timestampMs);
        }

        ObjectLayout layout = await reader.LayoutOf(range.Object);
        for (int block = layout.BlockOf(range.From); block < layout.Blocks && layout.OffsetOf(block) < end; block++)
        {
            Offset from = Offset.Max(range.From, layout.OffsetOf(block));
            Offset until = Offset.Min(end, layout.OffsetOf(block + 1));
            if (layout.TimestampMsMaxOf(block) >= timestampMs)
            {
                using LogSlice slice = await reader.Read(chain, from, until, int.MaxValue, skipsAborted: false);
                if (FindIn(slice, timestampMs, from, until) is { } hit)
                {
                    return hit;
                }
            }
        }

        return null;
    }

    private void RequireNoHole(Offset from, Offset until)
    {
        Offset missing = chain.FirstMissing(from);
        if (missing < until)
        {
            throw ArchiveDamageException.Hole(missing, until);
        }
    }
}
