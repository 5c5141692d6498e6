using System.Buffers.Binary;

namespace LogBroker.Protocol;

/// <summary>The records that a <see cref="BatchFilter"/> searches.</summary>
/// <param name="From">The first offset.</param>
/// <param name="Until">The offset after the last one.</param>
/// <param name="FirstMs">The earliest timestamp.</param>
/// <param name="LastMs">The latest timestamp, which is included.</param>
public readonly record struct RecordRange(Offset From, Offset Until, long FirstMs, long LastMs);

/// <summary>
/// Scans batches in one pass, and copies the records that match into uncompressed batches with gaps, as compaction leaves them.
/// The records of a batch are walked only when its bytes may hold a match. Allocates nothing per record. Not thread-safe.
/// </summary>
/// <param name="matcher">Chooses the records.</param>
/// <param name="range">The records to search.</param>
/// <param name="mayKeep">Called before each match is kept; false ends the scan before that record.</param>
public sealed class BatchFilter(IRecordMatcher matcher, RecordRange range, Func<bool> mayKeep) : IDisposable
{
    /// <summary>
    /// A scan ends after this many decompressed bytes, or before a record that would make its matches exceed that size. This bounds its
    /// time and output regardless of the compression ratio.
    /// </summary>
    private const int BytesPerScan = 8 * 1024 * 1024;

    /// <summary>A scan also ends once its matcher has decoded this many bytes.</summary>
    private const int DecodedBytesPerScan = 64 * 1024 * 1024;

    private readonly long _decodedBytesEnd = matcher.DecodedBytes + DecodedBytesPerScan;
    private readonly RecordMemory _decompressed = new();
    private readonly RecordMemory _kept = new();

    /// <summary>If set, it gets the timestamp of each match, and the match is not kept.</summary>
    public Action<long>? Count { get; init; }

    /// <summary>True counts the records that the matcher cannot decide in <see cref="Undecided"/>; false keeps them as matches.</summary>
    public bool CountsUndecided { get; init; }

    /// <summary>The number of records that were left out because of <see cref="CountsUndecided"/>.</summary>
    public long Undecided { get; private set; }

    /// <summary>The first of those records, and why it cannot be decoded.</summary>
    public (Offset Offset, string Problem)? FirstUndecided { get; private set; }

    /// <summary>The size of the searched records after decompression.</summary>
    public long DecompressedBytes { get; private set; }

    /// <summary>The leader epoch of the batch with the last offset before <see cref="Next"/>; none before any was searched.</summary>
    public Epoch Epoch { get; private set; } = Epoch.None;

    /// <summary>The matches; valid until disposal.</summary>
    public ReadOnlyMemory<byte> Kept => _kept.Written;

    /// <summary>All records before this offset were searched.</summary>
    public Offset Next { get; private set; } = range.From;

    /// <summary>The number of records searched within the offset range.</summary>
    public long Records { get; private set; }

    /// <summary>The stored size of the searched batches.</summary>
    public int Bytes { get; private set; }

    /// <summary>Scans whole batches whose checksums were verified. It may stop early, at <see cref="Next"/>.</summary>
    /// <returns>Null, or why the batch at <see cref="Next"/> cannot be read.</returns>
    public BrokerError? Look(ReadOnlySpan<byte> batches)
    {
        // Only the matches are held while they wait for a slow client.
        using RecordMemory decompressed = _decompressed;
        while (Bytes < batches.Length && Next < range.Until && DecompressedBytes < BytesPerScan)
        {
            if (RecordBatch.TryParse(batches[Bytes..], int.MaxValue, out RecordBatch batch) != BatchFault.None)
            {
                return BatchErrors.Corrupt(0, "its header is damaged");
            }

            Offset end = Offset.Max(Next, Offset.Min(batch.NextOffset, range.Until));
            Offset before = Next;
            BrokerError? error = ScanBatch(batch, end);
            if (Next > before)
            {
                Epoch = batch.LeaderEpoch;
            }

            if (error is not null)
            {
                return error;
            }

            if (Next < end)
            {
                break;
            }

            Bytes += batch.TotalBytes;
        }

        return null;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _decompressed.Dispose();
        _kept.Dispose();
    }

