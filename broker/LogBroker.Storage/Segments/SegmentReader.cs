using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Finds and checks batches in one segment that the caller holds. An index entry is a hint: if the batch at that place is not the expected
/// one, the index is rebuilt once.
/// </summary>
internal readonly struct SegmentReader(LogIndexes indexes, Segment segment)
{
    /// <summary>The headers of a shorter range are read sooner than the index.</summary>
    private const int SkippedBytesMin = 16 * 1024;

    /// <summary>A shorter range is verified by its read in any case, because a second pass would cost more than it gains.</summary>
    private const int DeferredBytesMin = 256 * 1024;

    /// <summary>
    /// Fills a slice with whole batches, beginning with the one that holds <paramref name="from"/>. False when there is none below
    /// <paramref name="limit"/>. A batch that compaction has emptied may extend beyond the limit: its range was committed, even if this
    /// replica does not know that yet.
    /// </summary>
    public bool TryFill(SegmentSlice slice, Offset from, Offset limit, int bytesMax, LogReadOptions options)
    {
        LogEpochs epochs = indexes.Epochs;
        limit = Offset.Min(limit, epochs.NextStartAfter(from));
        long end = segment.Bytes;
        var window = new SegmentWindow(segment);
        try
        {
            long start = Find(ref window, from);
            if (start >= end)
            {
                RequireNoBatch(from, limit);
                return false;
            }

            segment.ReadAhead(start, bytesMax);
            RecordBatch first = Header(ref window, start);
            if (first.TotalBytes > options.FirstBatchBytesMax)
            {
                return false;
            }

            Verification verification = options.Verification;
            if (verification == Verification.OnAccess && Math.Min(bytesMax, end - start) < DeferredBytesMin)
            {
                verification = Verification.OnRead;
            }

            bool skipsChecksums = verification != Verification.OnRead;
            if (!skipsChecksums)
            {
                window.ExpectedEnd = start + Math.Max(bytesMax, first.TotalBytes) + BatchHeader.Bytes;
            }

            Offset baseOffset = first.BaseOffset;
            Offset next = baseOffset;
            long position = start;
            var contents = default(SliceContents);
            bool skipsHeaders = skipsChecksums && !(options.FindsEmptyRuns && segment.Index.MayHaveEmptyBatches);
            while (position < end)
            {
                RecordBatch batch = Header(ref window, position);
                int totalBytes = batch.TotalBytes;
                bool isFirst = position == start;
                if (!isFirst && (batch.IsEpochMarker || batch.NextOffset > limit || position + totalBytes - start > bytesMax))
                {
                    break;
                }

                CheckOrder(batch, position, next, epochs.At(batch.BaseOffset));
                Offset batchEnd = batch.NextOffset;
                bool isEmpty = batch.IsEmpty;

                // A damaged header could make a batch look empty or uncommitted, and the reader would pass it or wait for ever.
                if (!skipsChecksums || isEmpty || batchEnd > limit)
                {
                    CheckBytes(ref window, batch.Crc, position, totalBytes);
                }

                if (batchEnd > limit && !isEmpty)
                {
                    break;
                }

                next = batchEnd;
                position += totalBytes;
                if (!contents.HasRecords && !isEmpty && skipsHeaders)
                {
                    position = SkipByIndex(ref window, position, start + bytesMax, limit, ref next);
                }

                contents.Add(isEmpty);
            }

            if (position == start)
            {
                return false;
            }

            if (skipsChecksums)
            {
                segment.LoadIfCold(start, position);
            }

            if (verification == Verification.OnAccess)
            {
                slice.VerifyOnAccess(epochs.At(baseOffset));
            }

            slice.Fill(window.DetachMapping(position), start, (int)(position - start), baseOffset, next, contents);
            indexes.Cursors.Remember(segment, next, position);
            return true;
        }
        finally
        {
            window.Dispose();
        }
    }

    /// <summary>
    /// Fills a slice with the entries after a position, including epoch markers. False when the segment ends there. The first entry may be
    /// an empty batch that spans the position: a replica that has its beginning appends the rest.
    /// </summary>
    public bool TryFillEntries(SegmentSlice slice, LogPosition from, Offset logEnd, int bytesMax)
    {
        LogEpochs epochs = indexes.Epochs;
        long end = segment.Bytes;
        var window = new SegmentWindow(segment);
        try
        {
            long start = SkipEntries(ref window, from, end);
            if (start >= end)
            {
                RequireNoBatch(from.Offset, logEnd);
                return false;
            }

            segment.ReadAhead(start, bytesMax);
            window.ExpectedEnd = start + bytesMax + BatchHeader.Bytes;
            Offset next = from.Offset;
            long position = start;
            while (position < end)
            {
                RecordBatch batch = Header(ref window, position);
                int totalBytes = batch.TotalBytes;
                if (position > start && position + totalBytes - start > bytesMax)
                {
                    break;
                }

                bool isMarker = batch.IsEpochMarker;
                if (!isMarker)
                {
                    bool startsInEmpty = position == start && EmptyBatch.CanCutFront(batch, next);
                    CheckOrder(batch, position, startsInEmpty ? batch.BaseOffset : next, epochs.At(batch.BaseOffset));
                }
                else if (batch.BaseOffset > next)
                {
                    throw Damaged(position, $"the epoch marker is at offset {batch.BaseOffset}, expected {next}");
                }

                Offset batchEnd = batch.NextOffset;
                CheckBytes(ref window, batch.Crc, position, totalBytes);
                if (!isMarker)
                {
                    next = batchEnd;
                }

                position += totalBytes;
            }

            slice.Fill(window.DetachMapping(position), start, (int)(position - start), from.Offset, next, new() { HasRecords = true });
            return true;
        }
        finally
        {
            window.Dispose();
        }
    }

    /// <summary>Verifies the batches of a slice whose read has left that out. They all belong to one epoch.</summary>
    public void Verify(SegmentSlice slice, Epoch epoch)
    {
        long end = slice.Start + slice.Length;
        var window = new SegmentWindow(segment) { ExpectedEnd = end };
        try
        {
            Offset next = slice.BaseOffset;
            for (long position = slice.Start; position < end;)
            {
                RecordBatch batch = Header(ref window, position);
                int totalBytes = batch.TotalBytes;
                CheckOrder(batch, position, next, epoch);
                next = batch.NextOffset;
                CheckBytes(ref window, batch.Crc, position, totalBytes);
                position += totalBytes;
            }
        }
        finally
        {
            window.Dispose();
        }
    }

    /// <summary>Skips markers up to the position's epoch, and records before its offset.</summary>
    private long SkipEntries(ref SegmentWindow window, LogPosition from, long end)
    {
        OffsetEntry? entry = indexes.EntriesOf(segment).FloorByOffset(from.Offset - segment.Base - 1);
        long position = entry is { } floor && MatchesBatch(ref window, floor) ? floor.Position : 0;
        while (position < end)
        {
            RecordBatch batch = Header(ref window, position);
            if (batch.IsEpochMarker ? batch.LeaderEpoch > from.Epoch : batch.NextOffset > from.Offset)
            {
                break;
            }

            position += batch.TotalBytes;
        }

        return position;
    }

    /// <summary>The byte at which the batch that holds an offset begins; the end of the segment if there is none.</summary>
    public long Find(ref SegmentWindow window, Offset offset)
    {
        if (indexes.Cursors.Find(segment, offset) is { } remembered)
        {
            return SkipTo(ref window, remembered, offset);
        }

        OffsetEntry? entry = indexes.EntriesOf(segment).FloorByOffset(offset - segment.Base);
        if (entry is { } floor && !MatchesBatch(ref window, floor))
        {
            entry = segment.Index.IsOpen ? null : indexes.Rebuild(segment).FloorByOffset(offset - segment.Base);
        }

        return SkipTo(ref window, entry?.Position ?? 0, offset);
    }

    /// <summary>Reads and validates the header at a position.</summary>
    public RecordBatch Header(ref SegmentWindow window, long position)
    {
        ReadOnlySpan<byte> bytes = window.At(position, BatchHeader.Bytes);
        if (bytes.Length < BatchHeader.Bytes)
        {
            throw Damaged(position, "the file ends inside a batch header");
        }

        var batch = new RecordBatch(bytes);
        if (batch.CheckHeader() is not BatchFault.None and BatchFault fault)
        {
            throw Damaged(position, BatchScanner.Describe(fault));
        }

        if (batch.TotalBytes < BatchHeader.Bytes || position + batch.TotalBytes > segment.Bytes)
        {
            throw Damaged(position, $"batch length {batch.TotalBytes} extends past the end of the segment");
        }

        return batch;
    }

    /// <summary>A damaged base offset can hide a segment's last batch, and a reader would wait for it for ever.</summary>
    /// <param name="offset">An offset that no batch of the file holds.</param>
    /// <param name="published">An offset that the log had reached before the file was searched.</param>
    public void RequireNoBatch(Offset offset, Offset published)
    {
        if (offset < Offset.Min(published, segment.NextOffset))
        {
            throw Damaged(0, $"no batch has the offset {offset}");
        }
    }

    private void CheckBytes(ref SegmentWindow window, uint expected, long position, int totalBytes)
    {
        uint crc = window.Crc(position + BatchHeader.CrcCoverageAt, totalBytes - BatchHeader.CrcCoverageAt);
        if (crc != expected)
        {
            throw Damaged(position, $"crc expected {expected:x8}, got {crc:x8}");
        }
    }

    private LogDamageException Damaged(long position, string reason) => new(new LogDamage(segment.Path, position, reason));

    private void CheckOrder(RecordBatch batch, long position, Offset expectedBase, Epoch expected)
    {
        if (batch.BaseOffset != expectedBase)
        {
            throw Damaged(position, $"base offset is {batch.BaseOffset}, expected {expectedBase}");
        }

        if (batch.LeaderEpoch != expected)
        {
            throw Damaged(position, $"leader epoch is {batch.LeaderEpoch}, expected {expected}");
        }
    }

    private long SkipTo(ref SegmentWindow window, long position, Offset offset)
    {
        long end = segment.Bytes;
        while (position < end)
        {
            RecordBatch batch = Header(ref window, position);
            if (!batch.IsEpochMarker && batch.NextOffset > offset)
            {
                return batch.BaseOffset <= offset
                    ? position
                    : throw Damaged(position, $"base offset {batch.BaseOffset} is after the requested offset {offset}");
            }

            position += batch.TotalBytes;
        }

        return position;
    }

    /// <summary>Skips to the last indexed batch that begins by <paramref name="endMax"/>. The limit keeps it before any marker.</summary>
    private long SkipByIndex(ref SegmentWindow window, long position, long endMax, Offset limit, ref Offset next)
    {
        if (Math.Min(endMax, segment.Bytes) - position < SkippedBytesMin)
        {
            return position;
        }

        IndexEntries entries = indexes.EntriesOf(segment);
        OffsetEntry? byBytes = entries.FloorByPosition(endMax);
        OffsetEntry? byOffset = entries.FloorByOffset(limit - segment.Base - 1);
        if (byBytes is not { } a || byOffset is not { } b)
        {
            return position;
        }

        OffsetEntry target = a.Position < b.Position ? a : b;
        if (target.Position <= position || !MatchesBatch(ref window, target))
        {
            return position;
        }

        next = Header(ref window, target.Position).BaseOffset;
        return target.Position;
    }

    /// <summary>True when the index entry matches the batch that it points to.</summary>
    private bool MatchesBatch(ref SegmentWindow window, OffsetEntry entry)
    {
        ReadOnlySpan<byte> bytes = window.At(entry.Position, BatchHeader.Bytes);
        if (bytes.Length < BatchHeader.Bytes)
        {
            return false;
        }

        var batch = new RecordBatch(bytes);
        return batch.CheckHeader() == BatchFault.None
            && !batch.IsEpochMarker
            && batch.LastOffset - segment.Base == entry.RelativeOffset
            && entry.Position + (long)batch.TotalBytes <= segment.Bytes;
    }
}
