namespace LogBroker.Protocol;

/// <summary>A topic's requirements for produced batches.</summary>
/// <param name="BatchBytesMax">max.message.bytes: largest batch in bytes, header included.</param>
/// <param name="TimestampType">With <see cref="TimestampType.LogAppendTime"/> the client's timestamps are not checked.</param>
/// <param name="TimestampMsMin">Smallest accepted timestamp, milliseconds since 1970-01-01.</param>
/// <param name="TimestampMsMax">Largest accepted timestamp: the present plus <see cref="Limits.TimestampAheadMsMax"/>.</param>
/// <param name="RequiresKeys">True when every record must have a key.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct BatchRules(
    int BatchBytesMax, TimestampType TimestampType, long TimestampMsMin, long TimestampMsMax, bool RequiresKeys = false)
{
    /// <summary>
    /// True for a Kafka client, whose records may have any number of headers, and -1 for no timestamp. <c>BatchMender</c> does the
    /// rest of Kafka's normalization.
    /// </summary>
    public bool IsFromKafka { get; init; }

    /// <summary>Checks every record's key and value; null for a topic that takes any bytes.</summary>
    public IRecordCheck? RecordCheck { get; init; }

    internal int HeadersMax => IsFromKafka ? int.MaxValue : Limits.HeadersPerRecordMax;

    /// <summary>Whether a record may have this timestamp.</summary>
    internal bool Accepts(long timestampMs) =>
        (timestampMs >= TimestampMsMin && timestampMs <= TimestampMsMax)
        || TimestampType == TimestampType.LogAppendTime
        || (IsFromKafka && timestampMs == -1);
}

/// <summary>The metadata of a validated batch.</summary>
/// <param name="TotalBytes">Its size, header included.</param>
/// <param name="RecordsCount">Its records, at least 1; also the offsets it will take.</param>
/// <param name="Codec">How the records are compressed.</param>
/// <param name="MaxTimestampMs">Largest timestamp of the client, milliseconds since 1970-01-01.</param>
/// <param name="ProducerId">The idempotent producer, or <see cref="ProducerId.None"/>.</param>
/// <param name="ProducerEpoch">Its epoch, or -1.</param>
/// <param name="BaseSequence">Sequence of the first record, or -1.</param>
/// <param name="LastSequence">Sequence of the last record, or -1.</param>
/// <param name="Crc">The checksum, which distinguishes a resent batch from another one with the same sequences.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct BatchFacts(
    int TotalBytes,
    int RecordsCount,
    CompressionCodec Codec,
    long MaxTimestampMs,
    ProducerId ProducerId,
    short ProducerEpoch,
    int BaseSequence,
    int LastSequence,
    uint Crc);

