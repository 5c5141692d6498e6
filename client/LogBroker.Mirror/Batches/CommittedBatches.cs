using LogBroker.Mirror.Source;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Batches;

/// <summary>The batches of a fetch that hold committed records.</summary>
/// <param name="Bytes">Whole batches, unchanged.</param>
/// <param name="NextOffset">The offset to fetch next.</param>
/// <param name="Records">The number of records in the batches.</param>
/// <param name="WasCompacted">True if compaction has removed records from the fetched range.</param>
/// <param name="Fault">Why the batch at <paramref name="NextOffset"/> cannot be read, or null.</param>
internal readonly record struct CommittedBatches(
    ReadOnlyMemory<byte> Bytes, long NextOffset, long Records, bool WasCompacted, MirrorException? Fault)
{
    /// <summary>Removes aborted, control and empty batches in place. Decompresses nothing.</summary>
    public static CommittedBatches Of(in FetchedPartition fetched, long fetchOffset)
    {
        Span<byte> bytes = fetched.Batches.Span;
        HashSet<long>? abortedProducers = null;
        int kept = 0;
        int abortedSeen = 0;
        long next = fetchOffset;
        long records = 0;
        bool wasCompacted = false;
        string? fault = null;
        for (int at = 0; at < bytes.Length;)
        {
            if ((fault = FindFault(bytes[at..], next, isFirst: at == 0, fetched.HighWatermark)) is not null)
            {
                break;
            }

            var batch = new RecordBatch(bytes[at..]);
            for (; abortedSeen < fetched.Aborted.Count && fetched.Aborted[abortedSeen].FirstOffset <= batch.LastOffset.Value; abortedSeen++)
            {
                (abortedProducers ??= []).Add(fetched.Aborted[abortedSeen].ProducerId);
            }

            // LogBroker's Kafka listener sends a control batch without a producer in place of an empty batch.
            wasCompacted |= batch.BaseOffset.Value > next || batch.RecordsCount <= batch.LastOffsetDelta
                || (batch.IsControl && !batch.ProducerId.IsSome);
            next = batch.NextOffset.Value;
            int size = batch.TotalBytes;
            if (IsAbortMarker(batch))
            {
                abortedProducers?.Remove(batch.ProducerId.Value);
            }
            else if (HasRecords(batch) && !(batch.IsTransactional && abortedProducers?.Contains(batch.ProducerId.Value) == true))
            {
                records += batch.RecordsCount;
                bytes.Slice(at, size).CopyTo(bytes[kept..]);
                kept += size;
            }

            at += size;
        }

        return new(fetched.Batches[..kept], next, records, wasCompacted, fault is null ? null : Unreadable(next, fault));
    }

    /// <summary>True for a batch with records for applications.</summary>
    public static bool HasRecords(RecordBatch batch) => batch.RecordsCount > 0 && !batch.IsControl;

    private static MirrorException Unreadable(long offset, string fault) => new(
        ExitCode.Corruption,
        $"the source's batch at offset {offset} {fault}",
        "to continue after it, delete the source's records up to there and run with --allow-gaps");

    private static string? FindFault(ReadOnlySpan<byte> bytes, long next, bool isFirst, long highWatermark)
    {
        if (bytes.Length > BatchHeader.MagicAt && bytes[BatchHeader.MagicAt] < BatchHeader.Magic)
        {
            return $"has message format {bytes[BatchHeader.MagicAt]}, but only format 2 (from Kafka 0.11 on) can be copied";
        }

        // The checksum does not cover the base offset.
        if (RecordBatch.TryParse(bytes, int.MaxValue, out RecordBatch batch) != BatchFault.None)
        {
            return "is damaged: its header is invalid";
        }

        if (batch.ComputeCrc() != batch.Crc)
        {
            return "is damaged: its checksum does not match";
        }

        if ((isFirst ? batch.LastOffset : batch.BaseOffset).Value < next)
        {
            return $"is damaged: it claims offset {batch.BaseOffset}";
        }

        if (batch.BaseOffset.Value - highWatermark > int.MaxValue)
        {
            return $"is damaged: it claims offset {batch.BaseOffset}";
        }

        if (batch.TotalBytes > Limits.BatchBytesMax)
        {
            return $"has {batch.TotalBytes} bytes, but the limit is {Limits.BatchBytesMax}";
        }

        return null;
    }

    /// <summary>A control record's key is a version and a type of two bytes each. Type 0 aborts.</summary>
    private static bool IsAbortMarker(RecordBatch batch)
    {
        if (!batch.IsControl || batch.RecordsCount == 0 || batch.Codec != CompressionCodec.None)
        {
            return false;
        }

        var cursor = new RecordCursor(batch);
        return cursor.MoveNext() && cursor.Key.Span is [_, _, 0, 0, ..];
    }
}