    private BrokerError? ScanBatch(RecordBatch batch, Offset end)
    {
        if (batch.IsControl || batch.IsEmpty)
        {
            Next = end;
            return null;
        }

        int bytesMax = InflationBounds.Of(batch.Records.Length, InflationBounds.BytesMax);
        if (RecordCodecs.Open(batch, bytesMax, _decompressed, out ReadOnlySpan<byte> records) is { } error)
        {
            return error;
        }

        DecompressedBytes += records.Length;
        bool isWholeBatchInRange = batch.BaseOffset >= Next && batch.NextOffset == end;
        if (isWholeBatchInRange && !matcher.MayMatch(records))
        {
            Records += batch.RecordsCount;
            Next = end;
            return null;
        }

        return Walk(batch, records, end);
    }

    private BrokerError? Walk(RecordBatch batch, ReadOnlySpan<byte> records, Offset end)
    {
        BrokerError? error = null;
        Offset baseOffset = batch.BaseOffset;
        int keptAt = _kept.Length;
        int keptCount = 0;
        bool isNumberedByPosition = RecordRenumbering.AppliesTo(batch);
        for (int at = 0, index = 0; at < records.Length; index++)
        {
            RecordFault fault = RecordLayout.TryRead(records, at, int.MaxValue, out RecordLayout layout, out _);
            int offsetDelta = isNumberedByPosition ? index : layout.OffsetDelta;
            Offset offset = baseOffset + offsetDelta;
            if (fault != RecordFault.None)
            {
                error = BatchErrors.Record(fault, index, BatchHeader.Bytes);
                end = Next;
                break;
            }

            ReadOnlySpan<byte> record = records[at..layout.End];
            at = layout.End;
            if (offset < Next || offset >= end)
            {
                continue;
            }

            bool mayMatch = matcher.MayMatch(record);
            if (mayMatch && matcher.DecodedBytes >= _decodedBytesEnd)
            {
                end = offset;
                break;
            }

            bool isMatch = mayMatch && matcher.Matches(new RecordParts(records, layout));
            if (isMatch)
            {
                long timestampMs = TimestampOf(batch, layout);
                isMatch = timestampMs >= range.FirstMs && timestampMs <= range.LastMs;
            }

            if (isMatch && CountsUndecided && matcher.IsUndecided)
            {
                Undecided++;
                FirstUndecided ??= (offset, matcher.DecodingProblem!);
            }
            else if (isMatch && Count is not null)
            {
                Count(TimestampOf(batch, layout));
            }
            else if (isMatch)
            {
                if ((_kept.Length > 0 && _kept.Length + record.Length > BytesPerScan) || !mayKeep())
                {
                    end = offset;
                    break;
                }

                _kept.Write(keptCount++ == 0 ? batch.Bytes[..BatchHeader.Bytes] : []);
                RecordRenumbering.Write(record, offsetDelta, _kept);
            }

            Records++;
            Next = offset + 1;
        }

        Next = end;
        if (keptCount > 0)
        {
            Seal(_kept.Written.Span[keptAt..], keptCount, lastOffsetDelta: (int)(end - baseOffset - 1));
        }

        return error;
    }

    private static long TimestampOf(RecordBatch batch, in RecordLayout layout) => batch.TimestampType == TimestampType.LogAppendTime
        ? batch.MaxTimestampMs
        : unchecked(batch.BaseTimestampMs + layout.TimestampDeltaMs);

    /// <summary>Updates the copied header for the records after it. It ends where the scan did, so a fetch can resume there.</summary>
    private static void Seal(Span<byte> batch, int recordsCount, int lastOffsetDelta)
    {
        int attributes = new RecordBatch(batch).Attributes & ~BatchHeader.CodecMask;
        BinaryPrimitives.WriteInt32BigEndian(batch[BatchHeader.BatchLengthAt..], batch.Length - BatchHeader.LengthPrefixBytes);
        BinaryPrimitives.WriteUInt16BigEndian(batch[BatchHeader.AttributesAt..], (ushort)attributes);
        BinaryPrimitives.WriteInt32BigEndian(batch[BatchHeader.LastOffsetDeltaAt..], lastOffsetDelta);
        BinaryPrimitives.WriteInt32BigEndian(batch[BatchHeader.RecordsCountAt..], recordsCount);
        BatchHeader.StampCrc(batch);
    }
}
