using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Queues;

/// <summary>The batches of acquired records.</summary>
/// <param name="Found">The acquired records that the batches contain.</param>
/// <param name="Batches">The caller disposes them.</param>
/// <param name="Next">The log no longer has the other acquired records before this offset. Those from it on were not read.</param>
/// <param name="Error">Why the read ended early, or null if it was complete or reached its size limit.</param>
internal readonly record struct DeliveryRead(AcquiredRanges Found, LogSlice Batches, long Next, BrokerError? Error);

/// <summary>
/// Reads the batches of acquired records. Stored batches are sent as they are, from the segment's mapping if they are adjacent. If under
/// half of a batch is acquired, a copy of only those records is sent, shaped like a compacted batch. Thread-safe.
/// </summary>
internal sealed class DeliveryReader(PartitionReplica replica)
{
    private const int ReadBytesMin = 4_096;

    public RecentBatches Recent { get; } = new(replica.Context.Env.Logs.KeepsCaches);

    /// <summary>The estimated size of a record. Scans and deliveries update it.</summary>
    public int RecordBytes { get; set; } = 1_024;

    /// <summary>True if the last scan decompressed so much that reads should run outside the partition's loop.</summary>
    public bool DecompressesMuch { get; set; }

    /// <summary>The estimated bytes of log that hold this many offsets, with a margin.</summary>
    public int BytesOf(long offsets, int bytesMax) => (int)Math.Min(bytesMax, ReadBytesMin + (offsets * RecordBytes * 1.25));

    public DeliveryRead Read(AcquiredRanges acquired, int bytesMax)
    {
        var found = new AcquiredRanges();
        var copy = new CopiedSlice(new Offset(acquired.First), new Offset(acquired.Last + 1));
        long next = acquired.First;
        BrokerError? error = null;
        while (error is null && copy.Length < bytesMax && acquired.From(next) is [var range, ..])
        {
            next = Math.Max(next, range.First);
            if (TryCopyRecent(next, acquired, found, copy, bytesMax) is { } reached)
            {
                next = reached;
                continue;
            }

            long offsets = (acquired.Last - acquired.First < 2L * acquired.Records ? acquired.Last : range.Last) - next + 1;
            Result<LogSlice> read = SliceReads.Read(replica, next, BytesOf(offsets, bytesMax));
            SlicePrefix? inPlace = null;
            error = read.Error ?? SliceReads.Use(replica, read.Value, (slice, batches) =>
            {
                inPlace = next == acquired.First ? TryInPlace(slice, batches.Span, acquired) : null;
                if (inPlace is null)
                {
                    next = Copy(batches.Span, acquired, found, copy, bytesMax);
                }
            });
            if (inPlace is not null)
            {
                return new DeliveryRead(acquired, inPlace, acquired.Last + 1, null);
            }

            (read.IsOk ? read.Value : null)?.Dispose();
        }

        if (found.Records > 0)
        {
            RecordBytes = Math.Max(1, copy.Length / found.Records);
        }

        return new DeliveryRead(found, copy, next, error);
    }

    private static bool HasAllOffsets(RecordBatch batch) => batch.RecordsCount > batch.LastOffsetDelta;

    private static bool IsSentWhole(RecordBatch batch, AcquiredRanges acquired) =>
        HasAllOffsets(batch) && 2 * acquired.Overlap(batch.BaseOffset.Value, batch.NextOffset.Value) >= batch.RecordsCount;

    /// <summary>The start of the slice if it has all acquired records, and at most as many others; else null.</summary>
    private static SlicePrefix? TryInPlace(LogSlice slice, ReadOnlySpan<byte> batches, AcquiredRanges acquired)
    {
        for (int length = 0; length < batches.Length && slice.BaseOffset.Value <= acquired.First;)
        {
            var batch = new RecordBatch(batches[length..]);
            length += batch.TotalBytes;
            if (!HasAllOffsets(batch) || acquired.Overlap(batch.BaseOffset.Value, batch.NextOffset.Value) == 0
                || batch.NextOffset - slice.BaseOffset > 2L * acquired.Records)
            {
                return null;
            }

            if (batch.NextOffset.Value > acquired.Last)
            {
                return new SlicePrefix(slice, length, batch.NextOffset);
            }
        }

        return null;
    }