/// <summary>
/// Validates that the bytes of a produce request are one well-formed record batch, so that every consumer can read it. Checks record
/// lengths and counts in one pass, decompressing into pooled memory if needed. No allocation per record. Pure and thread-safe.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class BatchValidator
{
    /// <summary>
    /// Returns null and the batch's metadata when the bytes are valid, else the error: EmptyBatch, RecordTooLarge, CorruptBatch (with
    /// <c>bytePosition</c>), UnsupportedVersion, UnsupportedCompression, InvalidTimestamp, InvalidArgument, LimitExceeded,
    /// RecordWithoutKey or InvalidRecord. An error caused by individual records lists them (<see cref="RefusedRecords"/>).
    /// </summary>
    public static BrokerError? Check(ReadOnlySpan<byte> bytes, in BatchRules rules, out BatchFacts facts) =>
        Check(bytes, rules, willFixHeader: false, out facts);

    /// <summary>
    /// With <paramref name="willFixHeader"/> it accepts what <c>BatchMender</c> corrects in the header afterwards.
    /// <paramref name="facts"/> then has the largest timestamp of the records, not that of the header.
    /// </summary>
    internal static BrokerError? Check(ReadOnlySpan<byte> bytes, in BatchRules rules, bool willFixHeader, out BatchFacts facts)
    {
        facts = default;
        BrokerError? error = CheckFrame(bytes, rules.BatchBytesMax);
        if (error is not null)
        {
            return error;
        }

        var batch = new RecordBatch(bytes);
        uint crc = batch.ComputeCrc();
        if (crc != batch.Crc)
        {
            return BatchErrors.Crc(batch.Crc, crc);
        }

        long maxTimestampMs = long.MinValue;
        error = CheckAttributes(batch, willFixHeader) ?? CheckCounts(batch) ?? CheckProducer(batch, willFixHeader);
        error ??= willFixHeader ? null : CheckTimestamps(batch, rules);
        error ??= batch.Codec == CompressionCodec.None
            ? WalkRecords(batch.Records, batch, rules, out maxTimestampMs)
            : WalkCompressed(batch, rules, out maxTimestampMs);
        error ??= willFixHeader ? null : CheckMaxTimestamp(batch, rules, maxTimestampMs);
        if (error is not null)
        {
            return RefusedRecords.AddIndexes(error, batch, rules);
        }

        facts = new BatchFacts(
            batch.TotalBytes,
            batch.RecordsCount,
            batch.Codec,
            rules.TimestampType == TimestampType.CreateTime ? maxTimestampMs : batch.MaxTimestampMs,
            batch.ProducerId,
            batch.ProducerEpoch,
            batch.BaseSequence,
            batch.LastSequence,
            crc);
        return null;
    }

    private static BrokerError? CheckFrame(ReadOnlySpan<byte> bytes, int batchBytesMax)
    {
        if (bytes.IsEmpty)
        {
            return BatchErrors.Argument(ErrorCode.EmptyBatch, "records", "is empty; send one record batch with at least one record");
        }

        if (bytes.Length > batchBytesMax)
        {
            return BatchErrors.TooLarge(bytes.Length, batchBytesMax);
        }

        if (bytes.Length > BatchHeader.MagicAt && bytes[BatchHeader.MagicAt] != BatchHeader.Magic)
        {
            return BatchErrors.Magic(bytes[BatchHeader.MagicAt]);
        }

        if (bytes.Length < BatchHeader.Bytes)
        {
            return BatchErrors.Corrupt(
                bytes.Length,
                $"{BatchErrors.Number(bytes.Length)} bytes are too few: a header has {BatchErrors.Number(BatchHeader.Bytes)}");
        }

        long totalBytes = BatchHeader.ReadTotalBytes(bytes);
        if (totalBytes == bytes.Length)
        {
            return null;
        }

        return BatchErrors.Corrupt(
            BatchHeader.BatchLengthAt,
            $"batchLength says {BatchErrors.Number(totalBytes)} bytes in all, but there are {BatchErrors.Number(bytes.Length)}");
    }

    private static BrokerError? CheckAttributes(RecordBatch batch, bool willFixHeader)
    {
        if (!willFixHeader && (batch.Attributes & (BatchHeader.UnusedBits | BatchHeader.DeleteHorizonBit)) != 0)
        {
            return BatchErrors.Corrupt(BatchHeader.AttributesAt, "attribute bits 6 to 15 must be zero");
        }

        if (batch.IsControl)
        {
            return BatchErrors.Argument(ErrorCode.InvalidArgument, "attributes", "control batches are not accepted from clients");
        }

        if (!RecordCodecs.IsSupported(batch.Codec))
        {
            return BatchErrors.Codec((int)batch.Codec);
        }

        return !willFixHeader && batch.TimestampType == TimestampType.LogAppendTime
            ? BatchErrors.Argument(ErrorCode.InvalidTimestamp, "attributes", "timestamp type LogAppendTime is set by the broker only")
            : null;
    }

    private static BrokerError? CheckCounts(RecordBatch batch)
    {
        int count = batch.RecordsCount;
        if (count == 0)
        {
            return BatchErrors.Argument(ErrorCode.EmptyBatch, "recordsCount", "is 0; send at least one record");
        }

        if (count < 0 || batch.LastOffsetDelta != count - 1)
        {
            return BatchErrors.Corrupt(
                count < 0 ? BatchHeader.RecordsCountAt : BatchHeader.LastOffsetDeltaAt,
                $"recordsCount is {BatchErrors.Number(count)} and lastOffsetDelta {BatchErrors.Number(batch.LastOffsetDelta)}");
        }

        if (count > Limits.RecordsPerBatchMax)
        {
            return BatchErrors.TooManyRecords(count);
        }

        return batch.BaseOffset != Offset.Zero
            ? BatchErrors.Argument(ErrorCode.InvalidArgument, "baseOffset", $"{batch.BaseOffset} must be 0")
            : null;
    }

    private static BrokerError? CheckProducer(RecordBatch batch, bool willFixHeader)
    {
        long id = batch.ProducerId.Value;
        if (willFixHeader && id < 0)
        {
            return null;
        }

        if (id == ProducerId.None.Value)
        {
            return batch.ProducerEpoch == -1 && batch.BaseSequence == -1
                ? null
                : BatchErrors.Argument(
                    ErrorCode.InvalidArgument,
                    "producerId",
                    "is -1 (none), so producerEpoch and baseSequence must be -1 too");
        }

        if (id <= 0 && !willFixHeader)
        {
            return BatchErrors.Argument(ErrorCode.InvalidArgument, "producerId", $"{BatchErrors.Number(id)} must be -1 or positive");
        }

        if (batch.ProducerEpoch < 0)
        {
            return BatchErrors.Argument(
                ErrorCode.InvalidArgument,
                "producerEpoch",
                $"{BatchErrors.Number(batch.ProducerEpoch)} must not be negative");
        }

        return batch.BaseSequence < 0
            ? BatchErrors.Argument(
                ErrorCode.InvalidArgument,
                "baseSequence",
                $"{BatchErrors.Number(batch.BaseSequence)} must not be negative")
            : null;
    }

    private static BrokerError? CheckTimestamps(RecordBatch batch, in BatchRules rules)
    {
        if (rules.TimestampType == TimestampType.LogAppendTime)
        {
            return null;
        }

        return CheckTimestamp("baseTimestamp", batch.BaseTimestampMs, rules)
            ?? CheckTimestamp("maxTimestamp", batch.MaxTimestampMs, rules)
            ?? (batch.MaxTimestampMs < batch.BaseTimestampMs
                ? BatchErrors.Argument(
                    ErrorCode.InvalidTimestamp,
                    "maxTimestamp",
                    $"{BatchErrors.Number(batch.MaxTimestampMs)} is below baseTimestamp {BatchErrors.Number(batch.BaseTimestampMs)}")
                : null);
    }

    private static BrokerError? CheckTimestamp(string field, long timestampMs, in BatchRules rules)
    {
        return rules.Accepts(timestampMs)
            ? null
            : BatchErrors.Timestamp(field, timestampMs, rules.TimestampMsMin, rules.TimestampMsMax);
    }

    private static BrokerError? CheckMaxTimestamp(RecordBatch batch, in BatchRules rules, long maxTimestampMs) =>
        rules.TimestampType == TimestampType.CreateTime && maxTimestampMs != batch.MaxTimestampMs
            ? BatchErrors.Argument(
                ErrorCode.InvalidTimestamp,
                "maxTimestamp",
                $"{BatchErrors.Number(batch.MaxTimestampMs)} is not the largest of the records, {BatchErrors.Number(maxTimestampMs)}")
            : null;

    /// <summary>Decompresses a batch within its readers' limits, and validates every record.</summary>
    private static BrokerError? WalkCompressed(RecordBatch batch, in BatchRules rules, out long maxTimestampMs)
    {
        maxTimestampMs = long.MinValue;
        int bytesMax = InflationBounds.Of(batch.Records.Length);
        using var memory = new RecordMemory();
        return RecordCodecs.Open(batch, bytesMax, memory, out ReadOnlySpan<byte> records)
            ?? WalkRecords(records, batch, rules, out maxTimestampMs);
    }

    /// <summary>
    /// Checks each record's lengths, counts, and offset and time deltas. This is the broker's only pass over the records, needed because a
    /// batch that does not parse would stop every consumer of the partition.
    /// </summary>
    private static BrokerError? WalkRecords(ReadOnlySpan<byte> records, RecordBatch batch, in BatchRules rules, out long maxTimestampMs)
    {
        int count = batch.RecordsCount;
        long baseTimestampMs = batch.BaseTimestampMs;
        bool isCompressed = batch.Codec != CompressionCodec.None;
        int headersMax = isCompressed ? int.MaxValue : rules.HeadersMax;
        maxTimestampMs = long.MinValue;
        int at = 0;
        for (int i = 0; i < count; i++)
        {
            RecordFault fault = RecordLayout.TryRead(records, at, headersMax, out RecordLayout record, out int faultAt);
            if (fault != RecordFault.None)
            {
                return BatchErrors.Record(fault, i, PositionOf(faultAt, batch));
            }

            if (record.Attributes != 0 && !isCompressed)
            {
                return BatchErrors.Record(RecordFault.Attributes, i, BatchHeader.Bytes + RecordLayout.AttributesAt(records, at));
            }

            if (record.OffsetDelta != i)
            {
                return BatchErrors.Corrupt(
                    PositionOf(at, batch),
                    $"record {BatchErrors.Number(i)} has offset delta {BatchErrors.Number(record.OffsetDelta)}");
            }

            if (rules.RequiresKeys && record.Key.IsNull)
            {
                return BatchErrors.WithoutKey(i);
            }

            long timestampMs = unchecked(baseTimestampMs + record.TimestampDeltaMs);
            if (!rules.Accepts(timestampMs))
            {
                return CheckTimestamp($"record {BatchErrors.Number(i)} timestamp", timestampMs, rules);
            }

            if (rules.RecordCheck?.FindFault(new RecordParts(records, record)) is { } reason)
            {
                return BatchErrors.InvalidRecord(i, reason);
            }

            maxTimestampMs = Math.Max(maxTimestampMs, timestampMs);
            at = record.End;
        }

        return at == records.Length ? null : BatchErrors.Corrupt(
            PositionOf(at, batch),
            $"{BatchErrors.Number(records.Length - at)} bytes after the last of {BatchErrors.Number(count)} records");
    }

    /// <summary>Positions inside compressed data are meaningless, so this returns the start of that data instead.</summary>
    private static int PositionOf(int recordsAt, RecordBatch batch) =>
        BatchHeader.Bytes + (batch.Codec == CompressionCodec.None ? recordsAt : 0);
}