    /// <summary>Copies acquired records of an uncompressed batch under a new header. Returns the offset up to which it got.</summary>
    private static long CopyRecords(RecordBatch batch, AcquiredRanges acquired, AcquiredRanges found, CopiedSlice copy, int bytesMax)
    {
        int start = copy.Length;
        int records = 0;
        long next = batch.NextOffset.Value;
        ReadOnlySpan<AcquiredRange> ranges = acquired.From(batch.BaseOffset.Value);
        for (var cursor = new RecordCursor(batch); !ranges.IsEmpty && cursor.MoveNext();)
        {
            long offset = cursor.Offset.Value;
            if (offset > ranges[0].Last)
            {
                ranges = acquired.From(offset);
            }

            if (ranges.IsEmpty || offset < ranges[0].First)
            {
                continue;
            }

            if (records > 0 && copy.Length >= bytesMax)
            {
                next = offset;
                break;
            }

            copy.Append(records++ == 0 ? batch.Bytes[..BatchHeader.Bytes] : []);
            copy.Append(cursor.Bytes);
            found.Add(offset, offset, ranges[0].Attempt);
        }

        if (records > 0)
        {
            Span<byte> result = copy.Bytes[start..];
            BinaryPrimitives.WriteInt32BigEndian(result[BatchHeader.BatchLengthAt..], result.Length - BatchHeader.LengthPrefixBytes);
            BinaryPrimitives.WriteInt32BigEndian(result[BatchHeader.RecordsCountAt..], records);
            BatchHeader.StampCrc(result);
        }

        return next;
    }

    private long Copy(ReadOnlySpan<byte> batches, AcquiredRanges acquired, AcquiredRanges found, CopiedSlice copy, int bytesMax)
    {
        long next = 0;
        while (!batches.IsEmpty && copy.Length < bytesMax && next <= acquired.Last)
        {
            var batch = new RecordBatch(batches);
            batches = batches[batch.TotalBytes..];
            next = batch.NextOffset.Value;
            if (batch.RecordsCount == 0 || acquired.Overlap(batch.BaseOffset.Value, next) == 0)
            {
                continue;
            }

            if (IsSentWhole(batch, acquired) || Recent.Add(batch) is not { IsEmpty: false } plain)
            {
                copy.Append(batch.Bytes);
                acquired.Overlap(batch.BaseOffset.Value, next, found);
            }
            else
            {
                next = CopyRecords(new RecordBatch(plain), acquired, found, copy, bytesMax);
            }
        }

        return next;
    }

    /// <summary>
    /// Copies acquired records of the batch that holds an offset, without verifying all of it again. Returns the offset up to which it got,
    /// or null if the batch must be read whole; that read also reports any failure.
    /// </summary>
    private long? TryCopyRecent(long offset, AcquiredRanges acquired, AcquiredRanges found, CopiedSlice copy, int bytesMax)
    {
        BatchChecksums? checksums = Recent.FindChecksums(offset);
        byte[]? decompressed = checksums is null ? Recent.FindDecompressed(offset) : null;
        if (checksums is null && decompressed is null)
        {
            return null;
        }

        RecordBatch known = checksums is null ? new RecordBatch(decompressed) : checksums.Header;
        if (IsSentWhole(known, acquired))
        {
            return null;
        }

        // The log is read in any case, because the batch may have been deleted or compacted.
        var unverified = new LogReadOptions(Verification.None);
        Result<LogSlice> read = replica.Log.Read(new Offset(offset), StableLog.Unlimited, bytesMax: 1, unverified);
        using LogSlice? stored = read.IsOk ? read.Value : null;
        if (stored is not { Length: > 0 })
        {
            return null;
        }

        try
        {
            if (checksums is null)
            {
                Span<byte> header = stackalloc byte[BatchHeader.Bytes];
                stored.CopyTo(0, header);
                return RecentBatches.HasSameRecords(known, new(header)) ? CopyRecords(known, acquired, found, copy, bytesMax) : null;
            }

            using var parts = new CopiedSlice(stored.BaseOffset, stored.NextOffset);
            return checksums.TryCopy(stored, acquired, parts) ? CopyRecords(new(parts.Bytes), acquired, found, copy, bytesMax) : null;
        }
        catch (IOException)
        {
            return null;
        }
    }
}
